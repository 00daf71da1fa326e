// SPDX-License-Identifier: Apache-2.0
// SQLite has one writer at a time, so cursor values that are drawn inside transactions commit in order, although
// several rows may share one. It has no clock either, so this reader needs no horizon, and no row ever waits.
//
// Invariant: every row below the position's value has been read. Of the rows at that value, those in `ties` have.
// Invariant: no lock on the user's database is held while a push waits.

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <unordered_set>

#include "connectors/sqlite/cursor_values.hpp"
#include "connectors/sqlite/positions.hpp"
#include "connectors/sqlite/sources.hpp"
#include "core/diagnostics.hpp"
#include "tables/read/time_cursor.hpp"
#include "tables/refill_detector.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

constexpr std::size_t kMaxTieHashes = tables::kMaxRowsOfOpenDays;

std::uint64_t file_identity(const std::string& path) {
  struct statx status{};
  ::statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &status);
  return row_hash(std::array{integer_value(static_cast<std::int64_t>(status.stx_ino)),
                             integer_value(status.stx_btime.tv_sec), integer_value(status.stx_btime.tv_nsec)});
}

std::string cursor_text(const Value& value) {
  if (value.storage == Value::Class::integer) return std::to_string(value.integer);
  return value.storage == Value::Class::real ? real_text(value.real) : std::string(value.bytes);
}

class CursorReader {
 public:
  CursorReader(const Address& address, const ReadOptions& options, core::Intake& intake)
      : address_(address), options_(options), intake_(intake), column_(quoted_name(options.cursor)),
        position_(CursorPosition::parse(intake.checkpoint())),
        must_skip_existing_(options.begin.kind == tables::CursorBegin::Kind::latest && intake.checkpoint().empty()) {}

  Result<void> catch_up(Session& live) {
    if (has_polled_ && position_.is_date()) intake_.sleep(tables::pause_after_scanning(position_.ties.rows));
    has_polled_ = true;
    auto rest = Rest::pages;
    while (rest == Rest::pages) {
      FLEXI_TRY(live.execute("BEGIN"));
      FLEXI_TRY(rest, read(live, false));
      FLEXI_TRY(live.roll_back());
      FLEXI_TRY(push_batch(intake_, position_.str()));
    }
    if (rest == Rest::none) return core::ok();
    FLEXI_TRY(auto snapshot, Session::open_snapshot(address_.path, stop_of(intake_)));
    FLEXI_TRY(read(*snapshot, true));
    snapshot.reset();
    return push_batch(intake_, position_.str());
  }

 private:
  /// How to read what is left. `snapshot`: each further page would sort the rows, or pass over many ties.
  enum class Rest { none, pages, snapshot };

  bool has_started() const { return position_.storage != Value::Class::null; }
  bool knows_each_tie() const { return position_.hashes.size() == position_.ties.rows; }
  bool is_key() const {
    return relation_->table().key.size() == 1 && is_same_name(relation_->table().key.front(), options_.cursor);
  }

  void start_again() {
    position_ = {.file = position_.file, .restarts = position_.restarts + 1};
    refills_.forget();
  }

  Result<Statement> select(Session& session, const std::string& comparison) {
    const auto rows = "SELECT * FROM " + relation_->from(), order = " ORDER BY " + column_;
    if (has_started())
      return session.prepare(rows + " WHERE " + column_ + comparison + "?1" + order, {position_.last()});
    if (position_.restarts > 0) return session.prepare(rows + order);
    return session.prepare(rows + " WHERE " + begin_condition(column_, options_.begin) + order);
  }

  Result<void> describe(Session& session) {
    FLEXI_TRY(auto current, Relation::open(session, address_, options_));
    const auto is_same = [](const Column& one, const Column& other) {
      return one.name == other.name && one.declared == other.declared;
    };
    if (!relation_ || relation_->table().sql != current.table().sql ||
        !std::ranges::equal(relation_->table().columns, current.table().columns, is_same))
      relation_ = std::move(current);
    cursor_index_ =
        static_cast<std::size_t>(relation_->table().find(options_.cursor) - relation_->table().columns.data());
    // NULLs and numbers sort before all text, so no later query would find them.
    FLEXI_TRY(auto lowest, session.prepare("SELECT " + column_ + " FROM " + relation_->from() + " ORDER BY 1 LIMIT 1"));
    FLEXI_TRY(const bool has_row, lowest.step());
    if (!has_row) return core::ok();
    FLEXI_TRY(check_value(lowest.row().front()));
    return options_.begin.check_fits(cursor_type_of(lowest.row().front()), "the cursor " + column_);
  }

  Result<void> skip_existing_rows(Session& session) {
    FLEXI_TRY(auto highest, session.prepare("SELECT max(" + column_ + ") FROM " + relation_->from()));
    FLEXI_TRY(highest.step());
    const auto& value = highest.row().front();
    if (value.storage == Value::Class::null) return core::ok();
    FLEXI_TRY(check_value(value));
    position_.storage = value.storage;
    position_.value = cursor_text(value);
    FLEXI_TRY(auto rows, select(session, " = "));
    for (;;) {
      FLEXI_TRY(const bool has_row, rows.step());
      if (!has_row) return core::ok();
      advance(rows.row()[cursor_index_], row_hash(rows.row()));
    }
  }

  Result<void> check_value(const Value& value) const {
    const bool is_mixed =
        has_started() && (value.storage == Value::Class::text) != (position_.storage == Value::Class::text);
    if (!is_mixed && value.storage != Value::Class::null && value.storage != Value::Class::blob) return core::ok();
    return core::invalid_argument(
        "the cursor " + column_ +
        " must have only numbers or only text, and no NULL: correct its values, or leave such rows out with ?query=");
  }

  /// Whether the rows at the last value still start with those that were read.
  Result<bool> has_same_ties(Session& session) {
    FLEXI_TRY(auto rows, select(session, " = "));
    Prefix found;
    while (found.rows < position_.ties.rows) {
      FLEXI_TRY(const bool has_row, rows.step());
      if (!has_row) break;
      found.add(row_hash(rows.row()));
    }
    return found == position_.ties;
  }

  /// Whether the last row read has only gained values at its end, as after ADD COLUMN. The position then takes them.
  Result<bool> adopt_extended_row(Session& session) {
    if (!is_key() || position_.storage != Value::Class::integer) return false;
    FLEXI_TRY(auto rows, select(session, " = "));
    FLEXI_TRY(const bool has_row, rows.step());
    if (!has_row) return false;
    const std::span<const Value> row = rows.row();
    for (auto width = cursor_index_ + 1; width < row.size(); ++width) {
      Prefix former;
      former.add(row_hash(row.first(width)));
      if (former != position_.ties) continue;
      position_.ties = {};
      position_.hashes.clear();
      advance(row[cursor_index_], row_hash(row));
      return true;
    }
    return false;
  }

  Result<void> check_position(Session& session) {
    const auto file = file_identity(address_.path);
    const bool is_same_file = std::exchange(position_.file, file) == file;
    FLEXI_TRY(const bool is_unchanged, has_same_ties(session));
    if (is_unchanged) return core::ok();
    FLEXI_TRY(const bool is_extended, adopt_extended_row(session));
    if (is_extended) return core::ok();
    if (!is_same_file) {
      intake_.diagnostics().report("table-read-again"_code,
                                   address_.path +
                                       " was replaced by a file without the last row read, so all its rows are read");
      start_again();
    } else if (is_key() && position_.storage == Value::Class::integer) {
      return check_numbers(session);
    } else if (!knows_each_tie()) {
      intake_.diagnostics().report("rows-read-again"_code,
                                   "some of the " + std::to_string(position_.ties.rows) + " rows at the cursor value " +
                                       position_.value + " have changed, so all of them are read again");
      position_.ties = {};
      position_.hashes.clear();
    } else if (position_.storage == Value::Class::integer) {
      return check_last_row(session, "may be read again");
    }
    return core::ok();
  }

  /// A restore within the same file looks like an update or a delete of the last row read.
  Result<void> check_last_row(Session& session, std::string_view consequence) {
    FLEXI_TRY(auto rows, select(session, " >= "));
    FLEXI_TRY(const bool has_reached, rows.step());
    if (has_reached) {
      if (is_tie(rows.row()[cursor_index_]))
        refills_.row_changed(position_.last().integer, row_hash(rows.row()), consequence);
      return core::ok();
    }
    FLEXI_TRY(auto earlier, select(session, " < "));
    FLEXI_TRY(const bool has_earlier, earlier.step());
    if (has_earlier) refills_.row_gone(position_.last().integer);
    return core::ok();
  }

  /// The last row read was changed or deleted. Without AUTOINCREMENT, SQLite reuses the numbers above the highest that
  /// is left.
  Result<void> check_numbers(Session& session) {
    const auto last = position_.last().integer;
    const auto issued =
        session.run("SELECT seq FROM sqlite_sequence WHERE name = ?1", {text_value(relation_->table().name)});
    if (issued && issued.value() > 0 && issued.value() >= last)
      return check_last_row(session, tables::RefillDetector::kContinues);
    FLEXI_TRY(auto highest, session.prepare("SELECT * FROM " + relation_->from() + " WHERE " + column_ +
                                                " <= ?1 ORDER BY " + column_ + " DESC",
                                            {position_.last()}));
    FLEXI_TRY(const bool has_row, highest.step());
    start_again();
    if (!has_row) return core::ok();
    advance(highest.row()[cursor_index_], row_hash(highest.row()));
    intake_
        .report_lost(0,
                     "row " + std::to_string(last) +
                         " was changed or deleted, so new rows may have reused numbers up to " + position_.value +
                         ", which are not read again. If the table was replaced, reset the source; otherwise declare " +
                         column_ + " AUTOINCREMENT, or use ?changes=");
    return core::ok();
  }

  bool is_tie(const Value& value) const {
    if (value.storage == position_.storage) return cursor_text(value) == position_.value;
    const auto last = position_.last();
    return has_started() &&
           static_cast<long double>(value.integer) + value.real == static_cast<long double>(last.integer) + last.real;
  }

  void check_time_format(std::string_view time) {
    const auto format = time_format_of(time), last_format = time_format_of(position_.value);
    if (format.empty() || last_format.empty() || format == last_format) return;
    intake_.diagnostics().report("cursor-formats-mixed"_code,
                                 "the cursor " + column_ + " has times in several formats or zones, such as " +
                                     position_.value + " and " + std::string(time) +
                                     ". They are compared as text, so rows can be missed",
                                 "use a ?query= that selects julianday(" + column_ + ") as its cursor");
  }

  void advance(const Value& value, std::uint64_t hash) {
    if (!is_tie(value)) {
      check_time_format(value.bytes);
      position_.storage = value.storage;
      position_.value = cursor_text(value);
      position_.ties = {};
      position_.hashes.clear();
    }
    if (knows_each_tie() && position_.hashes.size() < kMaxTieHashes) position_.hashes.push_back(hash);
    position_.ties.add(hash);
  }

  /// Rows that share a cursor value may be equal, so their ids also depend on their order.
  Result<bool> add(std::span<const Value> row) {
    const auto partition = std::to_string(position_.restarts);
    if (position_.storage == Value::Class::integer && position_.ties.rows == 1)
      return relation_->add(intake_, row, partition, static_cast<std::uint64_t>(row[cursor_index_].integer));
    return relation_->add(intake_, row, partition + " " + position_.value, position_.ties.rows);
  }

  /// A row that changes back within its day is read again. The hashes keep their number, which is part of each id.
  void forget_former_rows(std::unordered_multiset<std::uint64_t> absent) {
    if (!position_.is_date()) return;
    for (auto& hash : position_.hashes)
      if (absent.extract(hash)) hash = 0;
  }

  Result<Rest> read(Session& session, bool is_snapshot) {
    FLEXI_TRY(describe(session));
    FLEXI_TRY(check_position(session));
    if (must_skip_existing_) {
      FLEXI_TRY(skip_existing_rows(session));
      must_skip_existing_ = false;
    }
    FLEXI_TRY(auto rows, select(session, is_key() ? " > " : " >= "));
    std::unordered_multiset<std::uint64_t> known;
    if (!is_key() && knows_each_tie()) known.insert(position_.hashes.begin(), position_.hashes.end());
    for (auto known_first = knows_each_tie() ? 0 : position_.ties.rows;;) {
      FLEXI_TRY(const bool has_row, rows.step());
      if (!has_row) break;
      if (known_first > 0) {
        --known_first;
        continue;
      }
      const auto hash = row_hash(rows.row());
      if (known.extract(hash)) continue;
      FLEXI_TRY(check_value(rows.row()[cursor_index_]));
      advance(rows.row()[cursor_index_], hash);
      FLEXI_TRY(const bool has_room, add(rows.row()));
      if (has_room) continue;
      intake_.report_connected();
      if (!is_snapshot)
        return rows.has_sorted() || position_.ties.rows > CursorPosition::kMaxStoredHashes
                   ? Rest::snapshot
                   : Rest::pages;
      FLEXI_TRY(push_snapshot_batch(intake_, position_.str()));
    }
    forget_former_rows(std::move(known));
    return Rest::none;
  }

  const Address& address_;
  const ReadOptions& options_;
  core::Intake& intake_;
  const std::string column_;
  CursorPosition position_;
  bool must_skip_existing_, has_polled_ = false;
  std::optional<Relation> relation_;
  std::size_t cursor_index_ = 0;
  tables::RefillDetector refills_{intake_.diagnostics()};
};

}  // namespace

Result<void> read_by_cursor(const Address& address, const ReadOptions& options, core::Intake& intake) {
  CursorReader reader(address, options, intake);
  return watch_database(address, options, intake, [&reader](Session& live) { return reader.catch_up(live); });
}

}  // namespace flexi::connectors::sqlite
