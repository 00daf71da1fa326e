// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/integer_cursor.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstdlib>
#include <span>
#include <sstream>
#include <utility>
#include <vector>

#include "core/diagnostics.hpp"
#include "core/source_lag.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/read/snapshot_pushes.hpp"
#include "tables/refill_detector.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

/// MariaDB's InnoDB lists tables by their file names.
std::string as_file_name(std::string_view name) {
  std::string encoded;
  for (const char c : name)
    encoded += std::isalnum(static_cast<unsigned char>(c)) || c == '_'
                   ? std::string(1, c)
                   : "@00" + runtime::to_hex(std::string(1, c));
  return encoded;
}

class IntegerCursorReader {
 public:
  IntegerCursorReader(Scanner& scanner, const std::string& column, core::Intake& intake)
      : scanner_(scanner), intake_(intake), name_(column), column_(quoted_name(column)), pushed_(intake.checkpoint()),
        position_(NumberPosition::parse(pushed_).value_or(NumberPosition())) {
    if (position_.restarts == 0) position_.numbers.begin_at(scanner.options().begin);
  }

  Result<void> run() {
    while (!intake_.stopping()) {
      FLEXI_TRY(scanner_.borrow_connection());
      // One snapshot for the gaps and the new rows.
      FLEXI_TRY(scanner_.query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
      FLEXI_TRY(scanner_.begin());
      FLEXI_TRY(check_for_restart());
      if (pushed_.empty() && scanner_.options().begin.kind == tables::CursorBegin::Kind::latest) {
        FLEXI_TRY(skip_existing_rows());
      }
      FLEXI_TRY(const bool has_more, read_page());
      FLEXI_TRY(scanner_.end());
      FLEXI_TRY(close_gaps());
      scanner_.give_back_connection();
      intake_.report_connected();
      push();
      core::report_backlog(intake_, has_more);
      if (has_more) continue;
      intake_.report_caught_up();
      intake_.sleep(scanner_.options().poll);
    }
    return core::ok();
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kPageRows = 32'768, kMaxEmptyGaps = 1'000;
  static constexpr std::size_t kHashedRows = 1'024;
  static constexpr std::size_t kGapsPerQuery = 100;  ///< MySQL is very slow with thousands of ranges
  static constexpr std::chrono::seconds kGapLifetime{600}, kStorageCheckInterval{5};

  void push() {
    auto checkpoint = position_.str();
    if (checkpoint != pushed_) intake_.push(checkpoint);
    pushed_ = std::move(checkpoint);
    unpushed_bytes_ = 0;
  }

  void push_in_transaction() {
    pushed_ = position_.str();
    intake_.push_in_snapshot(pushed_, core::Resumable::yes);
    unpushed_bytes_ = 0;
  }

  Result<void> skip_existing_rows() {
    const auto is_highest = column_ + " = (SELECT max(" + column_ + ") FROM " + scanner_.from() + ")";
    return scanner_.scan(is_highest, {column_}, 1, [this] {
      position_.numbers.skip_to(std::strtoll(std::string(scanner_.row().back().value_or("")).c_str(), nullptr, 10));
      position_.last_hash = scanner_.row_hash();
    });
  }

  /// @param gaps their highest numbers
  std::string within(std::span<const std::int64_t> gaps) const {
    std::string sql = "false";
    for (const auto to : gaps)
      sql += " OR " + column_ + " BETWEEN " + std::to_string(position_.numbers.gaps().at(to).from) + " AND " +
             std::to_string(to);
    return sql;
  }

  /// @return those of the gaps that have a row, in ascending order
  Result<std::vector<std::int64_t>> find_filled(std::span<const std::int64_t> gaps) {
    std::vector<std::int64_t> filled;
    while (!gaps.empty()) {
      const auto part = gaps.first(std::min(gaps.size(), kGapsPerQuery));
      FLEXI_TRY(const auto first, scanner_.query("SELECT " + column_ + " FROM " + scanner_.from() + " WHERE " +
                                                 within(part) + " ORDER BY 1 LIMIT " + std::to_string(kGapsPerQuery)));
      auto checked = part.begin();
      for (const auto& row : first) {
        checked = std::lower_bound(checked, part.end() - 1, std::strtoll(row[0].c_str(), nullptr, 10));
        if (filled.empty() || filled.back() != *checked) filled.push_back(*checked);
      }
      gaps = gaps.subspan(first.size() < kGapsPerQuery ? part.size()
                                                       : static_cast<std::size_t>(checked - part.begin()) + 1);
    }
    return filled;
  }

  /// @return whether there may be more rows
  Result<bool> read_page() {
    std::vector<std::int64_t> gaps;
    for (const auto& entry : position_.numbers.gaps()) gaps.push_back(entry.first);
    FLEXI_TRY(gaps, find_filled(gaps));
    const bool has_more_gaps = gaps.size() > kGapsPerQuery;
    // Reading the last row again shows whether its number is repeated.
    const auto condition = has_more_gaps ? within(std::span(gaps).first(kGapsPerQuery))
                                         : column_ + " >= " + std::to_string(position_.numbers.after()) + " OR " +
                                               column_ + " IS NULL OR " + within(gaps);
    const auto partition = "rows " + std::to_string(position_.restarts);
    std::size_t count = 0;
    std::optional<std::int64_t> previous;
    std::string problem;
    FLEXI_TRY(scanner_.scan(condition, {column_}, kPageRows, [&] {
      ++count;
      if (!problem.empty()) return;
      const auto text = scanner_.row().back().value_or("NULL");
      std::int64_t number = 0;
      if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc() ||
          number == NumberPosition::Numbers::kBeforeAll)
        problem = text;
      else if (std::exchange(previous, number) == number) problem = std::string(text) + " in several rows";
      else if (position_.numbers.take(number)) add_row(partition, number, count);
    }));
    FLEXI_TRY(lacks_last_hash_ ? read_last_hash() : core::ok());
    if (problem.empty()) return has_more_gaps || count == kPageRows;
    push_in_transaction();
    return core::invalid_argument(scanner_.name() + ": the cursor " + column_ + " is " + problem +
                                  ": name a unique column of signed 64-bit numbers, or add ?cursor=none");
  }

  /// @param place in its page, from 1
  void add_row(const std::string& partition, std::int64_t number, std::size_t place) {
    for (const auto& cell : scanner_.row()) unpushed_bytes_ += cell.value_or("").size();
    const bool has_room = scanner_.add_row(intake_, partition, static_cast<std::uint64_t>(number));
    const bool pushes = !has_room && tables::should_push_in_snapshot(intake_, unpushed_bytes_);
    if (number == position_.numbers.last()) {
      // In a long page, reading the last row again costs less than hashing each.
      lacks_last_hash_ = !pushes && place > kHashedRows && place < kPageRows;
      if (!lacks_last_hash_) position_.last_hash = scanner_.row_hash();
    }
    if (pushes) push_in_transaction();
  }

  Result<void> read_last_hash() {
    lacks_last_hash_ = false;
    return scanner_.scan(column_ + " = " + std::to_string(position_.numbers.last()), {column_}, 1, [this] {
      position_.last_hash = scanner_.row_hash();
    });
  }

  Result<void> close_gaps() {
    std::vector<std::int64_t> closing;
    for (const auto& [to, gap] : position_.numbers.gaps()) {
      if (position_.numbers.gaps().size() - closing.size() <= kMaxEmptyGaps &&
          Clock::now() - gap.evidence.found_at < kGapLifetime)
        break;
      closing.push_back(to);
    }
    if (closing.empty()) return core::ok();
    FLEXI_TRY(scanner_.query("SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED"));
    FLEXI_TRY(const auto filled, find_filled(closing));
    for (const auto to : closing)
      if (!std::ranges::binary_search(filled, to)) position_.numbers.gaps().erase(to);
    return core::ok();
  }

  /// TRUNCATE changes it, but so does OPTIMIZE. Empty: the user lacks the PROCESS privilege.
  Result<std::string> innodb_id() {
    const auto &database = scanner_.options().address.login.database, &table = scanner_.table().name;
    const auto found =
        scanner_.query(std::string("SELECT min(table_id) FROM information_schema.") +
                       (scanner_.is_mariadb() || scanner_.server_version() < 80000 ? "innodb_sys_tables"
                                                                                   : "innodb_tables") +
                       " WHERE substring_index(name, '#', 1) IN (" + literal(database + "/" + table) + ", " +
                       literal(as_file_name(database) + "/" + as_file_name(table)) + ")");
    if (!found && found.error().kind != core::ErrorKind::permission_denied) return found.error();
    return found ? found.value().at(0)[0] : "";
  }

  /// The numbers have begun again if the counter is behind, or if a new table of the same columns has another row under
  /// the last number.
  Result<void> check_for_restart() {
    const auto& table = scanner_.table();
    std::uint64_t hash = 0;
    bool has_new_columns = false;
    FLEXI_TRY(scanner_.scan(column_ + " = " + std::to_string(position_.numbers.last()), {column_}, 1, [&] {
      hash = scanner_.row_hash();
      has_new_columns = scanner_.is_extended_row(position_.last_hash);
    }));
    const bool has_changed = std::exchange(position_.last_hash, hash) != hash;
    FLEXI_TRY(const auto status,
              scanner_.query("SELECT max(auto_increment), max(create_time) FROM information_schema.tables WHERE "
                             "table_schema = DATABASE() AND table_name = " +
                             literal(table.name)));
    const auto next = std::strtoll(status.at(0)[0].c_str(), nullptr, 10);
    const bool has_counter = table.find(name_) && table.find(name_)->is_auto_increment && next > 0;
    const bool is_behind = hash == 0 && has_counter && next <= position_.numbers.last();
    if (!has_changed && !is_behind && checked_at_ && Clock::now() - *checked_at_ < kStorageCheckInterval)
      return core::ok();
    checked_at_ = Clock::now();
    FLEXI_TRY(const auto id, innodb_id());
    const auto columns = runtime::murmur64(table.schema().str()),
               storage = runtime::murmur64(status.at(0)[1] + " " + id);
    const bool is_altered = std::exchange(position_.columns, columns) != columns,
               is_rebuilt = std::exchange(position_.storage, storage) != storage;
    if (!position_.numbers.has_rows() || has_new_columns) return core::ok();
    FLEXI_TRY(const bool is_emptied, hash == 0 && is_rebuilt ? has_no_earlier_row() : false);
    if (is_behind || is_emptied || (has_changed && hash != 0 && is_rebuilt && !is_altered)) {
      position_ = {.restarts = position_.restarts + 1, .columns = columns, .storage = storage};
      refills_.forget();
      intake_.diagnostics().report("table-read-again"_code,
                                   "the table was truncated, replaced or restored, so all its rows are read");
    } else if (hash != 0 && has_changed) {
      refills_.row_changed(position_.numbers.last(), hash);
    } else if (hash != 0 && is_rebuilt && !is_altered) {
      refills_.table_rebuilt(position_.numbers.last(), storage);
    } else if (has_changed && is_rebuilt) {
      refills_.row_gone(position_.numbers.last());
    } else if (hash == 0 && !refills_.has_reported_gone(position_.numbers.last())) {
      return check_highest_number();
    }
    return core::ok();
  }

  /// Then starting again repeats nothing.
  Result<bool> has_no_earlier_row() {
    FLEXI_TRY(const auto rows, scanner_.query("SELECT 1 FROM " + scanner_.from() + " WHERE " + column_ +
                                              " <= " + std::to_string(position_.numbers.last()) + " LIMIT 1"));
    return rows.empty();
  }

  /// Numbers that begin again without their counter look like a delete of the newest rows.
  Result<void> check_highest_number() {
    const auto last = std::to_string(position_.numbers.last());
    FLEXI_TRY(const auto is_lower,
              scanner_.query("SELECT max(" + column_ + ") < " + last + " FROM " + scanner_.from()));
    if (is_lower.at(0)[0] == "1") refills_.row_gone(position_.numbers.last());
    return core::ok();
  }

  Scanner& scanner_;
  core::Intake& intake_;
  const std::string name_, column_;
  std::string pushed_;
  NumberPosition position_;
  std::optional<Clock::time_point> checked_at_;
  std::size_t unpushed_bytes_ = 0;
  bool lacks_last_hash_ = false;
  tables::RefillDetector refills_{intake_.diagnostics()};
};

}  // namespace

std::string NumberPosition::str() const {
  std::ostringstream text;
  text << "number " << restarts << ' ' << numbers.last() << ' ' << last_hash << ' ' << columns << ' ' << storage;
  numbers.write_gaps(text);
  return text.str();
}

std::optional<NumberPosition> NumberPosition::parse(const std::string& text) {
  NumberPosition position;
  std::istringstream in(text);
  std::string tag;
  std::int64_t last = 0;
  in >> tag >> position.restarts >> last >> position.last_hash >> position.columns >> position.storage;
  if (!in || tag != "number") return std::nullopt;
  position.numbers.skip_to(last);
  position.numbers.read_gaps(in);
  return position;
}

Result<void> follow_integer_cursor(Scanner& scanner, const std::string& column, core::Intake& intake) {
  return IntegerCursorReader(scanner, column, intake).run();
}

}  // namespace flexi::connectors::mysql
