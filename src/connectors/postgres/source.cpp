// SPDX-License-Identifier: Apache-2.0
#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <limits>

#include "connectors/postgres/changes/change_source.hpp"
#include "connectors/postgres/driver_options.hpp"
#include "connectors/postgres/outbox.hpp"
#include "connectors/postgres/postgres.hpp"
#include "connectors/postgres/rows/single_read.hpp"
#include "connectors/postgres/rows/time_cursor.hpp"
#include "connectors/postgres/source_connection.hpp"
#include "connectors/postgres/suggestions.hpp"
#include "core/checkpoint_lineage.hpp"
#include "core/diagnostics.hpp"
#include "core/source_lag.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/hex.hpp"
#include "tables/described_rows.hpp"
#include "tables/read/missing_cursor.hpp"
#include "tables/refill_detector.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr std::size_t kFirstPageRows = 256, kMaxPageRows = 16'384, kPageBytes = 4 << 20;
constexpr std::size_t kMaxOpenGaps = 256;
constexpr milliseconds kGapPoll{100}, kHighestNumberPoll{5'000};

struct ReadOptions {
  SourceColumns columns{};
  std::string listen{}, query{};
  milliseconds poll{1'000}, lag{5'000};
  tables::CursorBegin begin{};
  bool is_cursor_given = false, is_lag_given = false;
  ChangeOptions changes{};
  TableAddress::Tls tls{};
  void describe(runtime::OptionVisitor& v) {
    v.field("cursor", columns.cursor,
            "An integer column that increases from row to row, a timestamp or date column, or none to read all rows "
            "once",
            {.never_empty = true});
    begin.describe(v);
    v.field("query", query,
            "A SELECT to read instead of a table; once, unless cursor names one of its timestamp or date columns");
    v.field("lag", lag,
            "With a timestamp or date cursor, how much earlier than the start of its transaction a row's time may be",
            {.least = 10});
    v.field("payload", columns.payload,
            "The column that is the message. Without such a column, or with none, the whole row is");
    v.field("listen", listen, "The NOTIFY channel that announces new rows; by default the table's name");
    v.field("poll", poll, "How often to query without a notification", {.least = 10});
    changes.describe(v);
    tls.describe(v);
  }
};

std::uint64_t message_checksum(std::optional<std::string_view> message) {
  return message ? XXH3_64bits(message->data(), message->size()) : 1;
}

bool is_time_column(const Column* column) {
  return column && (column->base_type.starts_with("timestamp") || column->base_type == "date");
}

/// Reads one relation of one server.
class TableReader {
 public:
  TableReader(Outbox& outbox, SourceConnection& connection, core::Intake& intake, Progress& progress,
              const ReadOptions& options)
      : outbox_(outbox), connection_(connection), intake_(intake), progress_(progress), poll_(options.poll),
        begin_(options.begin) {}

  /// Returns when the source stops or another relation has taken the name.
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
    // Pushing can block, and the open query holds a snapshot and a lock. So it happens here only if the journal is
    // ready for a full batch, or if the page is much larger than expected.
    if ((has_room || intake_.capacity() == 0) && unpushed_bytes_ <= 2 * kPageBytes) return;
    settle_last_checksum();
    intake_.push_in_snapshot(progress_.str(), core::Resumable::yes);
    begin_batch();
  }

  /// @return as Intake::add()
  bool add_text(std::string_view text, const core::Origin& origin) {
    if (!origin.has_cells && text.find("$message") != text.npos) {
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

class TableSource final : public core::Source, public tables::DescribedRows, public core::CheckpointLineage {
 public:
  TableSource(TableAddress address, ReadOptions options) : address_(std::move(address)), options_(std::move(options)) {}

  Result<void> run(core::Intake& intake) override {
    auto progress = Progress::parse(intake.checkpoint()).value_or(Progress());
    while (!intake.stopping()) {
      const auto has_ended = read(intake, progress);
      if (!has_ended && !intake.stopping()) return has_ended.error();
      if (has_ended && has_ended.value()) break;
    }
    return core::ok();
  }

  std::optional<bool> is_same_data(const std::string& one, const std::string& other) const override {
    const auto first = Progress::parse(one), second = Progress::parse(other);
    return first && second ? std::optional(first->table == second->table) : std::nullopt;
  }

  bool redelivers() const override { return false; }

  Result<rows::Schema> describe_rows() override {
    Table table;
    FLEXI_TRY(table.connection, connect(address_));
    FLEXI_TRY(describe(table));
    RowScanner scanner(address_, std::move(table), options_.query);
    FLEXI_TRY(scanner.begin());
    return scanner.schema();
  }

  Result<std::string> probe() override {
    const auto deadline = std::chrono::steady_clock::now() + core::Destination::kTimeout;
    Table table;
    FLEXI_TRY(table.connection, connect(address_, [deadline] { return std::chrono::steady_clock::now() > deadline; }));
    FLEXI_TRY(describe(table));
    FLEXI_TRY(const auto mode, choose_mode(table, ""));
    if (mode != Mode::by_number) {
      RowScanner scanner(address_, std::move(table), options_.query);
      FLEXI_TRY(scanner.begin());
      if (mode == Mode::by_time) {
        FLEXI_TRY(const auto column, describe_time_column(scanner, options_.columns.cursor));
        FLEXI_TRY(tables::check_time_cursor(scanner, column, options_.begin));
      }
      if (mode == Mode::once_by_default) diagnostics().report(tables::lacks_cursor());
      return std::string();
    }
    FLEXI_TRY(const auto outbox, Outbox::open(address_, std::move(table), options_.columns));
    for (const auto& finding : outbox.findings()) diagnostics().report(finding);
    return std::string();
  }

 private:
  enum class Mode { by_number, by_time, once, once_by_default };

  Result<void> describe(Table& table) const {
    const auto described = options_.query.empty() ? table.describe(address_) : core::ok();
    return described ? described : with_suggested_table(described.error(), *table.connection, address_);
  }

  /// A source that has a position keeps its mode, whatever becomes of the table.
  Result<Mode> choose_mode(const Table& table, const std::string& checkpoint) const {
    const auto& columns = options_.columns;
    const auto* cursor = table.find(columns.cursor);
    const bool must_scan = !options_.query.empty() || tables::ScanPosition::parse(checkpoint);
    auto mode = Mode::by_number;
    if (must_scan || (!Outbox::is_integer(cursor) && !Progress::parse(checkpoint))) {
      if (!options_.is_cursor_given) mode = options_.query.empty() ? Mode::once_by_default : Mode::once;
      else if (columns.cursor == "none") mode = Mode::once;
      else if (must_scan || is_time_column(cursor)) mode = Mode::by_time;
    }
    if (mode != Mode::by_number && columns.is_payload_given && columns.payload != "none")
      return core::invalid_argument(
          address_.name + ": the option payload requires an integer cursor; otherwise use the step `set $ = $.column`");
    if (mode != Mode::by_time && options_.is_lag_given)
      return core::invalid_argument(address_.name + ": the option lag requires ?cursor= with a timestamp column");
    if (mode == Mode::once || mode == Mode::once_by_default) {
      FLEXI_TRY(options_.begin.check_unused(address_.name));
    } else if (mode == Mode::by_number && Outbox::is_integer(cursor)) {
      const auto name = address_.name + ": the cursor " + pg::quoted_name(columns.cursor);
      FLEXI_TRY(options_.begin.check_fits(rows::Type::integer, name));
    }
    return mode;
  }

  /// @return whether the source has ended
  Result<bool> read(core::Intake& intake, Progress& progress) {
    SourceConnection connection(address_, intake);
    Table table;
    FLEXI_TRY(connection.borrow(table));
    FLEXI_TRY(describe(table));
    FLEXI_TRY(const auto mode, choose_mode(table, progress.relation == 0 ? intake.checkpoint() : progress.str()));
    if (mode == Mode::by_number) {
      FLEXI_TRY(read_relation(std::move(table), connection, intake, progress));
      return false;
    }
    if (mode == Mode::once_by_default) intake.diagnostics().report(tables::lacks_cursor());
    RowScanner scanner(address_, std::move(table), options_.query);
    const TimeCursor cursor{.column = options_.columns.cursor,
                            .channel = channel(),
                            .poll = options_.poll,
                            .options = {.lag = options_.lag, .begin = options_.begin}};
    FLEXI_TRY(mode == Mode::by_time ? follow_time_cursor(scanner, connection, cursor, intake)
                                    : read_once(scanner, intake));
    return true;
  }

  const std::string& channel() const { return options_.listen.empty() ? address_.plain : options_.listen; }

  Result<void> read_relation(Table table, SourceConnection& connection, core::Intake& intake, Progress& progress) {
    FLEXI_TRY(auto outbox, Outbox::open(address_, std::move(table), options_.columns));
    FLEXI_TRY(connection.listen(outbox.table(), channel()));
    intake.report_connected();
    for (const auto& finding : outbox.findings()) intake.diagnostics().report(finding);
    return TableReader(outbox, connection, intake, progress, options_).run();
  }

  const TableAddress address_;
  const ReadOptions options_;
};

}  // namespace

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  ReadOptions options;
  FLEXI_TRY(read_own_options(from, [&options](runtime::OptionVisitor& v) { options.describe(v); }));
  const auto is_given = [&from](std::string_view name) {
    return std::ranges::any_of(from.options, [name](auto& option) { return option.first == name; });
  };
  if (is_given("changes") && (is_given("query") || is_given("lag")))
    return from.wrong("the options query and lag have no effect with changes");
  if (is_given("changes") && is_given("begin"))
    return from.wrong("option begin has no effect with changes; to skip the existing rows, add snapshot=no");
  if (is_given("changes")) return make_change_source(from, options.changes, options.tls);
  if (is_given("whole_rows")) return from.wrong("option whole_rows requires changes");
  if (is_given("follow")) return from.wrong("option follow requires changes; to read a table once, add cursor=none");
  for (const auto* name : {"jobs", "events", "topic_prefix", "decimal_mode"})
    if (is_given(name)) return from.wrong(std::string("option ") + name + " requires changes");
  if (is_given("snapshot") || is_given("slot") || is_given("publication"))
    return from.wrong("the options snapshot, slot and publication require changes");
  if (const auto parsed = options.begin.parse(); !parsed) return from.wrong(parsed.error().message);
  options.columns.is_payload_given = is_given("payload");
  options.is_cursor_given = is_given("cursor");
  options.is_lag_given = is_given("lag");
  if (is_given("query") && (options.query.empty() || from.path.find('/') < from.path.size() - 1))
    return from.wrong(
        "option query takes the place of the table: write postgres://user:password@host/database?query=SELECT …");
  FLEXI_TRY(auto address,
            is_given("query") ? TableAddress::of_database(from, options.tls) : TableAddress::of(from, options.tls));
  return std::unique_ptr<core::Source>(std::make_unique<TableSource>(std::move(address), std::move(options)));
}

}  // namespace flexi::connectors::postgres
