// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/diagnostics.hpp"
#include "core/record.hpp"
#include "core/result.hpp"
#include "core/scan_request.hpp"
#include "core/table_progress.hpp"

namespace flexi::core {

/// Where a record was read. Its id is derived from this and from its content, so reading it again gives the same id.
/// A record with neither partition nor dedup_key gets a new id every time.
struct Origin {
  /// Identifies a run of numbered records: a file's identity, a stream's creation time, a partition number. Empty:
  /// there are no positions.
  std::string_view partition{};
  /// The record's number or byte offset in the partition. Gaps and late arrivals are allowed.
  std::uint64_t sequence = 0;
  /// Without a partition: the id that the sender gave the record, if any. With one: the whole position as text,
  /// required only while Intake::needs_dedup_keys(). Digest ids are stored at destinations, so a connector never
  /// changes this text or `sequence`.
  std::string_view dedup_key{};
  /// The record without the fields that differ between deliveries, such as a delivery count. Null: the record itself.
  const Record* stable_form = nullptr;
  Location location{};
  bool is_csv_row = false;  ///< Outgoing::is_csv_row
  /// Why the input at this place is not a valid record. The value is then the input as it was found, and becomes a dead
  /// letter.
  std::string_view defect{};
  /// How the cells of a CSV row are written, as headers named `decimal`, `dates` and `null` (see append_header()).
  /// Empty: the defaults.
  std::string_view cell_format{};
  // For origin() in expressions. None of these affects the id.
  std::string_view file{};
  std::string_view topic{};   ///< also a subject, stream or routing key
  std::string_view sender{};  ///< the peer's IP address
  /// rows::Schema::str() of the row that the value holds. A batch stores it once, and it does not affect the id.
  std::string_view schema{};
  /// The record is a tables::ControlEvent, whose content is in `schema`. Only while Intake::needs_control_events().
  bool is_control = false;
  /// The value is a row as its database has sent it, and `schema` is a drivers::changes::CellLayout. The record stands
  /// for the event that these describe, and has that event's id. Only while Intake::takes_cells().
  bool has_cells = false;
  /// Not empty: the value is a packed row (rows/row.hpp) with these fields. Only while Intake::takes_packed_rows().
  std::string_view names{};
};

class InputObserver;

/// Whether a new run would continue at a checkpoint, even if the data has changed by then.
enum class Resumable { no, yes };

/// Receives a source's records in batches, and commits them in order.
/// Lifetime/threads: the source's thread only, during Source::run()
class Intake : public Reporter {
 public:
  /// A source that redelivers keeps at most this many records added but unacknowledged; that many redeliveries are
  /// recognised.
  static constexpr std::size_t kMaxUnacknowledged = 65'536;
  static constexpr std::chrono::minutes kDefaultStallTimeout{2};

  virtual ~Intake() = default;

  /// Copies a record into the open batch. Takes no lock and never blocks.
  /// @return false: the record was added and the batch is full, so call push() as soon as a checkpoint is possible. If
  /// the intake is then
  ///         stopping, it may have reached a limit: add no more records, and leave them unacknowledged
  virtual bool add(const Record& record, const Origin& origin) = 0;
  /// Hands over the open batch, which may be empty, to be committed together with `checkpoint` (empty: unchanged). Does
  /// not wait for the commit, but blocks while capacity() is 0. Call it whenever no more input is ready; small batches
  /// are merged.
  /// @return false: the source is stopping, and the batch was dropped
  virtual bool push(std::string_view checkpoint = {}) = 0;
  /// As push(), while the source holds a snapshot or a lock in its database. It blocks only for a limited time. The
  /// intake then puts the batches aside, stops the source at the first resumable one, and runs it again once there is
  /// room.
  virtual bool push_in_snapshot(std::string_view checkpoint, Resumable /*resumable*/) { return push(checkpoint); }
  /// After how long a silence the server should end the source's transaction, because this process may be frozen.
  virtual std::chrono::milliseconds stall_timeout() const { return kDefaultStallTimeout; }
  /// How many records the next batch should have at most. 0: push() would block, because commits lag or the action's
  /// quota is used up.
  virtual std::size_t capacity() const = 0;
  /// How many more records will be taken at all, not counting the open batch. None: there is no limit.
  virtual std::optional<std::uint64_t> remaining() const { return std::nullopt; }

  /// How many of the records added during this run are committed, oldest first. Only these may be acknowledged.
  virtual std::uint64_t committed_count() const = 0;
  /// Blocks until committed_count() reaches `count`.
  /// @return whether it has
  virtual bool wait_committed(std::uint64_t count, std::chrono::milliseconds timeout) = 0;
  /// Blocks until everything pushed is committed.
  /// @return whether it is
  virtual bool flush(std::chrono::milliseconds timeout) = 0;
  /// The last committed checkpoint, also of an earlier process. Empty: there is none.
  virtual std::string checkpoint() const = 0;
  /// Whether ids are digests of Origin::dedup_key: with RabbitMQ as the buffer, and for a while after an upgrade.
  /// Changes only in push().
  virtual bool needs_dedup_keys() const = 0;

  /// Whether a destination has Destination::takes_control_events(). It does not change during a run.
  virtual bool needs_control_events() const { return false; }
  /// Whether all records go unchanged to destinations with Destination::takes_cells(). Once true, it stays so in a run.
  virtual bool takes_cells() const { return false; }
  /// Whether it needs neither the JSON of rows nor their ids. It does not change during a run.
  virtual bool takes_packed_rows() const { return false; }
  /// It does not change during a run.
  virtual ScanRequest scan_request() const { return {}; }
  /// Null: there is none.
  virtual InputObserver* input_observer() const { return nullptr; }

  /// `only`: outside a cluster. In one, the `first` has the stored checkpoint, and a source with a consumer group also
  /// runs in every other process.
  enum class Member { only, first, additional };
  virtual Member member() const { return Member::only; }

  /// Sleeps, but not beyond a stop request.
  /// @return false: the source is stopping
  virtual bool sleep(std::chrono::milliseconds time) = 0;
  virtual bool stopping() const = 0;
  /// Clears the failure that the previous run reported.
  virtual void report_connected() = 0;
  /// Reports records that the server removed before they were read.
  /// @param count 0: unknown
  virtual void report_lost(std::uint64_t count, std::string_view reason) = 0;
  /// Reports that everything available has been added. An intake that only drains the source is stopping afterwards.
  virtual void report_caught_up() {}
  /// Whether report_caught_up() matters, for sources that must ask their server to find out.
  virtual bool is_draining() const { return false; }
  /// How much of a finite input has been read, in any unit.
  virtual void report_progress(std::uint64_t /*done*/, std::uint64_t /*total*/) {}
  /// How many records the server has that are not read yet, if it can tell without being asked.
  virtual void report_lag(std::uint64_t /*records*/) {}
  /// Replaces the last report, so it has all tables.
  virtual void report_tables(std::span<const TableProgress> /*tables*/) {}
  /// Tells the user what the source is doing: "orders.csv: resuming at line 17". Warnings go to diagnostics().
  virtual void report_notice(std::string_view /*text*/) {}
  /// Shows the source as failing while it reads on, because part of its input cannot be read.
  /// @param reason empty: that is over
  virtual void report_partial_failure(std::string_view /*reason*/) {}
};

/// What a change source would read.
struct SourcePlan {
  struct Table {
    std::string name;
    std::uint64_t estimated_rows = 0;
  };
  std::vector<Table> tables{};
  std::vector<std::string> not_copied{};  ///< a line for each kind: "views: a, b"
  std::vector<std::string> problems{};    ///< each prevents the start, and names its remedy
};

/// A system that records are read from. It knows its protocol and has no retry loop.
/// Lifetime/threads: created by one thread and run by another, which may block
class Source : public Reporter {
 public:
  virtual ~Source() = default;

  /// Connects and reads until the intake is stopping, which it checks at least twice a second. Records that were added
  /// but not pushed are dropped.
  /// @return ok at the end of the input or on a stop; after an Error it is run again with back-off, once all that it
  /// pushed is committed
  virtual Result<void> run(Intake& intake) = 0;
  /// True if the server tracks the position and sends unacknowledged records again. False if the checkpoint alone
  /// decides where reading resumes.
  virtual bool redelivers() const = 0;
  /// Checks, within five seconds and without side effects, that the source is reachable. Findings go to diagnostics().
  /// @return a short description, possibly empty; unimplemented if it cannot be checked
  virtual Result<std::string> probe() { return unimplemented("is not tested"); }
  /// Has no side effects.
  virtual Result<SourcePlan> plan() { return unimplemented("cannot be mirrored"); }
  /// Asks how much the server keeps on its disk for this reader, which need not be running.
  /// @param checkpoint any since its last reset
  /// @param interrupted true ends a wait
  /// @return none if the server does not know the reader
  virtual Result<std::optional<std::uint64_t>> retained_bytes(const std::string& /*checkpoint*/,
                                                              const std::function<bool()>& /*interrupted*/) {
    return unimplemented("retains nothing");
  }
};

}  // namespace flexi::core
