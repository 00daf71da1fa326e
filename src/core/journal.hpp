// SPDX-License-Identifier: Apache-2.0
#pragma once

// The durable state of all flows. A journal stores rows and applies transactions; src/pipeline makes every decision.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/batch.hpp"
#include "core/disk_space.hpp"
#include "core/endpoint_identity.hpp"
#include "core/result.hpp"

namespace flexi::core {

using RowId = std::int64_t;    ///< of a flow, cursor or source; never reused
using Offset = std::uint64_t;  ///< of a record in its flow; there may be gaps between batches

struct FlowRow {
  RowId id = 0;
  std::string action{};
  std::string first_action{};  ///< its name before any rename, made unique; the scope of its ids at destinations
  Offset end = 0;              ///< of the next record
  std::int64_t bytes = 0;      ///< of all its batches, uncompressed
  std::uint64_t version = 0;   ///< see SharedJournal
};

/// The account of one destination: accepted = delivered + filtered + expired + discarded + dead + delayed + pending.
struct CursorCounts {
  std::int64_t accepted = 0, delivered = 0, filtered = 0, expired = 0, discarded = 0, dead = 0, delayed = 0,
               pending = 0;
  std::int64_t duplicates = 0, redelivered = 0;  ///< outside the sum
  std::int64_t pending_bytes = 0, held_bytes = 0;

  /// In stored order.
  static constexpr auto fields() {
    using C = CursorCounts;
    return std::array{&C::accepted, &C::delivered, &C::filtered,   &C::expired,     &C::discarded,     &C::dead,
                      &C::delayed,  &C::pending,   &C::duplicates, &C::redelivered, &C::pending_bytes, &C::held_bytes};
  }
  CursorCounts& operator+=(const CursorCounts& other) {
    for (auto field : fields()) this->*field += other.*field;
    return *this;
  }
};

struct CursorRow {
  RowId id = 0, flow = 0;
  EndpointIdentity identity{};
  bool parked = false;
  std::string progress{};  ///< see progress.hpp
  Offset end = 0;          ///< of the last batch that is addressed to it
  CursorCounts counts{};
  std::string paused{};       ///< PauseRow::reason; set by Flow or by a SharedJournal
  std::uint64_t version = 0;  ///< see SharedJournal
};

struct SourceRow {
  RowId id = 0, flow = 0;
  EndpointIdentity identity{};
  bool retired = false;  ///< it was removed from the configuration, and no other source is waiting to take its place
  /// Fixed at the first use, so that a rename changes neither ids nor the consumer group.
  std::string first_action{}, first_display{}, id_seed{}, reader{};
  std::string checkpoint{};
  std::int64_t digest_ids_left = 0;  ///< records that still get the ids of the release before the journal
  friend bool operator==(const SourceRow&, const SourceRow&) = default;
};

struct BatchRow {
  RowId flow = 0;
  Offset first = 0, end = 0;
  std::vector<RowId> targets{};  ///< the cursors that deliver it
  Timestamp appended_at{};
  std::string hops{};  ///< of the records that have none of their own
  std::int64_t bytes = 0;
  std::shared_ptr<const Batch> batch{};  ///< null in list_batches()
  /// Text that is stored instead of the records, and says where to read them again; empty: they are stored. Only
  /// list_batches() returns such a row.
  std::string locator{};
};

/// The leading halves of some position ids in one batch are within [low, high].
struct SpanRow {
  RowId flow = 0;
  Offset batch = 0;  ///< BatchRow::first
  std::uint64_t low = 0, high = 0;
};

/// An index entry for an id that is not derived from a position.
struct KeyRow {
  /// As `expires_at`: its sender has decided to drop the record.
  static constexpr Timestamp kAbandoned{std::chrono::microseconds(1)};
  RowId flow = 0;
  Offset offset = 0;
  std::string id{};
  std::uint64_t digest = 0;      ///< of the payload
  std::vector<RowId> targets{};  ///< empty: no record is at this offset, because it is held or was written through
  Timestamp at{};
  Timestamp expires_at{};  ///< the latest deadline of its callers; zero once any of them was answered `accepted`
};

/// A record that is set aside for one cursor.
struct HeldRow {
  enum class State { delayed = 0, dead = 1, discarded = 2 };  ///< the numbers are stored
  RowId serial = 0;                                           ///< assigned by the journal
  RowId flow = 0, cursor = 0;
  std::string id{};
  State state = State::dead;
  Timestamp at{};  ///< when it is due, died or was discarded
  std::int64_t attempts = 0;
  std::string reason{};
  std::string entry{};  ///< one encoded Entry; empty once discarded
};

/// The records in [first, end) that one commit finished for a cursor.
struct DeliveryRow {
  RowId flow = 0, cursor = 0;
  Offset first = 0, end = 0;
  Timestamp at{};
  std::string outcomes{};  ///< pipeline::OutcomeRuns
  std::string replies{};   ///< for callers that wait in other processes; only a SharedJournal stores them
};

/// Recent position ids of a source that redelivers.
struct SeenRow {
  static constexpr int kSlotShift = 48;  ///< the serial's higher bits are the LeaseRow::slot of its reader
  RowId source = 0;
  std::int64_t serial = 0;
  std::vector<PositionId> ids{};
};

/// Stops a cursor or a source until an operator resumes it.
struct PauseRow {
  RowId endpoint = 0;
  std::string reason{};  ///< empty: the pause is deleted
};

/// One failed attempt. Of each record and cursor, the first kFirstKept and the last kLastKept are kept.
struct AttemptRow {
  static constexpr std::int64_t kFirstKept = 5, kLastKept = 15;
  RowId flow = 0, cursor = 0;
  std::string id{};
  std::int64_t number = 0;  ///< from 1; a replay starts again
  Timestamp at{};
  std::chrono::microseconds duration{};
  int status = 0;  ///< of a webhook's answer
  std::string reason{}, body{};
};

/// The right of one process to run a source or a destination.
struct LeaseRow {
  RowId endpoint = 0;
  std::int64_t slot = 0;     ///< above 0: an additional member of a source's consumer group
  std::string node{};        ///< empty: it is free
  std::uint64_t token = 0;   ///< the fencing token, which increases with every acquisition and revocation; below 2^53
  std::int64_t retries = 0;  ///< how often operators have asked its holder to retry at once
  bool is_void = false;      ///< it dates from before a restart or failover of the database
};

/// Changes that are committed together or not at all.
struct Transaction {
  struct CursorChange {
    RowId cursor = 0;
    CursorCounts added{};
    std::optional<std::string> progress{};
    Offset end = 0;  ///< raises CursorRow::end
  };
  struct Range {
    RowId flow = 0;
    Offset first = 0, end = 0;
  };

  std::vector<FlowRow> flows{};      ///< inserted or replaced
  std::vector<SourceRow> sources{};  ///< likewise
  std::vector<CursorRow> cursors{};  ///< inserted; of an existing one, only identity and `parked` change
  std::vector<CursorChange> changes{};
  std::vector<BatchRow> batches{};
  std::vector<SpanRow> spans{};
  std::vector<KeyRow> keys{};  ///< replace those at the same offset
  std::vector<HeldRow> held{};
  std::vector<RowId> released{};  ///< serials of held rows to delete
  std::vector<DeliveryRow> deliveries{};
  std::vector<SeenRow> seen{};   ///< one without ids deletes that serial
  std::vector<Range> trimmed{};  ///< the batches in them are deleted, before any is inserted
  std::vector<PauseRow> pauses{};
  std::vector<AttemptRow> attempts{};
  std::vector<std::pair<RowId, Timestamp>> expired_attempts{};  ///< a flow's attempts before that time are deleted

  // Only a SharedJournal has leases.
  std::vector<LeaseRow> fences{};  ///< the commit fails unless all of these tokens are current
  std::vector<RowId> revoked{};    ///< endpoints whose holders must acquire their leases again
  std::vector<RowId> retried{};    ///< endpoints whose LeaseRow::retries increases

  /// The change of this cursor, which is added if there is none.
  CursorChange& change(RowId cursor) {
    for (auto& existing : changes)
      if (existing.cursor == cursor) return existing;
    return changes.emplace_back(CursorChange{.cursor = cursor});
  }
};

/// Lifetime/threads: any thread; every call blocks
class Journal {
 public:
  struct Snapshot {
    std::string epoch;  ///< changes whenever offsets may be used again
    std::vector<FlowRow> flows{};
    std::vector<CursorRow> cursors{};
    std::vector<SourceRow> sources{};
    std::vector<PauseRow> pauses{};
  };
  /// The batches that overlap [first, end) and were appended in [since, until).
  struct Scan {
    RowId flow = 0;
    Offset first = 0, end = 0;
    Timestamp since{}, until = Timestamp::max();
    bool newest_first = false;
  };
  using Visitor = std::function<Result<bool>(const BatchRow&)>;  ///< @return whether to continue
  struct HeldQuery {
    HeldRow::State state = HeldRow::State::dead;
    RowId cursor = 0;                                         ///< 0: of all
    std::pair<Timestamp, RowId> before{Timestamp::max(), 0};  ///< an exclusive upper bound of (at, serial)
    std::pair<Timestamp, RowId> after{};                      ///< likewise, a lower bound
    bool newest_first = false;
    std::size_t limit = 1;  ///< fewer are returned if they are large, but at least one
  };
  /// What the release before the journal stored for a source.
  struct FormerSource {
    std::string checkpoint;
    /// Ids that it may have delivered, and when it read them.
    std::vector<std::pair<std::string, Timestamp>> in_doubt{};
  };

  virtual ~Journal() = default;

  /// Whether requests are sharing its commits, so that a large transaction would delay their callers. Does not block.
  virtual bool is_contended() const { return false; }
  /// Does not wait for a commit.
  virtual DiskSpace space() const { return {}; }
  virtual Result<Snapshot> load() = 0;
  /// @return ok once it is durable. After an Error without Sent::maybe, no later call of this object sees any part of
  /// it
  virtual Result<void> commit(const Transaction& transaction) = 0;

  /// The batch that contains `offset`, or else the next one.
  virtual Result<std::optional<BatchRow>> read(RowId flow, Offset offset) = 0;
  /// Batches from there on, without their records.
  virtual Result<std::vector<BatchRow>> list_batches(RowId flow, Offset offset, std::size_t limit) = 0;
  /// The visitor may read the journal, but must not commit.
  virtual Result<void> scan(const Scan& range, const Visitor& visit) = 0;
  /// In ascending order of time.
  virtual Result<std::vector<AttemptRow>> find_attempts(std::string_view id) = 0;
  virtual Result<std::vector<SpanRow>> find_spans(std::uint64_t position) = 0;
  /// In ascending order of offset for each id.
  /// @param flow 0: of all
  virtual Result<std::vector<KeyRow>> find_keys(RowId flow, std::span<const std::string_view> ids) = 0;
  virtual Result<std::vector<HeldRow>> find_held(std::string_view id) = 0;
  virtual Result<std::vector<HeldRow>> list_held(const HeldQuery& query) = 0;
  virtual Result<std::optional<DeliveryRow>> find_delivery(RowId flow, RowId cursor, Offset offset) = 0;
  virtual Result<std::vector<SeenRow>> load_seen(RowId source) = 0;
  /// @return none unless that release may have read this source
  virtual Result<std::optional<FormerSource>> find_former_source(std::string_view action, std::string_view display) = 0;

  /// In a range that has no batches, deletes some of the keys that were finished before `before` or are below `below`,
  /// unless their record is held, and the deliveries that no key needs.
  /// @return the offset up to which that is done
  virtual Result<Offset> purge(const Transaction::Range& range, Timestamp before, Offset below) = 0;
};

}  // namespace flexi::core
