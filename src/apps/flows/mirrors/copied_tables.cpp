// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/copied_tables.hpp"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/job_settings.hpp"
#include "apps/flows/mirrors/mask_rules.hpp"
#include "apps/flows/read_source.hpp"
#include "connectors/file/snapshot_rows.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json_members.hpp"
#include "runtime/text/text_file.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"
#include "tables/database.hpp"
#include "tables/described_rows.hpp"
#include "tables/selection.hpp"
#include "tables/structure/mirror_options.hpp"
#include "tables/structure/structure.hpp"

namespace flexi::apps {

using core::Result;

namespace {

/// Collects the names of JSON objects' members, in the order in which they first occur.
class FieldCollector {
 public:
  void add(std::string_view object) {
    if (!parser_.parse(object)) return;
    for (const auto& member : parser_.members())
      if (names_.emplace(member.name).second) columns.push_back({.name = std::string(member.name)});
  }

  std::vector<rows::Column> columns;

 private:
  runtime::JsonMembers parser_;
  std::set<std::string> names_;
};

Result<std::vector<rows::Column>> sample_fields(tables::Database& database, const rows::Schema& collection) {
  constexpr int kSampledDocuments = 100;
  FieldCollector fields;
  int count = 0;
  const auto add_document = [&](std::string_view document) {
    fields.add(document);
    return ++count < kSampledDocuments;
  };
  FLEXI_TRY(database.read(collection, {}, add_document));
  return std::move(fields.columns);
}

/// With the schema and the name apart again.
rows::Schema named_as_in_events(rows::Schema table) {
  if (!table.schema.empty() && table.schema != "public") table.table.erase(0, table.schema.size() + 1);
  return table;
}

/// Columns that have nothing in common with the source's were not understood, as in a file without a header.
rows::Schema copy_with_columns(const rows::Schema& table, std::vector<rows::Column> columns) {
  const auto is_shared = [&table](const rows::Column& column) { return table.find(column.name) != nullptr; };
  if (!table.document.empty() || std::ranges::none_of(columns, is_shared)) columns.clear();
  return {.table = table.table, .columns = std::move(columns)};
}

std::vector<rows::Column> registered_columns(const rows::Schema& entry, const rows::Schema& table) {
  constexpr std::int64_t kDropped = -1;
  const bool is_lower = tables::TableStyle::stored_in(entry).lower_case;
  std::vector<rows::Column> columns;
  for (const auto& column : entry.columns) {
    if (column.number == kDropped) continue;
    const auto* original = is_lower ? tables::find_in_any_case(table, column.name) : nullptr;
    columns.push_back({.name = original ? original->name : column.name, .generated = column.generated});
  }
  return columns;
}

Result<TablesByName> read_registry(tables::Database& database, const TablesByName& selected,
                                   const TableTest& needs_proof) {
  TablesByName copied;
  FLEXI_TRY(const auto entries, database.mirrored_tables());
  for (const auto& entry : entries) {
    const auto found = selected.find(tables::display_name(entry.schema, entry.table));
    if (found == selected.end()) continue;
    const auto& table = found->second;
    if (needs_proof(table)) {
      FLEXI_TRY(const auto mirror, database.mirror_of(entry));
      if (!mirror) continue;
    }
    const auto columns = registered_columns(entry, table);
    copied[table.table] = {.table = table.table, .columns = table.document.empty() ? columns : decltype(columns)()};
  }
  return copied;
}

Result<TablesByName> read_collections(tables::Database& database, const TablesByName& selected) {
  TablesByName copied;
  for (const auto& [name, table] : selected) {
    FLEXI_TRY(const auto collection, database.mirror_of(named_as_in_events(table)));
    if (!collection) continue;
    FLEXI_TRY(auto fields, sample_fields(database, *collection));
    if (!table.find("_id")) std::erase_if(fields, [](const rows::Column& field) { return field.name == "_id"; });
    copied[name] = copy_with_columns(table, std::move(fields));
  }
  return copied;
}

/// Their owner may have changed them since, so their columns tell nothing.
Result<TablesByName> read_foreign_tables(tables::Database& database, const TablesByName& selected,
                                         const TableTest& needs_proof) {
  TablesByName copied;
  bool has_run = false;
  for (const auto& [name, table] : selected) {
    const auto mirror = database.mirror_of(named_as_in_events(table));
    if (!mirror && core::is_transient(mirror.error().kind)) return mirror.error();
    if (!mirror || !mirror.value()) continue;
    bool has_rows = false;
    const auto note_row = [&has_rows](std::string_view) {
      has_rows = true;
      return false;
    };
    const bool is_probed = !has_run || needs_proof(table);
    const auto read = is_probed ? database.read(*mirror.value(), {}, note_row) : core::ok();
    if (!read && core::is_transient(read.error().kind)) return read.error();  // a writer needs no SELECT
    has_run |= has_rows;
    if (has_rows || !needs_proof(table)) copied[name] = {.table = name};
  }
  return has_run ? copied : TablesByName();
}

/// Empty if it cannot be read, or names no columns.
std::vector<rows::Column> columns_of_file(const std::filesystem::path& file, const drivers::Endpoint& to) {
  auto url = "file:" + runtime::percent_encode_only(file.string(), "%?{");
  std::string options;
  runtime::append_parameter(options, "format", file.extension().string().substr(1));
  if (!to.option("delimiter").empty()) runtime::append_parameter(options, "delimiter", to.option("delimiter"));
  url += options;
  const auto opened = open_source(url);
  auto* described = opened ? dynamic_cast<tables::DescribedRows*>(opened.value().source.get()) : nullptr;
  const auto header = described ? described->describe_rows() : rows::Schema();
  if (header && !header.value().columns.empty()) return outline_of(header.value()).columns;

  FieldCollector fields;
  const auto add_row = [&fields](const core::Record& row, const core::Origin& origin) -> Result<void> {
    const auto schema = rows::Schema::parse(origin.schema);
    if (schema && !schema.value().columns.empty()) fields.columns = outline_of(schema.value()).columns;
    else fields.add(row.value_bytes());
    return core::ok();
  };
  (void)read_source({.url = url}, {.visit = add_row, .limit = 1});
  return std::move(fields.columns);
}

TablesByName read_table_folders(const drivers::Endpoint& to, const TablesByName& selected) {
  namespace fs = std::filesystem;
  TablesByName copied;
  for (const auto& [name, table] : selected) {
    const auto source = named_as_in_events(table);
    const auto path = runtime::expand_home(to.path) + connectors::file::table_folder_name(source.schema, source.table);
    std::error_code failed;
    for (fs::directory_iterator file(path, failed); !failed && file != fs::directory_iterator(); file.increment(failed))
      if (file->path().filename().string().starts_with("snapshot."))
        copied[name] = copy_with_columns(table, columns_of_file(file->path(), to));
  }
  return copied;
}

}  // namespace

rows::Schema outline_of(const rows::Schema& definition, const tables::Ancestors& ancestors) {
  rows::Schema table{.schema = definition.schema,
                     .table = tables::display_name(definition.schema, definition.table),
                     .document = definition.document};
  if (!definition.document.empty()) return table;
  for (const auto& column : definition.columns)
    table.columns.push_back({.name = column.name, .type = column.type, .generated = column.generated});
  if (const auto own = ancestors.find(table.table); own != ancestors.end())
    for (const auto& name : own->second)
      table.objects.push_back({.kind = kAncestorKind, .name = name, .definition = {}});
  return table;
}

bool has_parent(const rows::Schema& definition) {
  return std::ranges::contains(definition.objects, "parent", &rows::NativeObject::kind);
}

Result<TablesByName> read_selected_tables(const std::string& source_url, const std::string& only) {
  FLEXI_TRY(const auto from, drivers::Endpoint::parse(source_url));
  FLEXI_TRY(const auto database, connector_of(from)->open_database(from));
  FLEXI_TRY(const auto definitions, database->tables());
  const auto included = from.option("changes");
  const tables::Selection selection(included.empty() ? "*" : included, from.option("exclude"));
  FLEXI_TRY(const auto ancestors, tables::read_ancestors(*database));
  TablesByName selected;
  for (const auto& definition : definitions) {
    auto table = outline_of(definition, ancestors);
    if (!selection.contains(definition.schema, definition.table) || (!only.empty() && table.table != only)) continue;
    if (!definition.document.empty()) {
      FLEXI_TRY(table.columns, sample_fields(*database, definition));
    }
    selected[table.table] = table;
  }
  return selected;
}

Result<TablesByName> read_copied_tables(const std::string& destination_url, const TablesByName& selected,
                                        const TableTest& needs_proof) {
  if (!applies_changes({.url = destination_url})) return TablesByName();
  FLEXI_TRY(const auto to, drivers::Endpoint::parse(destination_url));
  if (is_table_folders(destination_url)) return read_table_folders(to, selected);
  const auto* connector = connector_of(to);
  if (!connector || !connector->open_database) return TablesByName();
  const auto opened = connector->open_database(to);
  if (!opened && opened.error().kind == core::ErrorKind::not_found) return TablesByName();
  if (!opened) return opened.error();
  auto& database = *opened.value();
  if (database.names_table()) return TablesByName();
  if (!runtime::parse_switch(to.option("create")).value_or(false))
    return read_foreign_tables(database, selected, needs_proof);
  if (to.scheme.starts_with("mongodb")) return read_collections(database, selected);
  FLEXI_TRY(auto registered, read_registry(database, selected, needs_proof));
  // A changed command takes over the tables after their entries were deleted.
  if (registered.empty() && to.option("own") == "yes") return read_foreign_tables(database, selected, needs_proof);
  return registered;
}

}  // namespace flexi::apps
