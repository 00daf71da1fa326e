// SPDX-License-Identifier: Apache-2.0
#include "apps/mirror/mirror_schema.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "apps/flows/endpoints.hpp"
#include "apps/mirror/mirror_plan.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/structure/cast_wildcards.hpp"
#include "tables/structure/enum_cast.hpp"
#include "tables/structure/mirror_options.hpp"
#include "tables/structure/native_script.hpp"
#include "tables/structure/omissions.hpp"
#include "tables/structure/sequence.hpp"

namespace flexi::apps {

using core::Result;

namespace {

std::string table_name(const rows::Schema& table) { return tables::display_name(table.schema, table.table); }

Result<void> check_cast(const tables::Cast& cast, const std::vector<rows::Schema>& definitions,
                        const core::Diagnostics& diagnostics) {
  std::set<std::string> names;
  for (const auto& table : definitions)
    for (const auto& column : table.columns) {
      if (cast.rank(table, column) > 0) return core::ok();
      names.insert(table_name(table) + "." + column.name);
    }
  if (cast.names_column())
    return core::invalid_argument("--cast: the source has no column " + cast.subject +
                                  drivers::suggestion(cast.subject, names));
  if (tables::has_misplaced_wildcard(cast.subject))
    diagnostics.report(tables::misplaced_wildcard(cast.subject, cast.type));
  else
    diagnostics.report("cast-not-applied"_code, "no column of the source has the type " + cast.subject,
                       "to name a column, write TABLE.COLUMN");
  return core::ok();
}

/// In PostgreSQL, each table is also a type.
Result<void> check_enum_names(const std::vector<tables::Cast>& casts, const std::vector<rows::Schema>& definitions,
                              bool lower_case) {
  std::set<std::string> names;
  for (const auto& table : definitions)
    names.insert(lower_case ? runtime::in_lower_case(table_name(table)) : table_name(table));
  for (const auto& cast : casts) {
    const auto type = tables::EnumCast::parse(cast.type);
    if (type && names.contains(tables::display_name(type->schema, type->name)))
      return core::invalid_argument("--cast: an enum type cannot have the name of the table " + type->name +
                                    ": choose another name");
  }
  return core::ok();
}

/// A CHECK may list the labels of an enum type.
Result<void> add_statements(tables::Database& source, const std::vector<tables::Cast>& casts,
                            std::vector<rows::Schema>& definitions) {
  for (auto& table : definitions) {
    const auto is_enum = [&](auto& column) { return tables::EnumCast::is_meant(cast_type(casts, table, column)); };
    if (std::ranges::none_of(table.columns, is_enum)) continue;
    FLEXI_TRY(auto statement, source.statement_of(table));
    tables::set_object(table, {tables::kStatementKind, table.table, std::move(statement)});
  }
  return core::ok();
}

/// PostgreSQL checks the casts of a table that it does not have yet.
Result<void> check_destination_types(const std::vector<rows::Schema>& definitions, const std::string& address) {
  FLEXI_TRY(const auto destination, open_database(address));
  for (const auto& table : definitions) {
    FLEXI_TRY(destination->mirror_of(table));
  }
  return core::ok();
}

Result<void> check_lower_case(const std::vector<rows::Schema>& definitions, const drivers::Endpoint& to) {
  std::map<std::string, std::string> names;
  for (const auto& table : definitions) {
    if (table.engine == "postgresql" && to.scheme.starts_with("postgres"))
      return core::invalid_argument("--lower-case: between PostgreSQL databases, names are copied as they are");
    const auto [other, is_new] = names.emplace(runtime::in_lower_case(table_name(table)), table_name(table));
    if (!is_new)
      return core::invalid_argument("--lower-case: the tables " + other->second + " and " + table_name(table) +
                                    " would have the same name: rename or exclude one");
  }
  return core::ok();
}

/// A cast takes effect when its table is created or copied again.
Result<void> report_late_casts(const std::string& given, const std::vector<rows::Schema>& definitions,
                               const std::vector<rows::Schema>& mirrored, const core::Diagnostics& diagnostics) {
  FLEXI_TRY(const auto casts, tables::Cast::parse(given));
  for (const auto& table : definitions) {
    const auto entry = std::ranges::find(mirrored, table_name(table), table_name);
    if (entry == mirrored.end()) continue;
    FLEXI_TRY(const auto applied, tables::Cast::parse(tables::TableStyle::stored_in(*entry).cast));
    for (const auto& column : table.columns)
      if (const auto type = cast_type(casts, table, column); !type.empty() && type != cast_type(applied, table, column))
        diagnostics.report("cast-not-applied"_code, table_name(table) + " was created without the cast to " + type,
                           "add --snapshot " + table_name(table));
  }
  return core::ok();
}

/// The destination's client splits a body that it does not recognise at its semicolons, and would run the statements
/// of a trigger or routine on the mirrored rows.
std::string protect_body(const std::string& sql) {
  if (sql.find(';') >= sql.find_last_not_of("; \n")) return sql;
  auto comment = tables::as_sql_comment("Translate this, and remove the comment marks:");
  std::istringstream lines(sql);
  for (std::string line; std::getline(lines, line);) comment += "\n" + tables::as_sql_comment(line);
  return comment;
}

Result<tables::NativeScript> read_script(tables::Database& source, bool is_same_engine) {
  auto* native = dynamic_cast<tables::NativeScriptSource*>(&source);
  if (native && is_same_engine) return native->native_script();
  FLEXI_TRY(auto objects, source.uncopied_objects());
  if (!is_same_engine)
    for (auto& object : objects) object.definition = protect_body(object.definition);
  return tables::NativeScript{.objects = std::move(objects)};
}

Result<void> remove_present_objects(tables::Omissions& omissions, tables::Database& destination) {
  if (omissions.empty()) return core::ok();
  FLEXI_TRY(const auto objects, destination.uncopied_objects());
  std::set<std::pair<std::string, std::string>> present;
  for (const auto& object : objects) present.emplace(object.kind, object.name);
  std::erase_if(omissions, [&present](auto& object) {
    return present.contains({object.kind, object.name}) ||
           (object.kind == tables::kSequencesKind &&
            present.contains({object.kind, runtime::in_lower_case(object.name)}));
  });
  return core::ok();
}

tables::Omissions find_omissions(const OmissionsReport::Catalogs& catalogs,
                                 std::span<const core::TableProgress> copied) {
  auto omissions = catalogs.lacking;
  const auto& mirrored = catalogs.mirrored;
  for (const auto& table : copied) {
    const auto entry = std::ranges::find(mirrored, table.name, table_name);
    const auto style = entry == mirrored.end() ? tables::TableStyle() : tables::TableStyle::stored_in(*entry);
    if (style.is_whole)
      for (auto& omission : tables::stored_omissions(*entry)) omissions.push_back(std::move(omission));
    else if (!style.is_adopted)
      omissions.push_back({"any defaults, constraints and further indexes of the tables", table.name, ""});
  }
  return omissions;
}

bool is_full_text_index(const rows::NativeObject& omission) {
  const auto sql = runtime::in_lower_case(omission.definition);
  return sql.contains("fulltext key") || sql.contains("using fts");
}

Result<std::string> save_script(const std::string& script, const std::string& folder) {
  constexpr std::size_t kDigestDigits = 8;
  const auto path = std::filesystem::path(folder) /
                    ("not-copied-" + std::to_string(runtime::murmur64(script)).substr(0, kDigestDigits) + ".sql");
  std::error_code failed;
  if (exists(path, failed)) return path.string();
  const auto partial = path.string() + ".partial";
  const bool is_written = (std::ofstream(partial) << script << std::flush).good();
  if (is_written) std::filesystem::rename(partial, path, failed);
  if (!is_written || failed) return core::unavailable("cannot write " + path.string());
  return path.string();
}

/// None: there is nothing to report for such a mirror.
using FoundCatalogs = Result<std::optional<OmissionsReport::Catalogs>>;

/// @return none: there is nothing to report
FoundCatalogs read_source_catalog(const MirrorAddresses& addresses) {
  FLEXI_TRY(const auto from, drivers::Endpoint::parse(addresses.source));
  FLEXI_TRY(const auto to, drivers::Endpoint::parse(addresses.destination));
  const bool creates = connector_of(to)->open_database && runtime::parse_switch(to.option("create")).value_or(false);
  if (!creates || from.scheme.starts_with("mongodb")) return std::nullopt;  // that source names its own
  FLEXI_TRY(const auto source, open_database(addresses.source));

  OmissionsReport::Catalogs catalogs;
  if (!to.option("cast").empty()) {
    FLEXI_TRY(catalogs.definitions, source->tables());
  }
  FLEXI_TRY(auto script, read_script(*source, connector_of(from) == connector_of(to)));
  catalogs.lacking = std::move(script.objects);
  catalogs.prologue = std::move(script.prologue);
  catalogs.epilogue = std::move(script.epilogue);
  return std::optional(std::move(catalogs));
}

FoundCatalogs add_destination_catalog(FoundCatalogs of_source, const MirrorAddresses& addresses) {
  FLEXI_TRY(auto catalogs, std::move(of_source));
  if (!catalogs) return catalogs;
  FLEXI_TRY(const auto destination, open_database(addresses.destination));
  FLEXI_TRY(catalogs->mirrored, destination->mirrored_tables());
  FLEXI_TRY(remove_present_objects(catalogs->lacking, *destination));
  return catalogs;
}

}  // namespace

Result<void> check_schema_options(const MirrorAddresses& addresses, const core::Diagnostics& diagnostics) {
  FLEXI_TRY(const auto to, drivers::Endpoint::parse(addresses.destination));
  FLEXI_TRY(const auto casts, tables::Cast::parse(to.option("cast")));
  const bool lower_case = runtime::parse_switch(to.option("lower_case")).value_or(false);
  if (casts.empty() && !lower_case) return core::ok();
  FLEXI_TRY(const auto source, open_database(addresses.source));
  FLEXI_TRY(auto definitions, source->tables());
  for (const auto& cast : casts) {
    FLEXI_TRY(check_cast(cast, definitions, diagnostics));
  }
  std::erase_if(definitions,
                [&addresses](auto& table) { return !addresses.selection.contains(table.schema, table.table); });
  if (lower_case) {
    FLEXI_TRY(check_lower_case(definitions, to));
  }
  if (casts.empty() || !to.scheme.starts_with("postgres")) return core::ok();
  FLEXI_TRY(check_enum_names(casts, definitions, lower_case));
  FLEXI_TRY(add_statements(*source, casts, definitions));
  return check_destination_types(definitions, addresses.destination);
}

void OmissionsReport::prefetch_source() {
  if (!of_source_.valid() && is_database_server(addresses_.source) && is_database_server(addresses_.destination))
    of_source_ = std::async(std::launch::async, [this] { return read_source_catalog(addresses_); });
}

void OmissionsReport::prefetch() {
  prefetch_source();
  if (!of_source_.valid()) return;
  prefetched_ = std::async(std::launch::async, [this, of_source = std::move(of_source_)]() mutable {
    return add_destination_catalog(of_source.get(), addresses_);
  });
}

Result<std::optional<OmissionsReport::Catalogs>> OmissionsReport::take_catalogs() {
  if (prefetched_.valid()) {
    // It fails if the mirror still had all the connections that the server allows.
    if (auto catalogs = prefetched_.get()) return catalogs;
  }
  return add_destination_catalog(read_source_catalog(addresses_), addresses_);
}

Result<void> OmissionsReport::name_omissions(std::span<const core::TableProgress> copied) {
  FLEXI_TRY(const auto catalogs, take_catalogs());
  if (!catalogs) return core::ok();
  FLEXI_TRY(const auto to, drivers::Endpoint::parse(addresses_.destination));
  FLEXI_TRY(report_late_casts(to.option("cast"), catalogs->definitions, catalogs->mirrored, diagnostics_));
  if (!names_objects_) return core::ok();
  const auto omissions = find_omissions(*catalogs, copied);
  for (const auto& line : tables::summarize(omissions)) diagnostics_.report("not-copied"_code, line);
  if (to.scheme.starts_with("postgres") && std::ranges::any_of(omissions, is_full_text_index))
    diagnostics_
        .report("not-copied"_code, "for full-text search, an application may need other columns in PostgreSQL",
                "if so, let its migrations create the tables, --exclude its search table, and rebuild its index");
  const auto script = tables::omissions_script(omissions, catalogs->prologue, catalogs->epilogue);
  if (script.empty()) return core::ok();
  FLEXI_TRY(const auto path, save_script(script, folder_));
  diagnostics_.report("not-copied"_code, advice_ + ", edit and run " + path);
  return core::ok();
}

void OmissionsReport::report(std::span<const core::TableProgress> copied) {
  if (const auto named = name_omissions(copied); !named)
    diagnostics_.report("not-copied"_code, "cannot list what the mirror lacks: " + named.error().message,
                        "run it again");
}

}  // namespace flexi::apps
