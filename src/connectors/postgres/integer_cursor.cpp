// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/integer_cursor.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <limits>

#include "core/diagnostics.hpp"
#include "core/source_lag.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/hex.hpp"
#include "tables/read/snapshot_pushes.hpp"
#include "tables/refill_detector.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr std::size_t kFirstPageRows = 256, kMaxPageRows = 16'384, kPageBytes = 4 << 20;
constexpr std::size_t kMaxOpenGaps = 256;
constexpr milliseconds kGapPoll{100}, kHighestNumberPoll{5'000};

std::uint64_t message_checksum(std::optional<std::string_view> message) {
  return message ? XXH3_64bits(message->data(), message->size()) : 1;
}

class IntegerCursorReader {
 public:
  IntegerCursorReader(Outbox& outbox, SourceConnection& connection, core::Intake& intake, Progress& progress,
                      const IntegerCursor& cursor)
      : outbox_(outbox), connection_(connection), intake_(intake), progress_(progress), poll_(cursor.poll),
        begin_(cursor.begin) {}

  Result<void> run() {
    while (!intake_.stopping()) {
      FLEXI_TRY(connection_.borrow(outbox_.table()));
      FLEXI_TRY(const auto state, outbox_.state());
      if (state.relation != outbox_.oid()) break;
      if (progress_.relation == 0 && begin_.kind == tables::CursorBegin::Kind::latest) {
        FLEXI_TRY(skip_existing_rows());
      }
      FLEXI_TRY(bool more, adopt_relation());
      if (more) {
        if (progress_.restarts == 0) progress_.begin_at(begin_);
        FLEXI_TRY(follow_sequence(state));
        FLEXI_TRY(more, read_page());
      }
      connection_.give_back(outbox_.table());
      core::report_backlog(intake_, more);
      if (!more && progress_.gaps().size() <= kMaxOpenGaps) intake_.report_caught_up();
      if (!more && !intake_.stopping()) {
        FLEXI_TRY(connection_.wait_for_notification(outbox_.table(),
                                                    progress_.gaps().empty() ? poll_ : std::min(poll_, kGapPoll)));
      }
    }
    return core::ok();
  }

 private:
  Result<void> skip_existing_rows() {
    FLEXI_TRY(const auto highest, outbox_.highest_row(std::numeric_limits<std::int64_t>::max(), 0));
    progress_.table = progress_.relation = outbox_.oid();
    progress_.sequence = Progress::kBeforeAll;
    changed_ = true;
    if (!highest) return core::ok();
    progress_.skip_to(highest->number);
    if (!progress_.has_rows()) return core::ok();
    return outbox_.read_after(highest->number - 1, 1, [this](std::int64_t number, auto message) {
      if (number == progress_.last()) note_last_row(message);
    });
  }

  /// Keeps the position in a restored copy of the table, and starts over in any other.
  /// @return false: it is empty, so it may be either
  Result<bool> adopt_relation() {
    if (progress_.relation == outbox_.oid()) return true;
    FLEXI_TRY(const bool empty, outbox_.is_empty());
    if (empty) return false;
    FLEXI_TRY(bool restored, has_last_row());
    if (restored) {
      FLEXI_TRY(const bool inserted_again, outbox_.is_newer_than_indexes(progress_.last()));
      restored = !inserted_again;
    }
    if (!restored) {
      const bool had_rows = progress_.has_rows();
      if (had_rows)
        intake_.diagnostics().report("table-read-again"_code,
                                     "the table or view was replaced, so all its rows are read");
      progress_ = {};
      progress_.table = outbox_.oid();
      if (had_rows && begin_.kind == tables::CursorBegin::Kind::number) progress_.restart_after(Progress::kBeforeAll);
    }
    progress_.relation = outbox_.oid();
    progress_.sequence = Progress::kBeforeAll;
    progress_.sequence_file = 0;
    progress_.last_xmin = 0;
    changed_ = true;
    return true;
  }

  Result<bool> has_last_row() {
    bool found = false;
    if (progress_.last_checksum == 0) return false;
    const auto compare = [&](std::int64_t number, auto message) {
      found = number == progress_.last() && message_checksum(message) == progress_.last_checksum;
    };
    FLEXI_TRY(outbox_.read_after(progress_.last() - 1, 1, compare));
    return found;
  }

  /// After setval() or RESTART, new rows may have numbers that were already read.
  Result<void> follow_sequence(const Outbox::State& state) {
    if (!state.sequence) {
      progress_.horizon = state.horizon;
      return check_highest_number(0);
    }
    // A partitioned table has none.
    const bool new_table_file = state.table_file != progress_.table_file || state.table_file == 0;
    const bool truncated =
        progress_.sequence_file != 0 && state.sequence_file != progress_.sequence_file && new_table_file;
    if (truncated || *state.sequence < progress_.sequence) {
      FLEXI_TRY(const auto position, last_unaffected_number(*state.sequence, truncated));
      if (position < progress_.last()) progress_.restart_after(position);
      refills_.forget();
      changed_ = true;
    } else {
      FLEXI_TRY(progress_.table_file != 0 && new_table_file ? check_rebuilt_table(state.table_file)
                                                            : check_highest_number(last_row_horizon_));
    }
    progress_.sequence = *state.sequence;
    progress_.horizon = state.horizon;
    progress_.table_file = state.table_file;
    progress_.sequence_file = state.sequence_file;
    return core::ok();
  }

  /// Numbers that begin again without their sequence look like a delete of the newest rows.
  /// @param horizon rows that are older than this are no refill; 0: any may be
  Result<void> check_highest_number(std::int64_t horizon) {
    const auto now = std::chrono::steady_clock::now();
    if (refills_.has_reported_gone(progress_.last()) || !progress_.has_rows() || now < next_number_check_)
      return core::ok();
    next_number_check_ = now + kHighestNumberPoll;
    FLEXI_TRY(const auto highest, outbox_.highest_row(std::numeric_limits<std::int64_t>::max(), horizon));
    if (highest && highest->number < progress_.last() && highest->may_be_new) refills_.row_gone(progress_.last());
    return core::ok();
  }

  /// TRUNCATE that keeps the sequence gives the table a new file. So does VACUUM FULL, but its rows keep their age.
  Result<void> check_rebuilt_table(std::int64_t file) {
    FLEXI_TRY(const auto highest, outbox_.highest_row(progress_.last(), progress_.horizon));
    changed_ = true;
    if (!highest || !highest->may_be_new) return core::ok();
    FLEXI_TRY(const bool is_migrated, outbox_.is_written_by_migration(highest->number));
    if (is_migrated) return core::ok();
    progress_.last_xmin = 0;
    FLEXI_TRY(const bool is_same, has_last_row());  // otherwise reading reports it
    if (is_same) refills_.table_rebuilt(progress_.last(), static_cast<std::uint64_t>(file));
    else if (highest->number < progress_.last()) refills_.row_gone(progress_.last());
    return core::ok();
  }

  Result<std::int64_t> last_unaffected_number(std::int64_t sequence, bool truncated) {
    if (!truncated && sequence >= progress_.last()) {
      FLEXI_TRY(const bool unchanged, has_last_row());
      if (unchanged) return progress_.last();
    }
    if (progress_.horizon == 0) return Progress::kBeforeAll;
    FLEXI_TRY(const auto number, outbox_.last_row_before(progress_.horizon, std::min(sequence, progress_.last())));
    return number.value_or(Progress::kBeforeAll);
  }

  /// @return whether more rows are ready
  Result<bool> read_page() {
    const auto add_row = [this](std::int64_t number, auto message) { add(number, message); };
    partition_ = std::to_string(progress_.table) + " " + std::to_string(progress_.restarts);
    if (const auto capacity = intake_.capacity(); capacity > 0) page_limit_ = std::min(page_limit_, capacity);
    if (!progress_.gaps().empty()) {
      FLEXI_TRY(const auto writing, outbox_.writers());
      progress_.note_writers(writing);
      FLEXI_TRY(outbox_.read_gaps(progress_.gaps(), page_limit_, add_row));
      if (end_page() || intake_.stopping()) return true;
      // A replaced table yields no rows, which must not close the gaps.
      FLEXI_TRY(const auto state, outbox_.state());
      if (state.relation != outbox_.oid()) return true;
      progress_.close_gaps(writing);
      if (progress_.gaps().size() > kMaxOpenGaps) return false;
    }
    // A backlog stays in cells. Its first page does not, because that may have to create the destination's table.
    outbox_.keep_cells(has_backlog_ && intake_.takes_cells() && !intake_.needs_control_events());
    const auto read = read_new_rows();
    outbox_.keep_cells(false);
    settle_last_checksum();
    FLEXI_TRY(read);
    connection_.give_back(outbox_.table());  // pushing can block
    return end_page();
  }

  /// A sequence that was set back and has caught up between two polls shows only in the rows, where it looks like an
  /// update.
  Result<void> read_new_rows() {
    const auto last = progress_.after(), horizon = std::exchange(read_horizon_, progress_.horizon);
    const bool compares = progress_.last_checksum != 0;
    std::optional<RowChange> change;
    const auto on_row = [&](std::int64_t number, auto message) {
      if (number > last && page_rows_ < page_limit_) add(number, message);
      if (number <= last) change = compare_last_row(outbox_.has_cells() ? outbox_.message_of(*message) : message);
    };
    auto read = outbox_.read_after(last, page_limit_ + 1, on_row, compares ? horizon : 0);
    if (change) report_unless_migrated(*change);
    return read;
  }

  struct RowChange {
    std::int64_t number = 0;
    std::uint64_t checksum = 0;
    std::uint32_t xmin = 0;
    bool has_other_values = false;
  };

  std::optional<RowChange> compare_last_row(std::optional<std::string_view> message) {
    const auto checksum = message_checksum(message);
    const auto former_xmin = std::exchange(progress_.last_xmin, outbox_.xmin());
    const bool is_rewritten = former_xmin != 0 && outbox_.xmin() != 0 && former_xmin != outbox_.xmin();
    const bool has_other_values = checksum != progress_.last_checksum;
    changed_ |= is_rewritten;
    if (!is_rewritten && !has_other_values) return std::nullopt;
    return RowChange{progress_.last(), checksum, outbox_.xmin(), has_other_values};
  }

  void report_unless_migrated(const RowChange& change) {
    if (const auto is_migrated = outbox_.is_written_by_migration(change.number); is_migrated && is_migrated.value()) {
      if (change.number == progress_.last()) progress_.last_checksum = change.checksum;
      changed_ = true;
    } else if (change.has_other_values) {
      refills_.row_changed(change.number, change.checksum, tables::RefillDetector::kContinues,
                           ". To follow updates, use a timestamp cursor or ?changes=");
    } else {
      refills_.row_rewritten(change.number, change.xmin);
    }
  }

  /// Pushes the page and sizes the next one.
  /// @return whether the page was full
  bool end_page() {
    const bool full = page_rows_ >= page_limit_;
    if (outbox_.has_lost_bounds())
      intake_.diagnostics().report("array-changed"_code, "an array that does not begin at 1 loses its bounds",
                                   "to keep them, read a view that casts the column to text");
    push();
    if (page_rows_ > 0)
      page_limit_ = std::clamp<std::size_t>(kPageBytes * page_rows_ / (page_bytes_ + 1), 2, kMaxPageRows);
    page_rows_ = page_bytes_ = 0;
    has_backlog_ = full;
    return full;
  }

  void note_last_row(std::optional<std::string_view> message) {
    last_cells_.assign(outbox_.has_cells() ? *message : "");
    if (!outbox_.has_cells()) progress_.last_checksum = message_checksum(message);
    progress_.last_xmin = outbox_.xmin();
    last_row_horizon_ = progress_.horizon;
  }

  /// That of cells takes their JSON, so it is computed only before it is used.
  void settle_last_checksum() {
    if (!last_cells_.empty()) progress_.last_checksum = message_checksum(outbox_.message_of(last_cells_));
    last_cells_.clear();
  }

  void add(std::int64_t number, std::optional<std::string_view> message) {
    if (intake_.stopping()) return;
    if (number > progress_.last()) note_last_row(message);
    progress_.take(number);
    core::Origin origin{.partition = partition_,
                        .sequence = static_cast<std::uint64_t>(number),
                        .schema = outbox_.schema(),
                        .has_cells = outbox_.has_cells()};
    if (needs_dedup_keys_) origin.dedup_key = dedup_key_.assign(partition_).append(" ").append(std::to_string(number));
    const bool has_room = outbox_.is_binary() ? add_bytes(message, origin) : add_text(message.value_or(""), origin);
    changed_ = true;
    ++page_rows_;
    page_bytes_ += message.value_or("").size();
    unpushed_bytes_ += message.value_or("").size();
    if (has_room || !tables::should_push_in_snapshot(intake_, unpushed_bytes_)) return;
    settle_last_checksum();
    intake_.push_in_snapshot(progress_.str(), core::Resumable::yes);
    begin_batch();
  }

  /// @return as Intake::add()
  bool add_text(std::string_view text, const core::Origin& origin) {
    if (!origin.has_cells && text.contains("$message")) {
      if (const auto content = drivers::wire::content_of(core::Json{std::string(text)})) {
        std::string headers;
        return intake_.add(drivers::wire::view_of(content.value(), headers), origin);
      }
    }
    return intake_.add({.value = text}, origin);
  }

  bool add_bytes(std::optional<std::string_view> bytes, core::Origin origin) {
    // Digest ids cover the text form of a bytea.
    const std::string text = !needs_dedup_keys_ ? "" : bytes ? "\\x" + runtime::to_hex(*bytes) : "null";
    const core::Record text_form{.value = text};
    if (needs_dedup_keys_) origin.stable_form = &text_form;
    return intake_.add({.value = bytes}, origin);
  }

  void push() {
    if (!changed_) return;
    intake_.push(progress_.str());
    begin_batch();
  }

  void begin_batch() {
    changed_ = false;
    needs_dedup_keys_ = intake_.needs_dedup_keys();
    unpushed_bytes_ = 0;
  }

  Outbox& outbox_;
  SourceConnection& connection_;
  core::Intake& intake_;
  Progress& progress_;
  const milliseconds poll_;
  const tables::CursorBegin& begin_;
  std::string partition_, dedup_key_;
  std::string last_cells_;  ///< of the highest row, until its checksum is computed
  std::size_t page_limit_ = kFirstPageRows, page_rows_ = 0, page_bytes_ = 0, unpushed_bytes_ = 0;
  std::int64_t read_horizon_ = progress_.horizon;      ///< from before the last read
  std::int64_t last_row_horizon_ = progress_.horizon;  ///< from before the highest row was read
  std::chrono::steady_clock::time_point next_number_check_{};
  tables::RefillDetector refills_{intake_.diagnostics()};
  bool has_backlog_ = false;
  bool changed_ = false, needs_dedup_keys_ = intake_.needs_dedup_keys();
};

}  // namespace

Result<void> follow_integer_cursor(Outbox& outbox, SourceConnection& connection, const IntegerCursor& cursor,
                                   Progress& progress, core::Intake& intake) {
  return IntegerCursorReader(outbox, connection, intake, progress, cursor).run();
}

}  // namespace flexi::connectors::postgres
