// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/server/configured_actions.hpp"
#include "apps/server/delayed_messages.hpp"
#include "apps/server/stop_time.hpp"
#include "apps/server/storage.hpp"
#include "core/destination.hpp"
#include "queues/rabbitmq/amqp.hpp"
#include "queues/spool/spool.hpp"
#include "services/broker/broker.hpp"
#include "services/broker/published_letters.hpp"
#include "services/listener/joined_dead_letters.hpp"

namespace flexi::apps {

/// The queue of this process. RabbitMQ where one is configured, with a spool before it where the broker publishes; else
/// the embedded one where the broker is; else none.
/// Lifetime/threads: made and stopped by one thread, used by any
class Queueing {
 public:
  /// @param asked actions whose stores can be asked what they have
  core::Result<void> open(const Settings& settings, const RoleTraits& role, Storage& storage, Process& process, std::string admin_token,
                          std::vector<std::string> asked);

  /// Where the broker puts messages; none: this process publishes nothing.
  std::optional<services::broker::BrokerWay> way();
  /// One message for each of `actions`. Where RabbitMQ has taken some and not all, the caller's next try,
  /// under the same id, brings those again.
  core::awaitable<core::Result<core::Reply>> publish_each(core::Request request, std::vector<std::string> actions, core::CallContext context);
  /// The queue of an action or of a destination's label, for the pipeline to publish to in order; null: this process publishes nothing.
  std::unique_ptr<core::Destination> destination(std::string label, boost::asio::any_io_executor executor);
  /// "orders" where RabbitMQ lacks the queue of an action, or of a destination; empty: none is missing.
  std::string missing_queue(const services::broker::CustomActions& actions) const;
  /// Applies the actions' retry settings. Messages of all other custom actions wait.
  void try_again_as(const services::broker::CustomActions& actions);
  /// What the queue gave up on; null: there is no queue.
  core::DeadLetters* dead_letters() { return letters_; }
  /// Where a message is on its way, in the order in which it passes them.
  std::vector<core::ReceiptSource*> receipts();
  queues::rabbitmq::AmqpTransport* rabbitmq() { return rabbitmq_.get(); }
  queues::spool::Spool* spool() const { return spool_.get(); }
  /// Null: delayed messages wait in the embedded queue, or this process publishes nothing.
  DelayedMessages* delayed() const { return delayed_.get(); }
  /// What this process has published to RabbitMQ; null: nothing, ever.
  services::broker::PublishedMessages* published() { return published_ ? &*published_ : nullptr; }

  /// Starts to hand what is queued to the listener.
  core::Result<void> consume(core::Handler& listener);
  /// Starts to take requests for the broker from RabbitMQ's flexi.requests.
  core::Result<void> take_requests(core::Handler& broker);

  core::awaitable<void> stop_requests(core::StopOptions grace);
  core::awaitable<void> stop(const StopTime& time);

 private:
  Storage* storage_ = nullptr;
  queues::embedded::QueueOptions embedded_{};
  std::vector<std::string> queues_{};  ///< by action, in RabbitMQ
  std::vector<std::string> ordered_{};  ///< those of them that lead to a connector
  ConfiguredActions configured_;
  std::unique_ptr<queues::rabbitmq::AmqpTransport> rabbitmq_;
  std::unique_ptr<core::Client> publisher_;
  std::optional<services::broker::PublishedMessages> published_;
  std::optional<services::broker::PublishedLetters> published_letters_;
  std::unique_ptr<queues::spool::Spool> spool_;
  std::unique_ptr<DelayedMessages> delayed_;
  std::optional<services::listener::JoinedDeadLetters> joined_;
  core::DeadLetters* letters_ = nullptr;
  std::unique_ptr<core::Server> consumer_, requests_;
};

}  // namespace flexi::apps
