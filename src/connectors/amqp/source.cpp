// SPDX-License-Identifier: Apache-2.0
// Consumes a classic queue, a quorum queue or a stream.
//
// Invariants: a delivery is acknowledged only after the intake has committed it. Nothing is consumed until the intake
//   has capacity, because every delivery counts towards a quorum queue's delivery limit. While the intake is full,
//   heartbeats continue and at most one batch is held. For the same reason, a queue never delivers more than the
//   intake's limit: the last acknowledgements follow the end of the subscription.
// Format: the dedup key is the sender's message_id. Only streams have a checkpoint: see stream_position.hpp.
// Recovery: queues redeliver what was not acknowledged.

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "connectors/amqp/amqp.hpp"
#include "connectors/amqp/blocking_channel.hpp"
#include "connectors/amqp/properties.hpp"
#include "connectors/amqp/stream_position.hpp"
#include "core/destination.hpp"
#include "core/diagnostics.hpp"
#include "core/source_lag.hpp"
#include "drivers/endpoint/first_run.hpp"

namespace flexi::connectors::amqp {

using core::Result;
using drivers::amqp::bytes_of;
using drivers::amqp::MethodReply;

namespace {

constexpr std::chrono::milliseconds kShortestPoll{1}, kLongestPoll{250}, kFlushTimeout{10'000}, kResumeTimeout{10'000},
    kSilenceWhenDrained{500};

/// RabbitMQ closes a channel that holds a delivery for longer than its consumer_timeout, at least a minute.
constexpr std::chrono::seconds kMaxWithholding{10};
constexpr std::string_view kConsumerTag = "flexiconnect";

struct SourceOptions {
  std::int64_t prefetch = 1000;
  std::string begin = "latest", properties = "common";
};

/// One consumer on one connection. Everything added to the intake so far must be committed.
class Subscription final : private drivers::amqp::ChannelUser {
 public:
  Subscription(const Address& address, const SourceOptions& options, core::Intake& intake)
      : address_(address), options_(options), intake_(intake), committed_before_(intake.committed_count()),
        limit_(intake.remaining().value_or(UINT64_MAX)), prefetch_(std::min<std::uint64_t>(options.prefetch, limit_)),
        decoder_(options.properties == "all"), channel_(address, *this) {}

  Result<void> run() {
    if (auto subscribed = subscribe()) {
      intake_.report_connected();
      read();
    } else {
      end_with(subscribed.error());
    }
    end_with(core::cancelled("the source is stopping"));
    channel_.close();
    return *ended_;
  }

  /// It has ended only to send the acknowledgements that it withheld.
  bool needs_renewal() const { return needs_renewal_; }

 private:
  /// AMQP has no query for a queue's type, but only streams accept an offset.
  Result<void> subscribe() {
    stream_ = StreamPosition::parse(intake_.checkpoint());
    auto offset = stream_.value_or(StreamPosition{}).consumer_argument();
    if (!stream_ && options_.begin == "latest") {
      // The offset of "next" is unknown until a message arrives. Until then, a restart resumes by time.
      stream_ = {.kind = StreamPosition::Kind::since,
                 .value = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now())};
      offset = {AMQP_FIELD_KIND_UTF8, {.bytes = bytes_of("next")}};
    }
    if (!stream_) stream_.emplace();
    amqp_table_entry_t argument{bytes_of(kStreamOffset), offset};
    FLEXI_TRY(auto reply, consume({1, &argument}));
    if (reply.code == AMQP_PRECONDITION_FAILED && reply.text.contains(kStreamOffset)) {
      stream_.reset();
      FLEXI_TRY(reply, consume(amqp_empty_table));
    }
    // Every consumer of a stream gets all of it, so only the first member of a cluster reads it.
    if (stream_ && !reply.refused() && intake_.member() == core::Intake::Member::additional)
      return core::unimplemented("a stream can have only one reader");
    if (reply.code == AMQP_NOT_FOUND) return address_.missing();
    if (reply.code == AMQP_ACCESS_REFUSED)
      return core::permission_denied(address_.name +
                                         ": this user may not read the queue, or it has an exclusive consumer",
                                     reply.text);
    if (reply.refused()) return core::unavailable(address_.name + " cannot be read: " + reply.text);
    must_push_ = true;
    return core::ok();
  }

  Result<MethodReply> consume(amqp_table_t arguments) {
    const auto running = [this] { return !intake_.stopping(); };
    FLEXI_TRY(channel_.open(running));
    amqp_basic_qos_t qos{0, static_cast<std::uint16_t>(prefetch_), 0};
    FLEXI_TRY(channel_.call(AMQP_BASIC_QOS_METHOD, &qos, running));
    amqp_basic_consume_t request{.queue = bytes_of(address_.queue),
                                 .consumer_tag = bytes_of(kConsumerTag),
                                 .arguments = arguments};
    return channel_.call(AMQP_BASIC_CONSUME_METHOD, &request, running);
  }

  void read() {
    const auto resume_deadline = Clock::now() + kResumeTimeout;
    auto last_activity = Clock::now(), last_settled = last_activity;
    // A commit cannot interrupt a wait for the socket, so the waits are short while there is progress.
    for (auto timeout = kShortestPoll; !ended_ && !needs_renewal_ && channel_.is_open() && !intake_.stopping();) {
      const bool pushed = push(), acknowledged = acknowledge(stream_ ? UINT64_MAX : limit_ - prefetch_);
      timeout = pushed || acknowledged ? kShortestPoll : std::min(timeout * 2, kLongestPoll);
      const bool window_full = !must_push_ && tags_.size() >= prefetch_;
      if (window_full) intake_.wait_committed(committed_before_ + acknowledged_ + 1, timeout);
      channel_.poll(window_full ? std::chrono::milliseconds() : timeout);
      if (has_uncommitted()) last_activity = Clock::now();
      else core::report_backlog(intake_, false);
      if (tags_.empty() || stream_ || acknowledged_ < limit_ - prefetch_) last_settled = Clock::now();
      needs_renewal_ = !has_uncommitted() && Clock::now() > last_settled + kMaxWithholding;
      if (intake_.is_draining() && Clock::now() > last_activity + kSilenceWhenDrained && is_drained())
        intake_.report_caught_up();
      // RabbitMQ accepts an offset beyond the end of a stream, and silently waits for it.
      if (stream_ && stream_->kind == StreamPosition::Kind::after && !resumed_ && Clock::now() > resume_deadline)
        end_with(core::not_found(
            address_.name + " has no message at offset " + std::to_string(stream_->value) +
            ", where reading stopped: if the stream was recreated, start this source afresh with begin=earliest"));
    }
    if (const auto& why = channel_.connection().why_over())
      end_with(core::unavailable(address_.name + ": " + why->message, why->detail));
    if (!channel_.is_open())
      end_with(core::unavailable(address_.name + ": RabbitMQ closed the channel: " + close_reason_));
    // Makes room for the last batch.
    if (channel_.is_open() && must_push_ && intake_.stopping()) intake_.flush(kFlushTimeout);
    if (channel_.is_open()) push();  // otherwise the open batch is redelivered anyway
    intake_.flush(kFlushTimeout);
    if (!channel_.is_open()) return;
    amqp_basic_cancel_t cancel{.consumer_tag = bytes_of(kConsumerTag), .nowait = 1};
    channel_.connection().send(BlockingChannel::kNumber, AMQP_BASIC_CANCEL_METHOD, &cancel);
    acknowledge(UINT64_MAX);
  }

  /// A stream's count includes what has been read, so there the silence must suffice.
  bool is_drained() {
    amqp_queue_declare_t declare{.queue = bytes_of(address_.queue), .passive = 1};
    const auto reply = channel_.call(AMQP_QUEUE_DECLARE_METHOD, &declare, [this] { return !intake_.stopping(); });
    return reply && !reply.value().refused() && (stream_ || reply.value().messages == 0) && !has_uncommitted();
  }

  bool has_uncommitted() const { return acknowledged_ + tags_.size() > committed_count(); }
  std::uint64_t committed_count() const { return intake_.committed_count() - committed_before_; }

  bool push() {
    if (!must_push_ || intake_.capacity() == 0) return false;
    intake_.push(stream_ ? stream_->format() : std::string());
    must_push_ = false;
    channel_.connection().pause_reading(false);
    return true;
  }

  /// Each acknowledgement lets the broker send another message.
  /// @param up_to how many of this subscription's records may be acknowledged
  bool acknowledge(std::uint64_t up_to) {
    const auto count = std::min(committed_count(), up_to) - acknowledged_;
    if (count == 0) return false;
    channel_.connection().ack(BlockingChannel::kNumber, tags_[count - 1], true);
    tags_.erase(tags_.begin(), tags_.begin() + static_cast<std::ptrdiff_t>(count));
    acknowledged_ += count;
    return true;
  }

  void on_delivery(drivers::amqp::Delivery delivery) override {
    const auto& message = delivery.message;
    if (ended_ || intake_.stopping() || (stream_ && intake_.member() == core::Intake::Member::additional)) return;
    if (message.truncated())
      return end_with(core::invalid_argument(address_.name + " has a message of " + std::to_string(message.body_bytes) +
                                             " bytes, more than 64 MiB: remove it"));

    core::Origin origin{.dedup_key = message.message_id};
    std::string generation, position;
    if (const auto offset = stream_ ? message.number(kStreamOffset) : std::nullopt) {
      if (!std::exchange(resumed_, true) && !check_resumption(*offset, delivery)) return;
      stream_->advance(*offset, message);
      if (message.message_id.empty()) {
        generation = std::to_string(stream_->generation);
        position = generation + " " + std::to_string(*offset);
        origin = {.partition = generation, .sequence = static_cast<std::uint64_t>(*offset), .dedup_key = position};
      }
    }
    const auto key = delivery.routing_key == address_.queue ? std::string_view() : delivery.routing_key;
    const auto stable_form = decoder_.stable_form_of(message, key);
    origin.stable_form = &stable_form;
    origin.topic = delivery.routing_key;
    if (!intake_.add(decoder_.record_of(message, key), origin)) channel_.connection().pause_reading(true);
    if (!decoder_.altered_header().empty())
      intake_.diagnostics().report("header-not-utf8"_code,
                                   "bytes that are not UTF-8 become U+FFFD within the header " +
                                       decoder_.altered_header(),
                                   "to keep them, publish them outside a table or array");
    tags_.push_back(delivery.tag);
    must_push_ = true;
  }

  /// Compares a stream's first delivery with the checkpoint.
  /// @return whether it is a record to add
  bool check_resumption(std::int64_t offset, const drivers::amqp::Delivery& delivery) {
    if (stream_->kind != StreamPosition::Kind::after) return true;
    if (stream_->is_contradicted_by(offset, delivery.message)) {
      stream_ = {.generation = stream_->generation + 1};
      must_push_ = true;
      end_with(core::unavailable(address_.name + " has been recreated, and is read from its beginning"));
      return false;
    }
    if (offset == stream_->value) {
      channel_.connection().ack(BlockingChannel::kNumber, delivery.tag, false);
      return false;
    }
    if (const auto lost = offset - stream_->value - 1; lost > 0)
      intake_.report_lost(static_cast<std::uint64_t>(lost),
                          "the stream now starts at offset " + std::to_string(offset) + ": raise its retention");
    return true;
  }

  void end_with(core::Error error) {
    if (!ended_) ended_ = std::move(error);
  }

  bool needs_encoded_properties() const override { return true; }
  void on_consumer_cancelled(std::string) override { end_with(address_.missing()); }
  void on_channel_closed(const MethodReply& why) override { close_reason_ = why.text; }

  const Address& address_;
  const SourceOptions& options_;
  core::Intake& intake_;
  const std::uint64_t committed_before_, limit_, prefetch_;
  RecordDecoder decoder_;
  std::optional<StreamPosition> stream_;  ///< none: the queue is not a stream
  bool resumed_ = false;
  bool must_push_ = false;
  bool needs_renewal_ = false;
  std::deque<std::uint64_t> tags_;  ///< of the records that are added and not acknowledged
  std::uint64_t acknowledged_ = 0;
  std::optional<core::Error> ended_;  ///< once set, deliveries are ignored
  std::string close_reason_;
  BlockingChannel channel_;  ///< last, because closing it calls back
};

class QueueSource final : public core::Source, public drivers::QueueReader {
 public:
  QueueSource(Address address, SourceOptions options) : address_(std::move(address)), options_(std::move(options)) {}

  Result<void> run(core::Intake& intake) override {
    for (;;) {
      while (intake.capacity() == 0)
        if (!intake.sleep(kLongestPoll)) return core::ok();
      Subscription subscription(address_, options_, intake);
      auto result = subscription.run();
      if (intake.stopping() || (!result && result.error().kind == core::ErrorKind::unimplemented)) return core::ok();
      if (!subscription.needs_renewal()) return result;
    }
  }
  bool redelivers() const override { return true; }
  Result<std::string> probe() override { return BlockingChannel::probe(address_); }

  /// A stream that is read from its end cannot. Other queues refuse this consumer, and a stream loses nothing to it.
  Result<bool> can_start_later() override {
    if (options_.begin != "latest") return true;
    drivers::amqp::ChannelUser ignored;
    BlockingChannel channel(address_, ignored);
    const auto in_time = [deadline = Clock::now() + core::Destination::kTimeout] { return Clock::now() < deadline; };
    FLEXI_TRY(channel.open(in_time));
    amqp_basic_qos_t qos{.prefetch_count = 1};
    FLEXI_TRY(channel.call(AMQP_BASIC_QOS_METHOD, &qos, in_time));
    amqp_table_entry_t offset{.key = bytes_of(kStreamOffset),
                              .value = {.kind = AMQP_FIELD_KIND_UTF8, .value = {.bytes = bytes_of("next")}}};
    amqp_basic_consume_t request{.queue = bytes_of(address_.queue),
                                 .consumer_tag = bytes_of(kConsumerTag),
                                 .arguments = {1, &offset}};
    FLEXI_TRY(const auto reply, channel.call(AMQP_BASIC_CONSUME_METHOD, &request, in_time));
    return reply.refused();
  }

 private:
  const Address address_;
  const SourceOptions options_;
};

}  // namespace

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  SourceOptions options;
  FLEXI_TRY(auto address, Address::parse(from, [&options](runtime::OptionVisitor& v, Address& parsed) {
              v.field("queue", parsed.queue, "The queue or stream to read");
              v.field("prefetch", options.prefetch, "How many messages may be unacknowledged",
                      {.least = 1, .most = 1000});
              v.field("begin", options.begin, "Where a stream is read from the first time",
                      {.one_of = "earliest, latest"});
              v.field("properties", options.properties,
                      "With `all`, message_id, app_id, expiration and priority are carried as headers",
                      {.one_of = "common, all"});
            }));
  if (address.queue.empty()) return from.wrong("names no queue: write amqp://user:password@host/vhost?queue=orders");
  return std::unique_ptr<core::Source>(std::make_unique<QueueSource>(std::move(address), std::move(options)));
}

}  // namespace flexi::connectors::amqp
