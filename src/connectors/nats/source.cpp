// SPDX-License-Identifier: Apache-2.0
#include <deque>

#include "connectors/driver_names.hpp"
#include "connectors/nats/message.hpp"
#include "connectors/nats/nats.hpp"
#include "drivers/nats/connection.hpp"

namespace flexi::connectors::nats {

using core::Result;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;

namespace {

constexpr milliseconds kLook{500}, kLookForTaken{50}, kFlush{1'000}, kReturned{200};
constexpr std::chrono::seconds kSettle{30};
constexpr int kBatch = 1024;
constexpr std::int64_t kBatchBytes = std::int64_t{72} << 20;  ///< no message is so large: a server takes 64 MB at most
constexpr std::int64_t kMostUnacknowledged = 8192;  ///< more than a queue of ours has under way
/// For how long the server waits for an acknowledgement before it gives a message again.
constexpr nanoseconds kAcknowledge = std::chrono::seconds(30), kAtOnce = milliseconds(1);

struct SourceOptions : CommonOptions {
  std::string group, begin = "earliest";

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("group", group, "Who reads together: the durable consumer, or the queue group of core NATS; empty: each action for itself");
    v.field("begin", begin, "Where a consumer begins that has read nothing yet", {.one_of = "earliest, latest"});
  }
};

/// A durable consumer belongs to one subject; its name has no dots.
std::string consumer_name(const std::string& reader, std::string_view subject) {
  auto name = reader + "-";
  for (unsigned char c : subject) {
    if (c == '*') name += "any";
    else if (c == '>') name += "all";
    else name += std::isalnum(c) || c == '-' ? static_cast<char>(c) : '_';
  }
  return name;
}

/// One run over one connection.
class Reading {
 public:
  Reading(const Server& server, const SourceOptions& options, const Connection& connection, Intake& intake)
      : server_(server), options_(options), connection_(connection), intake_(intake) {}

  /// Core NATS: who isn't there misses it.
  Result<void> hear() {
    natsSubscription* made = nullptr;
    FLEXI_TRY(check(natsConnection_QueueSubscribeSync(&made, connection_.client(), server_.subject.c_str(), options_.group.c_str())));
    const Subscription subscription(made);
    FLEXI_TRY(connection_.flush(kFlush));
    intake_.connected();
    while (!intake_.stopping()) {
      natsMsg* next = nullptr;
      const auto status = natsSubscription_NextMsg(&next, made, kLook.count());
      const Message message(next);
      if (status == NATS_TIMEOUT) continue;
      if (status == NATS_SLOW_CONSUMER) return core::unavailable(server_.name + " brought more than the queue could take: messages are lost");
      FLEXI_TRY(check(status));
      if (!give(*message, {}, 0)) break;
    }
    intake_.settle(kSettle);
    return core::ok();
  }

  /// JetStream: what is taken is acknowledged, all else comes again.
  Result<void> read(const std::string& stream) {
    FLEXI_TRY(const auto info, connection_.info_of(stream));
    FLEXI_TRY(open_consumer(stream));
    jsSubOptions bound;
    jsSubOptions_Init(&bound);
    bound.Stream = stream.c_str(), bound.Consumer = options_.group.c_str();
    natsSubscription* made = nullptr;
    FLEXI_TRY(check(js_PullSubscribe(&made, connection_.jetstream(), server_.subject.c_str(), nullptr, nullptr, &bound, nullptr)));
    const Subscription subscription(made);
    intake_.connected();
    while (!intake_.stopping()) {
      FLEXI_TRY(fetch(made, info->Created));
      FLEXI_TRY(acknowledge());
    }
    intake_.settle(kSettle);
    FLEXI_TRY(acknowledge());
    return connection_.flush(kFlush);
  }

 private:
  Result<void> check(natsStatus status) const {
    if (status == NATS_OK) return core::ok();
    return connection_.error_of(status);
  }

  /// @param sequence 0 where there is no stream
  bool give(natsMsg& message, std::string place, std::uint64_t sequence) {
    auto content = content_of(message);
    const bool is_pattern = server_.subject.find_first_of("*>") != std::string::npos;
    if (is_pattern && content.key.empty()) content.key = natsMsg_GetSubject(&message);  // the messages of one subject have an order
    return intake_.give({.content = std::move(content), .place = std::move(place), .order = sequence});
  }

  Result<void> open_consumer(const std::string& stream) const {
    jsConsumerInfo* found = nullptr;
    auto status = js_GetConsumerInfo(&found, connection_.jetstream(), stream.c_str(), options_.group.c_str(), nullptr, nullptr);
    const ConsumerInfo info(found);
    if (status == NATS_OK) return info->NumAckPending > 0 || info->Config->AckWait == kAtOnce.count() ? ask_again(stream, *info->Config) : core::ok();
    if (status != NATS_NOT_FOUND) return connection_.error_of(status);
    jsConsumerConfig config;
    jsConsumerConfig_Init(&config);
    config.Durable = options_.group.c_str();
    config.FilterSubject = server_.subject.c_str();
    config.DeliverPolicy = options_.begin == "latest" ? js_DeliverNew : js_DeliverAll;
    config.AckPolicy = js_AckExplicit;
    config.AckWait = kAcknowledge.count();
    config.MaxAckPending = kMostUnacknowledged;
    return put_consumer(stream, config);
  }

  Result<void> put_consumer(const std::string& stream, jsConsumerConfig& config) const {
    jsConsumerInfo* made = nullptr;
    const auto status = js_AddConsumer(&made, connection_.jetstream(), stream.c_str(), &config, nullptr, nullptr);
    const ConsumerInfo info(made);
    return check(status);
  }

  /// What an earlier run was given and did not acknowledge comes now, and so before what is newer: a new time for acknowledgements holds for
  /// messages under way, too.
  Result<void> ask_again(const std::string& stream, jsConsumerConfig config) const {
    const auto usual = config.AckWait == kAtOnce.count() ? kAcknowledge.count() : config.AckWait;  // it may have died in between
    config.AckWait = kAtOnce.count();
    FLEXI_TRY(put_consumer(stream, config));
    intake_.wait(kReturned);
    config.AckWait = usual;
    return put_consumer(stream, config);
  }

  /// Waits for messages, and gives all that are there.
  /// @param created tells the stream from an earlier one of its name, whose messages had the same numbers
  Result<void> fetch(natsSubscription* subscription, std::int64_t created) {
    jsFetchRequest request;
    jsFetchRequest_Init(&request);
    request.Batch = kBatch;
    request.MaxBytes = kBatchBytes;
    request.NoWait = true;  // for more, once there is one
    request.Expires = nanoseconds(given_.empty() ? kLook : kLookForTaken).count();
    MessageList list;
    const auto status = natsSubscription_FetchRequest(&list, subscription, &request);
    if (status == NATS_TIMEOUT) return core::ok();
    if (status == NATS_NOT_FOUND) return intake_.wait(kLookForTaken), core::ok();  // a server that does not wait
    FLEXI_TRY(check(status));
    bool taken = true;
    for (auto* message : list.messages()) {
      FLEXI_TRY(const auto data, connection_.data_of(*message));
      taken = taken && give(*message, std::to_string(created) + ":" + std::to_string(data->Sequence.Stream), data->Sequence.Stream);
      if (taken) given_.emplace_back(natsMsg_GetReply(message));
      else natsMsg_Nak(message, nullptr);  // the process stops: another may have it at once
    }
    return core::ok();
  }

  Result<void> acknowledge() {
    for (const auto taken = intake_.taken(); acknowledged_ < taken && !given_.empty(); ++acknowledged_, given_.pop_front()) {
      FLEXI_TRY(check(natsConnection_PublishString(connection_.client(), given_.front().c_str(), "+ACK")));
    }
    return core::ok();
  }

  const Server& server_;
  const SourceOptions& options_;
  const Connection& connection_;
  Intake& intake_;
  std::deque<std::string> given_;  ///< where the acknowledgement of each goes
  std::uint64_t acknowledged_ = 0;
};

class NatsSource final : public Source {
 public:
  NatsSource(Server server, SourceOptions options) : server_(std::move(server)), options_(std::move(options)) {}

  Result<void> run(Intake& intake) override {
    FLEXI_TRY(const auto connection, Connection::open(server_));
    FLEXI_TRY(stream_, connection.find_stream(stream_));
    Reading reading(server_, options_, connection, intake);
    return stream_.empty() ? reading.hear() : reading.read(stream_);
  }
  Result<std::string> look() override { return Connection::look(server_); }

 private:
  const Server server_;
  const SourceOptions options_;
  std::string stream_;  ///< empty: core NATS
};

}  // namespace

Result<std::unique_ptr<Source>> make_source(const Endpoint& from) {
  SourceOptions options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, Server::of(from, options, Server::Subject::pattern));
  if (options.group.empty()) options.group = consumer_name(from.reader, from.path);
  else if (options.group.find_first_of(". *>/\\\t") != std::string::npos)
    return from.wrong("option group must be a name without dots, blanks, slashes and wildcards");
  return std::unique_ptr<Source>(std::make_unique<NatsSource>(std::move(server), std::move(options)));
}

}  // namespace flexi::connectors::nats
