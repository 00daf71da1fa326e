// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <set>

#include "core/known_ids.hpp"
#include "services/broker/published_ports.hpp"

namespace flexi::services::broker {

/// Finds out what became of the messages that are noted: their store has them, they are dead letters, or they are
/// nowhere.
/// Lifetime/threads: on the ports' executor; `options` and `ports` outlive it
class PublishedTracker {
 public:
  /// Asks a store which of some ids it has.
  using Ask =
      std::function<core::awaitable<core::Result<core::KnownIds>>(std::vector<core::MessageId>, core::CallContext)>;

  PublishedTracker(const PublishedOptions& options, const PublishedPorts& ports);

  /// Whom to ask about each action's messages.
  void ask(std::map<std::string, Ask> stores) { stores_ = std::move(stores); }
  /// Asks again and again, until stop().
  core::awaitable<void> follow(std::chrono::milliseconds period);
  void stop();
  bool stopping() const { return stopping_; }
  /// Asks once, now. Others wait for one that runs.
  /// @param young how young a message may be that is asked for
  core::awaitable<void> reconcile(std::chrono::milliseconds young, core::CallContext context);

  core::awaitable<void> mark(std::string action, std::vector<core::MessageId> ids, core::Published::State state,
                             core::CallContext context);
  /// The dead letters have changed.
  void list_again();

  /// The queue could not be asked.
  bool is_blind() const { return blind_; }
  /// How many of an action's messages are nowhere.
  std::int64_t lost(std::string_view action) const;
  bool is_lost(const core::Published& message) const;

 private:
  struct Followed {
    explicit Followed(QueueWatch w) : watch(w) {}
    QueueWatch watch;
    std::int64_t listed = -1;   ///< dead letters when they were listed last; below 0: they must be again
    std::int64_t unlisted = 0;  ///< of those, how many nobody knows
    QueueWatch::Time listed_at{};
    bool asked = false;  ///< its store answered, this time
  };
  struct Batch {
    std::size_t seen = 0, ended = 0;
    std::int64_t last = 0;
  };
  core::awaitable<bool> pass(std::chrono::milliseconds young, core::CallContext context);
  core::awaitable<std::int64_t> sweep(std::int64_t after, core::Timestamp before, core::CallContext context);
  core::awaitable<core::Result<Batch>> ask_stores(std::int64_t after, core::Timestamp before,
                                                  core::CallContext context);
  core::awaitable<void> look(core::CallContext context);
  bool must_list(const Followed& followed, const QueueSight& sight, const core::PublishedCount& count) const;
  core::awaitable<void> list_letters(const std::map<std::string, QueueSight>& sights, core::CallContext context);
  core::awaitable<void> mark_gone(const std::map<std::string, std::set<core::MessageId>>& dead,
                                  core::CallContext context);
  core::awaitable<void> settle_gone(core::CallContext context);

  const PublishedOptions& options_;
  const PublishedPorts& ports_;
  std::map<std::string, Ask> stores_;
  std::map<std::string, Followed, std::less<>> followed_;
  std::int64_t cursor_ = 0;            ///< where the last sweep stopped behind what does not end
  bool left_ = false, blind_ = false;  ///< something did not end; the queue could not be asked
  bool passing_ = false, stopping_ = false;
  QueueWatch::Time next_look_{};
  boost::asio::steady_timer tick_, passed_;
};

}  // namespace flexi::services::broker
