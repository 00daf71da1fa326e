// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/dead_letters.hpp"
#include "core/ledger.hpp"
#include "core/receipt.hpp"
#include "drivers/sqlite/database.hpp"
#include "queues/embedded/ledger.hpp"
#include "queues/embedded/queue_options.hpp"

namespace flexi::queues::embedded {

/// One row of the queue. Times are microseconds since 1970.
struct Message {
  std::int64_t seq = 0;  ///< order; given by insert()
  std::string id;
  std::string action;
  std::string payload;  ///< JSON text
  std::int64_t accepted_at = 0;
  std::int64_t expires_at = 0;  ///< 0: never
  std::int64_t attempts = 0;    ///< that failed
  std::int64_t deliveries = 0;  ///< during which the process died
  std::int64_t untaken = 0;     ///< of the attempts: nobody took it, which is not its fault
  std::int64_t due_at = 0;      ///< not to be handled before; 0: at once
  std::string traceparent;
  std::string hops;  ///< shortened since accepted_at (core::shorten_hops)
  std::string caller;
  bool id_from_caller = false;
  bool isolated = false;  ///< suspected to kill the process: fetched one at a time

  /// Attempts that count towards max_attempts.
  std::int64_t counted() const { return attempts - untaken; }
};

/// due_at of a message that is being handled for a second time or more. First-time messages keep 0, and the fetched_to
/// mark, written with each batch that is fetched, says which of them are being handled: no write per message.
inline constexpr std::int64_t kBeingHandled = std::numeric_limits<std::int64_t>::max();

/// Whether it is a message for one foreign destination of an action: "orders@kafka://…". Their order counts.
inline bool is_delivery(std::string_view action) { return action.find('@') != action.npos; }

inline constexpr std::string_view kDeadLetters = "queue_dead";  ///< their table, for drivers/sqlite/queries.hpp

enum class Inserted { queued, pending, finished, dead, conflict };

/// The quota that an action gets back. The bytes are negative if a replay made a payload larger.
struct Freed {
  std::string action;
  std::int64_t messages = 0, bytes = 0;
};

struct FetchRequest {
  std::string action;
  bool caught_up = false;   ///< the action's last fetch was committed, and left no first-time message
  std::int64_t cursor = 0;  ///< the last first-time message fetched by this run
  std::int64_t limit = 0;
  std::int64_t now = 0;
  bool isolated_in_flight = false;
};
struct Fetched {
  std::vector<Message> messages;
  std::vector<Message> expired;  ///< removed: nobody waits any more
  std::vector<Message> poison;   ///< dead-lettered: over the delivery limit
  std::int64_t cursor = 0;
  std::optional<std::int64_t> next_due{};  ///< when to fetch again though nothing new came
  bool more = false;                       ///< the limit was reached
};

/// What becomes of a message that was fetched.
struct Settlement {
  enum class Kind { stored, retry, dead, refused, released };
  Kind kind = Kind::stored;
  Kind if_accepted = Kind::retry;  ///< refused, but meanwhile another caller was answered `accepted` for it: this instead
  std::int64_t due_at = 0;         ///< retry
  std::string reason{};            ///< dead, refused
  bool maybe_stored = false;       ///< refused: the attempt may have reached the store
  bool filtered = false;           ///< stored: the action's `when` left it out
  std::optional<Kind> became{};    ///< set by settle(): `if_accepted`, where that held
  std::string answer{};            ///< dead: DeadLetter::answer
};

/// The queue's tables and every statement on them. Sequence numbers and the ledger's changes since the last flush()
/// live in memory: one update per action and transaction instead of one per message.
/// Lifetime/threads: everything but the static reads on the database's writer, inside its transactions
class QueueTable {
 public:
  explicit QueueTable(const QueueOptions& options) : options_(options) {}

  static std::span<const drivers::sqlite::Migration> migrations();
  /// Continues where the file ends. Before anything else.
  core::Result<void> load(drivers::sqlite::Connection& c);

  void begin() { deltas_.clear(); }
  /// Writes the ledger's changes: last in each transaction.
  core::Result<void> flush(drivers::sqlite::Connection& c);

  core::Result<Inserted> insert(drivers::sqlite::Connection& c, Message& message, std::int64_t digest);
  core::Result<Fetched> fetch(drivers::sqlite::Connection& c, const FetchRequest& request);
  /// @return false where the message was gone already
  core::Result<bool> settle(drivers::sqlite::Connection& c, const Message& message, Settlement& how, std::int64_t now);

  /// Messages that were being handled when the process died count one more delivery and wait to be fetched again.
  core::Result<void> recover(drivers::sqlite::Connection& c, std::int64_t now);
  /// Nothing is being handled any more: what was fetched and not settled is as if it had never been.
  core::Result<void> release_all(drivers::sqlite::Connection& c, std::int64_t now);

  /// Makes dead letters of all messages. For a queue that nobody serves.
  core::Result<void> bury_all(drivers::sqlite::Connection& c, std::string_view reason, std::int64_t now);
  /// @param payload takes the place of the letter's; null: it goes as it is
  core::Result<Freed> replay(drivers::sqlite::Connection& c, const core::DeadLetterKey& key, const std::string* payload, std::int64_t now);
  core::Result<Freed> discard(drivers::sqlite::Connection& c, const core::DeadLetterKey& key, std::int64_t now);
  /// What a part of a sweep did.
  struct Swept {
    std::vector<Freed> letters{};
    bool more = false;
  };
  core::Result<Swept> sweep_some(drivers::sqlite::Connection& c, const core::DeadLetterSweep& what, std::int64_t now);
  /// Forgets some finished ids. @return whether more may be left
  bool purge_some(drivers::sqlite::Connection& c, std::int64_t now);

  /// The newest first; of each action the last.
  static core::Result<std::vector<core::Receipt>> find(drivers::sqlite::Connection& c, std::string_view id);
  /// Ends that may have been stored all the same (core::Doubt).
  static core::Result<std::vector<core::Doubt>> doubts(drivers::sqlite::Connection& c, unsigned limit);
  core::Result<void> resolve(drivers::sqlite::Connection& c, const core::Doubt& doubt, bool stored);
  static core::Result<Ledger> ledger(drivers::sqlite::Connection& c);
  /// The ledger with in_flight and dead_lettered counted in the tables themselves: what is lost there shows.
  static core::Result<Ledger> count(drivers::sqlite::Connection& c);
  /// The name of the ledger's book, unlike any other's.
  static core::Result<std::string> book(drivers::sqlite::Connection& c);
  /// Actions whose oldest queued message was accepted before `before`.
  static core::Result<std::vector<Overdue>> overdue(drivers::sqlite::Connection& c, std::int64_t before);
  /// accepted_at of the oldest queued message; 0: the queue is empty.
  static core::Result<std::int64_t> oldest(drivers::sqlite::Connection& c);

 private:
  core::Result<void> take_due(drivers::sqlite::Connection& c, const FetchRequest& request, Fetched& fetched);
  core::Result<void> take_new(drivers::sqlite::Connection& c, const FetchRequest& request, Fetched& fetched);
  /// @return false: it is known
  core::Result<bool> insert_id(drivers::sqlite::Connection& c, const Message& message, std::int64_t digest);
  core::Result<bool> take_back(drivers::sqlite::Connection& c, Message& message);
  core::Result<bool> remove(drivers::sqlite::Connection& c, const Message& message);
  core::Result<bool> bury(drivers::sqlite::Connection& c, const Message& message, std::int64_t attempts, std::string_view reason, std::int64_t now,
                          std::string_view answer = {});
  core::Result<void> expire(drivers::sqlite::Connection& c, const Message& message, std::int64_t now);
  core::Result<void> end(drivers::sqlite::Connection& c, const Message& message, core::Receipt::State state, std::string_view reason, bool doubt, std::int64_t now);
  LedgerLine& line(std::string_view action);

  const QueueOptions& options_;
  std::int64_t next_seq_ = 1;
  /// Each action's first insert since it was caught up. A fetch starts there, skipping the backlogs of other actions without the cost of an index.
  std::map<std::string, std::int64_t> first_unfetched_;
  std::int64_t purge_cursor_ = 0;
  std::map<std::string, LedgerLine, std::less<>> deltas_;
};

}  // namespace flexi::queues::embedded
