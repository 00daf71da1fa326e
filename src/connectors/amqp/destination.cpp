// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "connectors/amqp/foreign.hpp"
#include "connectors/amqp/foreign_link.hpp"
#include "connectors/driver_names.hpp"
#include "drivers/amqp/refusals.hpp"

namespace flexi::connectors::amqp {

using core::Result;

namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::milliseconds kPatience = Destination::kLongest - std::chrono::milliseconds(700);  ///< the rest is for a good-bye
constexpr std::chrono::seconds kIdle{60};  ///< then what is between us may have forgotten the connection, and nobody would say so

core::Error maybe_sent(core::Error error) {
  error.sent = core::Sent::maybe;
  return error;
}

class ExchangeDestination final : public Destination, private ChannelUser {
 public:
  explicit ExchangeDestination(ForeignOptions options) : options_(std::move(options)), link_(options_, *this) {}

  void deliver(std::span<Outgoing> messages) override {
    if (Clock::now() - used_at_ > kIdle) link_.close();
    const auto until = Clock::now() + kPatience;
    left_.clear();
    for (auto& message : messages) left_.push_back({&message});
    // A message that is too large closes the channel for all behind it: these go again.
    while (!left_.empty() && publish(until)) {
    }
    used_at_ = Clock::now();
  }

  Result<std::string> look() override { return ForeignLink::look(options_); }

 private:
  struct Waiting {
    Outgoing* message;
    std::uint64_t tag = 0;  ///< its number on the channel
  };

  /// Sends all that is left, and waits for RabbitMQ's word on each.
  /// @return whether some are left that may go once more
  bool publish(Clock::time_point until) {
    const auto go_on = [until] { return Clock::now() < until; };
    if (auto ready = begin(go_on); !ready) return fail_all(ready.error());
    link_.run({});  // what came meanwhile
    if (!link_.is_open()) return go_on();
    if (!link_->blocked().empty()) return fail_all(core::unavailable(options_.name + ": RabbitMQ takes no messages: " + link_->blocked()));
    closed_.reset();
    std::erase_if(left_, [this](Waiting& waiting) {
      const auto& content = waiting.message->content;
      const auto key = !options_.queue.empty() ? options_.queue : options_.key.empty() ? content.key : options_.key;
      if (auto sent = link_->publish(ForeignLink::kChannel, options_.exchange, key, true, message_of(*waiting.message)); !sent) {
        waiting.message->answer = std::move(sent).error();
        return true;
      }
      waiting.tag = ++published_;
      return false;
    });
    while (!left_.empty() && link_.is_open() && link_->blocked().empty() && go_on()) link_.run(std::chrono::milliseconds(100));
    if (left_.empty()) return false;
    if (closed_) return take_refusal(*closed_) && go_on();
    if (!link_.is_open()) return fail_all(maybe_sent(core::unavailable(options_.name + ": the connection to RabbitMQ was lost")));
    if (!link_->blocked().empty()) return fail_all(maybe_sent(core::unavailable(options_.name + ": RabbitMQ takes no messages: " + link_->blocked())));
    fail_all(maybe_sent(core::deadline_exceeded(options_.name + " did not confirm in time")));
    link_.close();
    return false;
  }

  Result<void> begin(const ForeignLink::GoOn& go_on) {
    if (link_.is_open()) return core::ok();
    FLEXI_TRY(link_.open(go_on));
    published_ = 0;
    amqp_confirm_select_t select{};
    FLEXI_TRY(link_.call(AMQP_CONFIRM_SELECT_METHOD, &select, go_on));
    return core::ok();
  }

  static Message message_of(const Outgoing& outgoing) {
    Message message{.body = outgoing.content.bytes, .content_type = type_of(outgoing.content), .message_id = outgoing.id.str(), .delivery_mode = 2};
    message.timestamp = std::chrono::duration_cast<std::chrono::seconds>(outgoing.accepted_at.time_since_epoch()).count();
    for (auto& [name, value] : outgoing.content.headers) {
      const auto property = std::find_if(std::begin(kProperties), std::end(kProperties), [&name = name](auto& known) { return known.first == name; });
      if (property != std::end(kProperties)) message.*property->second = value;
      else message.headers.emplace_back(name, value);
    }
    return message;
  }

  /// RabbitMQ closed the channel: for one message that is too large, or for them all.
  bool take_refusal(const MethodReply& why) {
    if (const auto most = max_message_size_of(why)) {
      std::erase_if(left_, [most](Waiting& waiting) {
        if (waiting.message->content.bytes.size() <= *most) return false;
        waiting.message->answer = larger_than(*most);
        return true;
      });
      return !left_.empty();
    }
    if (why.code == 404) return fail_all(no_exchange(options_));
    if (why.code == 403) return fail_all(core::permission_denied(options_.name + ": this user may not write there", why.text));
    return fail_all(maybe_sent(core::unavailable(options_.name + ": RabbitMQ closed the channel: " + why.text)));
  }

  bool fail_all(const core::Error& error) {
    for (auto& waiting : left_) waiting.message->answer = error;
    left_.clear();
    return false;
  }

  /// Comes before the confirmation of the same message, which then finds it gone.
  void on_return(std::uint16_t, std::string, std::string key, Message message) override {
    const auto found = std::find_if(left_.begin(), left_.end(), [&](auto& waiting) { return waiting.message->id.str() == message.message_id; });
    if (found == left_.end()) return;
    found->message->answer =
        !options_.queue.empty()
            ? no_queue(options_)
            : core::not_found(options_.name + ": no queue takes messages with the key \"" + key + "\": bind one to the exchange \"" + options_.exchange +
                              "\", and send again");
    left_.erase(found);
  }

  void on_confirm(std::uint64_t tag, bool multiple, bool ack) override {
    std::erase_if(left_, [&](auto& waiting) {
      if (waiting.tag == 0 || (multiple ? waiting.tag > tag : waiting.tag != tag)) return false;
      if (!ack) waiting.message->answer = core::unavailable(options_.name + ": RabbitMQ refused the message: its queue may be full");
      return true;
    });
  }

  void on_channel_closed(const MethodReply& why) override { closed_ = why; }

  const ForeignOptions options_;
  std::vector<Waiting> left_;  ///< of the call that runs: nothing is known of them yet
  std::uint64_t published_ = 0;
  std::optional<MethodReply> closed_;
  Clock::time_point used_at_{};
  ForeignLink link_;  ///< the last: it says good-bye while the rest is there
};

}  // namespace

Result<std::unique_ptr<Destination>> make_destination(const drivers::Endpoint& to) {
  FLEXI_TRY(auto options, ForeignOptions::read(to, [](runtime::OptionVisitor& v, ForeignOptions& o) {
              v.field("queue", o.queue, "The queue that gets them");
              v.field("exchange", o.exchange, "In its place, the exchange that gets them");
              v.field("key", o.key, "The exchange's routing key; empty: each message's own");
            }));
  if (options.queue.empty() == options.exchange.empty() || (!options.queue.empty() && !options.key.empty()))
    return to.wrong("must name a queue, or an exchange: write amqp://user:password@host/vhost?queue=orders, or ?exchange=erp&key=orders.new");
  options.connection.heartbeat = {};  // between two calls nobody would send one
  return std::unique_ptr<Destination>(std::make_unique<ExchangeDestination>(std::move(options)));
}

const EndpointKind kKind{.schemes = {"amqp", "amqps"}, .source = make_source, .destination = make_destination};

}  // namespace flexi::connectors::amqp
