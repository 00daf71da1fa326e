// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <vector>

#include "connectors/kafka/kafka.hpp"
#include "connectors/kafka/message.hpp"
#include "connectors/kafka/written.hpp"

namespace flexi::connectors::kafka {

using core::Result;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

namespace {

constexpr milliseconds kFirstConnect{4'000}, kConnect{1'500}, kLeaveFor{500};
/// A server's clock may be behind ours by as much.
constexpr std::chrono::minutes kClocks{1};

/// An idempotent producer: what it sends again after a broken connection is there once, and in order. What became of a message it knows only as long
/// as it lives, so after a start, and after a failure that leaves it open, the end of the topic is read for ids before older messages are sent.
class KafkaDestination final : public Destination {
 public:
  explicit KafkaDestination(Address address) : address_(std::move(address)) {}

  void deliver(std::span<Outgoing> messages) override {
    const auto until = Clock::now() + kLongest - kLeaveFor;
    if (auto ready = prepare(messages, until); !ready) {
      for (auto& message : messages) message.answer = ready.error();
      return;
    }
    std::vector<Outgoing*> wanted;
    for (auto& message : messages) {
      message.duplicate = there_.contains(message.id.str());
      if (!message.duplicate) wanted.push_back(&message);
    }
    send(wanted, until);
    if (wanted.size() < 2) return;
    // Kafka refuses a whole batch for its size: each by itself is told which it was.
    for (auto* message : wanted)
      if (!message->answer && message->answer.error().kind == core::ErrorKind::invalid_argument) send({&message, 1}, until);
  }

  Result<std::string> look() override { return Cluster::look(address_); }

 private:
  /// Connects, and finds out which of the messages are there already.
  Result<void> prepare(std::span<const Outgoing> messages, Clock::time_point until) {
    FLEXI_TRY(connect());
    const auto oldest = std::min_element(messages.begin(), messages.end(), [](auto& a, auto& b) { return a.accepted_at < b.accepted_at; })->accepted_at;
    if (oldest >= certain_since_) return core::ok();
    if (!written_ || written_->since() > oldest - kClocks) written_ = std::make_unique<Written>(address_, oldest - kClocks);
    FLEXI_TRY(const bool all, written_->read(until));
    if (!all) return core::unavailable(address_.name + " is being read for what has arrived already");
    there_ = written_->take_ids();
    written_.reset();
    certain_since_ = oldest;
    return core::ok();
  }

  Result<void> connect() {
    if (ready_) return core::ok();
    if (!producer_) {
      auto producer = std::make_unique<Cluster>(address_);
      FLEXI_TRY(producer->open_producer([this](const rd_kafka_message_t& message) { delivered(message); }));
      producer_ = std::move(producer);
    }
    FLEXI_TRY(producer_->find_topic(std::exchange(patience_, kConnect)));
    ready_ = true;
    return core::ok();
  }

  void send(std::span<Outgoing* const> messages, Clock::time_point until) {
    if (auto ready = connect(); !ready) {
      for (auto* message : messages) message->answer = ready.error();
      return;
    }
    auto late = core::deadline_exceeded(address_.name + " has not confirmed the message in time");
    late.sent = core::Sent::maybe;
    for (auto* message : messages) {
      message->answer = late;
      if (auto code = produce(*message)) message->answer = producer_->error_of(code);
    }
    const auto left = std::chrono::duration_cast<milliseconds>(until - Clock::now());
    rd_kafka_flush(producer_->handle(), static_cast<int>(std::max<std::int64_t>(left.count(), 1)));
    if (rd_kafka_outq_len(producer_->handle()) > 0) {
      rd_kafka_purge(producer_->handle(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
      rd_kafka_flush(producer_->handle(), static_cast<int>(kLeaveFor.count()));
    }
    const auto failed = [](const Outgoing* message) { return !message->answer; };
    if (std::none_of(messages.begin(), messages.end(), failed)) return;
    // Its numbers have a gap now.
    producer_.reset();
    ready_ = false;
    const auto open = [](const Outgoing* message) { return !message->answer && message->answer.error().sent == core::Sent::maybe; };
    if (std::any_of(messages.begin(), messages.end(), open)) certain_since_ = std::chrono::system_clock::now();
  }

  rd_kafka_resp_err_t produce(Outgoing& message) {
    const auto& content = message.content;
    std::vector<rd_kafka_vu_t> fields;
    const auto field = [&fields](rd_kafka_vtype_t type) -> auto& { return fields.emplace_back(rd_kafka_vu_t{.vtype = type, .u = {}}).u; };
    const auto bytes = [&field](rd_kafka_vtype_t type, const std::string& text) { field(type).mem = {const_cast<char*>(text.data()), text.size()}; };
    const auto header = [&field](const char* name, const std::string& value) {
      field(RD_KAFKA_VTYPE_HEADER).header = {name, value.data(), static_cast<ssize_t>(value.size())};
    };
    field(RD_KAFKA_VTYPE_TOPIC).cstr = address_.topic.c_str();
    field(RD_KAFKA_VTYPE_MSGFLAGS).i = RD_KAFKA_MSG_F_COPY;
    field(RD_KAFKA_VTYPE_OPAQUE).ptr = &message;
    bytes(RD_KAFKA_VTYPE_VALUE, content.bytes);
    if (!content.key.empty()) bytes(RD_KAFKA_VTYPE_KEY, content.key);
    header(kIdHeader, message.id.str());
    if (!content.type.empty()) header(kTypeHeader, content.type);
    for (auto& [name, value] : content.headers)
      if (name != kIdHeader) header(name.c_str(), value);
    auto* error = rd_kafka_produceva(producer_->handle(), fields.data(), fields.size());
    if (!error) return RD_KAFKA_RESP_ERR_NO_ERROR;
    const auto code = rd_kafka_error_code(error);
    rd_kafka_error_destroy(error);
    return code;
  }

  void delivered(const rd_kafka_message_t& message) {
    auto& answer = static_cast<Outgoing*>(message._private)->answer;
    if (!message.err) {
      answer = core::ok();
    } else if (message.err != RD_KAFKA_RESP_ERR__PURGE_INFLIGHT) {
      auto error = producer_->error_of(message.err);
      const bool refused = error.kind != core::ErrorKind::unavailable;
      if (!refused && rd_kafka_message_status(&message) != RD_KAFKA_MSG_STATUS_NOT_PERSISTED) error.sent = core::Sent::maybe;
      answer = std::move(error);
    }
  }

  const Address address_;
  std::unique_ptr<Cluster> producer_;
  milliseconds patience_ = kFirstConnect;  ///< a server may take its time for a first login, and what waits keeps its order meanwhile
  bool ready_ = false;  ///< the producer has found the topic
  core::Timestamp certain_since_ = std::chrono::system_clock::now();  ///< of what was accepted since, `there_` has all that the topic has
  Written::Ids there_;
  std::unique_ptr<Written> written_;  ///< while it is read
};

}  // namespace

Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to) {
  LoginOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto address, address_of(to, options));
  // Keys go to the partition that Java's producers choose. The server says how large a message may be.
  return std::unique_ptr<Destination>(std::make_unique<KafkaDestination>(address.with({{"enable.idempotence", "true"},
                                                                                       {"partitioner", "murmur2_random"},
                                                                                       {"message.max.bytes", "100000000"}})));
}

}  // namespace flexi::connectors::kafka
