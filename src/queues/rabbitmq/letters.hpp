// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <map>
#include <set>

#include "queues/rabbitmq/recovering_connection.hpp"

namespace flexi::queues::rabbitmq {

/// RabbitMQ's channel keeps acknowledgements for a quorum queue back while 32 are under way, and forgets those it keeps
/// when it is closed. Each basic.get is behind the acknowledgements before it in the queue's log.
inline constexpr std::size_t kAcksAtOnce = 16;
inline constexpr std::chrono::seconds kLongestVisit(30);

/// One connection for one look at RabbitMQ from outside, ended by the deadline, and by an alarm that keeps it from
/// publishing.
class Visit final : public ConnectionUser {
 public:
  Visit(boost::asio::any_io_executor executor, const Shared& shared, const core::CallContext& context);
  ~Visit() override { shared_.visits.erase(&connection); }
  void on_blocked(std::string reason) override {
    connection.fail(core::unavailable("RabbitMQ is not accepting messages at the moment", std::move(reason)));
  }
  core::CallContext::Clock::time_point until() const { return until_; }
  Connection connection;

 private:
  const Shared& shared_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  const core::CallContext::Clock::time_point until_;
  boost::asio::steady_timer limit_;
};

/// The dead letters of one queue, taken with basic.get and in hand, unacknowledged.
/// Lifetime/threads: on the executor
class Letters final : public ChannelUser {
 public:
  static constexpr std::uint16_t kChannel = 2;

  Letters(Connection& connection, const Shared& shared, boost::asio::any_io_executor executor)
      : connection_(connection), shared_(shared), event_(executor) {}

  core::awaitable<core::Result<void>> open();
  /// Takes them all, as far as the limits go.
  core::awaitable<core::Result<void>> take(const WorkQueue& work);
  /// Takes so many more, where there are as many.
  core::awaitable<core::Result<void>> take_some(const WorkQueue& work, std::size_t count);
  /// How many wait now; those that are in hand don't.
  core::awaitable<core::Result<std::uint32_t>> count(const WorkQueue& work);
  /// Everything that is still in hand goes back, in order.
  void give_back();
  /// @return ok once RabbitMQ has the message in that queue
  core::awaitable<core::Result<void>> publish(const std::string& queue, const Message& message);
  /// Without waiting; confirmed() does.
  core::Result<void> send(const std::string& queue, const Message& message);
  /// Once RabbitMQ has answered for all that was sent.
  /// @return which of them it has not got, by their place among them, and why
  core::awaitable<core::Result<std::map<std::size_t, core::Error>>> confirmed();
  void ack(std::uint64_t tag);

  void on_got(std::optional<Delivery> letter) override;
  void on_return(std::uint16_t, std::string, std::string, Message message) override;
  void on_confirm(std::uint64_t tag, bool multiple, bool ack) override;
  void on_channel_closed(const MethodReply& refusal) override;
  void on_batch_end() override { event_.cancel(); }
  void on_over() override { event_.cancel(); }

  std::vector<Delivery> taken;
  bool seen_all() const { return empty_; }

 private:
  struct Sent {
    std::uint64_t tag;
    std::string queue, id;
    bool done = false, returned = false, nacked = false;
  };
  core::awaitable<core::Result<void>> settled(std::function<bool()> condition);

  Connection& connection_;
  const Shared& shared_;
  boost::asio::steady_timer event_;
  std::set<std::uint64_t> acked_;
  std::size_t missing_ = 0;
  std::int64_t bytes_ = 0;
  std::vector<Sent> sent_;  ///< and not looked at by confirmed() yet
  std::uint64_t published_ = 0;
  bool empty_ = false;
};

/// What somebody does with one queue's letters while they are in hand.
class Looker {
 public:
  virtual ~Looker() = default;
  virtual core::awaitable<core::Result<void>> look(const WorkQueue& work, Letters& letters) = 0;
  virtual bool wants(const WorkQueue&) const { return true; }
  /// False: it takes what it wants itself.
  virtual bool wants_all() const { return true; }
  bool seen_all = true;  ///< of every queue; else the newest were not seen
};

/// Shows the looker each queue's letters, and gives back what it leaves. One visit at a time, over all processes.
core::awaitable<core::Result<void>> visit_letters(boost::asio::any_io_executor executor, const Shared& shared,
                                                  core::CallContext context, Looker& looker);

}  // namespace flexi::queues::rabbitmq
