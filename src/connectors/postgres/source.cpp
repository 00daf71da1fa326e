// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "connectors/postgres/changes/change_source.hpp"
#include "connectors/postgres/driver_options.hpp"
#include "connectors/postgres/integer_cursor.hpp"
#include "connectors/postgres/outbox.hpp"
#include "connectors/postgres/postgres.hpp"
#include "connectors/postgres/rows/single_read.hpp"
#include "connectors/postgres/rows/time_cursor.hpp"
#include "connectors/postgres/source_connection.hpp"
#include "connectors/postgres/suggestions.hpp"
#include "core/checkpoint_lineage.hpp"
#include "core/diagnostics.hpp"
#include "tables/described_rows.hpp"
#include "tables/read/missing_cursor.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using std::chrono::milliseconds;

namespace {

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

bool is_time_column(const Column* column) {
  return column && (column->base_type.starts_with("timestamp") || column->base_type == "date");
}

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
    const TimeCursor cursor{
        .column = options_.columns.cursor,
        .channel = channel(),
        .poll = options_.poll,
        .options = {.lag = options_.lag, .begin = options_.begin, .is_lag_given = options_.is_lag_given}};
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
    return follow_integer_cursor(outbox, connection, {options_.poll, options_.begin}, progress, intake);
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
