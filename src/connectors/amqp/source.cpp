// SPDX-License-Identifier: Apache-2.0
#include <deque>

#include "connectors/amqp/foreign.hpp"
#include "connectors/amqp/foreign_link.hpp"

namespace flexi::connectors::amqp {

using core::Result;

namespace {

constexpr std::int64_t kMostPrefetch = 1000;  ///< fewer than an intake takes without waiting: a heartbeat is never late
constexpr std::chrono::milliseconds kShortest{1}, kLongest{250};
constexpr std::chrono::seconds kSettle{10};

std::string text_of(const HeaderValue& value) {
  if (auto* text = std::get_if<std::string>(&value)) return *text;
  if (auto* number = std::get_if<std::int64_t>(&value)) return std::to_string(*number);
  return std::get<bool>(value) ? "true" : "false";
}

class QueueSource final : public Source, private ChannelUser {
 public:
  explicit QueueSource(ForeignOptions options) : options_(std::move(options)) {}

  Result<void> run(Intake& intake) override {
    intake_ = &intake;
    tags_.clear();
    acknowledged_ = 0;
    ended_ = core::ok();
    const auto go_on = [&intake] { return !intake.stopping(); };
    ForeignLink link(options_, *this);
    if (auto begun = begin(link, go_on); !begun) return intake.stopping() ? core::ok() : begun;
    intake.connected();
    // Nobody tells when the queue has taken something: it is looked at often while it does, and rarely while it doesn't.
    for (auto pause = kShortest; ended_ && link.is_open() && !intake.stopping();) {
      const auto before = tags_.size();
      link.run(pause);
      pause = acknowledge(link, intake.taken()) || tags_.size() > before ? kShortest : std::min(pause * 2, kLongest);
    }
    if (ended_ && link->why_over()) ended_ = core::unavailable(options_.name + ": " + link->why_over()->message, link->why_over()->detail);
    intake.settle(kSettle);
    if (link.is_open()) acknowledge(link, intake.taken());
    return intake.stopping() ? core::ok() : ended_;
  }

  Result<std::string> look() override { return ForeignLink::look(options_); }

 private:
  Result<void> begin(ForeignLink& link, const ForeignLink::GoOn& go_on) {
    FLEXI_TRY(link.open(go_on));
    amqp_basic_qos_t qos{0, static_cast<std::uint16_t>(options_.prefetch), 0};
    FLEXI_TRY(link.call(AMQP_BASIC_QOS_METHOD, &qos, go_on));
    amqp_basic_consume_t consume{};
    consume.queue = bytes_of(options_.queue);
    FLEXI_TRY(const auto consuming, link.call(AMQP_BASIC_CONSUME_METHOD, &consume, go_on));
    if (!consuming.refused()) return core::ok();
    if (consuming.code == 404) return no_queue(options_);
    if (consuming.code == 403)
      return core::permission_denied(options_.name + ": this user may not read the queue, or somebody else reads it alone", consuming.text);
    return core::unavailable(options_.name + " can't be read: " + consuming.text);
  }

  /// @return whether there was something to acknowledge
  bool acknowledge(ForeignLink& link, std::uint64_t taken) {
    if (taken == acknowledged_) return false;
    tags_.erase(tags_.begin(), tags_.begin() + static_cast<std::ptrdiff_t>(taken - acknowledged_ - 1));
    link->ack(ForeignLink::kChannel, tags_.front(), true);  // and all before it
    tags_.pop_front();
    acknowledged_ = taken;
    return true;
  }

  void on_delivery(Delivery delivery) override {
    auto& message = delivery.message;
    if (!ended_) return;
    if (message.truncated()) {
      ended_ = core::invalid_argument(options_.name + " has a message of " + std::to_string(message.body_bytes) + " bytes, more than 64 MiB: take it out");
      return;
    }
    Incoming incoming{.content = {.bytes = std::move(message.body), .type = std::move(message.content_type)}, .place = std::move(message.message_id)};
    auto& content = incoming.content;
    if (delivery.routing_key != options_.queue) content.key = std::move(delivery.routing_key);
    for (auto& [name, property] : kProperties)
      if (auto& text = message.*property; !text.empty()) content.headers.emplace_back(name, std::move(text));
    for (auto& [name, value] : message.headers) content.headers.emplace_back(std::move(name), text_of(value));
    if (intake_->give(std::move(incoming))) tags_.push_back(delivery.tag);
  }

  void on_consumer_cancelled(std::string) override { ended_ = no_queue(options_); }
  void on_channel_closed(const MethodReply& why) override { ended_ = core::unavailable(options_.name + ": RabbitMQ closed the channel: " + why.text); }

  const ForeignOptions options_;
  Intake* intake_ = nullptr;
  std::deque<std::uint64_t> tags_;  ///< of what was given and is not acknowledged
  std::uint64_t acknowledged_ = 0;
  Result<void> ended_ = core::ok();  ///< why nothing more comes
};

}  // namespace

Result<std::unique_ptr<Source>> make_source(const drivers::Endpoint& from) {
  FLEXI_TRY(auto options, ForeignOptions::read(from, [](runtime::OptionVisitor& v, ForeignOptions& o) {
              v.field("queue", o.queue, "The queue that is read");
              v.field("prefetch", o.prefetch, "Messages that are taken and not yet acknowledged", {.least = 1, .most = kMostPrefetch});
            }));
  if (options.queue.empty()) return from.wrong("names no queue: write amqp://user:password@host/vhost?queue=orders");
  return std::unique_ptr<Source>(std::make_unique<QueueSource>(std::move(options)));
}

}  // namespace flexi::connectors::amqp
