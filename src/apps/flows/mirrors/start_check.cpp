// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/start_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <set>
#include <utility>

#include "apps/flows/endpoints.hpp"
#include "apps/flows/mirrors/copied_tables.hpp"
#include "apps/flows/mirrors/mask_rules.hpp"
#include "apps/flows/read_source.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "rows/row_parser.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/catalog.hpp"
#include "tables/described_rows.hpp"

namespace flexi::apps {

using core::Result;
using drivers::Endpoint;
using services::broker::CustomActionOptions;

namespace {

using NameSet = std::set<std::string>;

/// Of plain rows and of change events.
std::vector<std::string> hidden_columns(std::span<const std::string> steps) {
  auto names = StepNames::of(steps, RowPlace::root).required;
  names.append_range(StepNames::of(steps, RowPlace::after).required);
  return names;
}

/// @param known empty: the columns are unknown
Result<void> require_hidden_columns(std::span<const std::string> required, const NameSet& known,
                                    const std::string& source) {
  for (const auto& name : required)
    if (!known.empty() && !known.contains(name))
      return tables::missing_column_error(name, source + " does not have" + drivers::suggestion(name, known));
  return core::ok();
}

/// Reads on while a column is missing, because a later file may have it.
Result<void> check_columns_of_files(std::span<const std::string> required, const runtime::NamedAddress& source,
                                    const std::string& name, bool public_only) {
  NameSet known;
  rows::RowParser parser;
  bool has_columns = true;
  const auto add_columns = [&](const core::Record& record, const core::Origin& origin) -> Result<void> {
    has_columns = origin.is_csv_row || !origin.schema.empty();
    if (parser.parse(rows::Row::of(record, origin)))
      for (const auto& field : parser.members()) known.emplace(field.name);
    return core::ok();
  };
  const auto has_answer = [&] {
    return !has_columns || std::ranges::all_of(required, [&known](auto& each) { return known.contains(each); });
  };
  // The flow reports a file that is missing or damaged.
  (void)read_source(source, {.visit = add_columns, .public_only = public_only, .stopping = has_answer});
  return has_columns ? require_hidden_columns(required, known, name) : core::ok();
}

Result<void> check_columns_of_rows(std::span<const std::string> required, const std::string& url,
                                   const Endpoint& from) {
  const auto payload = from.option("payload");
  if (!payload.empty() && payload != "none") return core::ok();
  FLEXI_TRY(const auto opened, open_source(url));
  auto* described = dynamic_cast<tables::DescribedRows*>(opened.source.get());
  if (!described) return core::ok();
  const auto table = described->describe_rows();
  if (!table) {
    FLEXI_TRY(opened.source->probe());  // which tells a mistake from an outage
    return table.error();
  }
  if (payload.empty() && from.scheme.starts_with("postgres") && table.value().find("payload")) return core::ok();
  const auto names = names_of_columns(table.value());
  return require_hidden_columns(required, {names.begin(), names.end()}, from.name);
}

Result<void> check_columns_of_changes(std::span<const std::string> steps, const Endpoint& from,
                                      const std::vector<rows::Schema>& selected) {
  static const NameSet kEventMembers{"op",    "key",   "before", "after",   "source",    "transaction", "ts_ms",
                                     "ts_us", "ts_ns", "schema", "payload", "unchanged", "json_nulls"};
  if (std::ranges::any_of(selected, [](auto& table) { return !table.document.empty(); })) return core::ok();
  const bool is_flat = runtime::parse_switch(from.option("flatten")).value_or(false);
  auto required = StepNames::of(steps, is_flat ? RowPlace::root : RowPlace::after).required;
  std::erase_if(required, [is_flat](auto& name) { return is_flat && name.starts_with("__"); });
  NameSet known;
  for (const auto& table : selected)
    for (const auto& column : table.columns) {
      known.insert(column.name);
      const auto is_namesake = [lower = runtime::in_lower_case(column.name)](auto& name) {
        return runtime::in_lower_case(name) == lower;
      };
      const auto namesake = std::ranges::find_if(required, is_namesake);
      if (namesake == required.end() || std::ranges::contains(required, column.name)) continue;
      if (std::ranges::any_of(selected, [&](auto& each) { return each.find(*namesake) != nullptr; }))
        return core::invalid_argument(
            fmt::format(R"(a step hides "{}", but the table {} spells it "{}": add a step with that spelling too)",
                        *namesake, tables::display_name(table.schema, table.table), column.name));
    }
  for (const auto& name : required)
    if (!known.empty() && !known.contains(name))
      return tables::missing_column_error(name, "no table has" + drivers::suggestion(name, known));
  for (const auto& name : is_flat ? std::vector<std::string>() : StepNames::of(steps, RowPlace::root).required)
    if (known.contains(name) && !kEventMembers.contains(name))
      return core::invalid_argument(fmt::format("a step hides {0}, but a change event has that column in $.after{1}",
                                                tables::field_of_column(name),
                                                tables::field_of_column(name).substr(1)));
  return core::ok();
}

/// @param outline of the table
Result<void> check_first_rows(tables::Database& database, const rows::Schema& table, const rows::Schema& outline,
                              const tables::ColumnDecisions& decisions) {
  const auto is_sent_text = [&table](const std::string& name) {
    const auto* column = table.find(name);
    return !table.document.empty() || (column && column->generated.empty() && tables::could_hold_text(*column));
  };
  if (table.document.empty() && std::ranges::none_of(names_of_columns(table), is_sent_text)) return core::ok();
  tables::TwinColumns twins(decisions);
  runtime::JsonMembers parser;
  Result<void> members = core::ok();
  const auto add_row = [&](std::string_view row) {
    if (!parser.parse(row)) return false;
    twins.add(parser.members());
    for (const auto& field : parser.members())
      if (members && field.text.contains('{') && is_sent_text(std::string(field.name)))
        members = decisions.check_members(outline.table, field.name, field.text);
    return twins.needs_rows();
  };
  // The source reports a table that cannot be read.
  const auto read = database.read_first(table, tables::TwinColumns::kComparedRows, add_row);
  if (!read && core::is_transient(read.error().kind)) return read;
  FLEXI_TRY(members);
  return twins.check(outline.table, is_sent_text);
}

Result<void> check_changes(const CustomActionOptions& action, const Endpoint& from, bool is_new) {
  const auto included = from.option("changes");
  const tables::Selection selection(included.empty() ? "*" : included, from.option("exclude"));
  auto excluded = selection.excluded();
  std::erase_if(excluded, tables::Selection::is_pattern);
  // Another source may have the column.
  const auto steps = action.from.size() == 1 ? action.steps : std::vector<std::string>();
  const MaskRules rules(action.steps);
  if (excluded.empty() && hidden_columns(steps).empty() && !rules.hides_values()) return core::ok();

  FLEXI_TRY(const auto database, connector_of(from)->open_database(from));
  FLEXI_TRY(const auto catalog, tables::Catalog::read(*database, selection));
  if (const auto found = catalog.require(excluded); !found)
    return core::invalid_argument(found.error().message + ". If that table was dropped, remove its exclusion");
  const auto selected = catalog.select(selection);
  FLEXI_TRY(check_columns_of_changes(steps, from, selected));
  if (!rules.hides_values()) return core::ok();
  FLEXI_TRY(const auto ancestors, tables::read_ancestors(*database));
  for (const auto& table : selected) {
    const auto outline = outline_of(table, ancestors);
    const auto decisions = rules.decisions(outline);
    if (decisions.hides_any() && (is_new || !rules.hiding_masks(outline).empty())) {
      FLEXI_TRY(check_first_rows(*database, table, outline, decisions));
    }
  }
  return core::ok();
}

}  // namespace

Result<void> check_hidden_data(const CustomActionOptions& action, const runtime::NamedAddress& source, bool is_new) {
  FLEXI_TRY(const auto from, Endpoint::parse(source.url));
  const auto* connector = connector_of(from);
  if (!connector) return core::ok();
  if (connector->open_database && connector->reads_changes && connector->reads_changes(from))
    return check_changes(action, from, is_new);
  const auto required = StepNames::of(action.steps, RowPlace::root).required;
  if (required.empty() || action.from.size() > 1) return core::ok();
  if (from.scheme == "file" || from.scheme == "s3")
    return check_columns_of_files(required, source, from.name, action.public_only);
  return connector->open_database ? check_columns_of_rows(required, source.url, from) : core::ok();
}

void add_start_check(pipeline::SourceSpec& spec, const CustomActionOptions& action, const runtime::NamedAddress& source,
                     bool is_new) {
  spec.open =
      [open = std::move(spec.open), action, source, is_new,
       has_passed =
           std::make_shared<std::atomic<bool>>()](const std::string& reader) -> Result<std::unique_ptr<core::Source>> {
    FLEXI_TRY(*has_passed ? core::ok() : check_hidden_data(action, source, is_new));
    *has_passed = true;
    return open(reader);
  };
  // A reload with corrected steps restarts a source that they have stopped.
  for (const auto& name : hidden_columns(action.steps)) spec.settings += " hides " + name;
}

}  // namespace flexi::apps
