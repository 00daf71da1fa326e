// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/source_parts.hpp"

#include <algorithm>
#include <filesystem>

#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/addresses/file_tables.hpp"
#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/sync/document_source.hpp"
#include "expressions/mask_key.hpp"
#include "formats/file_format.hpp"
#include "runtime/config/references.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/hex.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"
#include "tables/catalog.hpp"

namespace flexi::apps {

using core::Result;
using drivers::Endpoint;
using services::broker::CustomActionOptions;
using InputKind = engine::SyncInput::Kind;

namespace {

Result<std::unique_ptr<core::Source>> open_part(const runtime::NamedAddress& entry, bool public_only) {
  FLEXI_TRY(auto opened, open_source(entry, public_only));
  return std::move(opened.source);
}

/// A file is also known by its path as it is written, because a job may run in a new folder each night.
tables::SyncOrigin origin_at(const Endpoint& from, const std::string& address, const std::string& table) {
  tables::SyncOrigin origin{.name = from.name, .digests = {digest_of_text(address + "\n" + table)}};
  if (connector_of(from)->addressing.path_is_file)
    origin.digests.push_back(digest_of_text(std::filesystem::path(from.path).lexically_normal().string() + "\n" +
                                            table));
  return origin;
}

/// @param name empty: it is a query
Result<SourcePart> sql_part(const std::string& url, const std::string& name) {
  FLEXI_TRY(const auto from, Endpoint::parse(url));
  const auto schema = !name.contains('.') && from.option("schema") != "public" ? from.option("schema") : "";
  SourcePart part{.url = url,
                  .input = {.name = name,
                            .origin = origin_at(from, database_of(from), tables::display_name(schema, name))}};
  const bool is_file = connector_of(from)->addressing.path_is_file;
  part.is_on_server = !is_file;
  if (is_file && !name.empty()) part.input.origin.name += " (" + name + ")";
  FLEXI_TRY(const auto read_once, is_file ? url : with_option(url, "cursor", "none"));
  part.open = [read_once] { return open_part({.url = read_once}, false); };
  return part;
}

Result<SourcePart> catalog_part(const std::string& database_url, const rows::Schema& table) {
  const auto qualified = (table.schema.empty() ? "" : table.schema + ".") + table.table;
  FLEXI_TRY(const auto url, lacks_table(database_url) ? with_table(database_url, qualified) : database_url);
  FLEXI_TRY(auto part, sql_part(url, tables::display_name(table.schema, table.table)));
  if (table.document.empty()) {
    part.schema = table;
    return part;
  }
  part.open = [url, table]() -> Result<std::unique_ptr<core::Source>> {
    FLEXI_TRY(const auto from, Endpoint::parse(url));
    FLEXI_TRY(auto database, connector_of(from)->open_database(from));
    return make_document_source(std::move(database), table);
  };
  return part;
}

tables::Selection selection_of(const services::broker::JobOptions& job) {
  return {job.include.empty() ? "*" : tables::comma_separated(job.include), tables::comma_separated(job.exclude)};
}

/// A misspelt exclusion would let a table through that must stay where it is.
Result<std::vector<rows::Schema>> select_tables(const tables::Catalog& catalog, const tables::Selection& selection) {
  auto excluded = selection.excluded();
  std::erase_if(excluded, tables::Selection::is_pattern);
  if (const auto found = catalog.require(excluded); !found)
    return core::invalid_argument(found.error().message + ". If that table was dropped, remove it from --exclude");
  if (const auto found = catalog.require(selection.included()); !found)
    return core::invalid_argument(found.error().message);
  return catalog.select(selection);
}

/// A source tells a mistake from an outage, and suggests names.
core::Error explain_failed_listing(const std::string& url, const core::Error& error) {
  const auto source = open_source(lacks_table(url) ? runtime::with_parameter(url, "query", "SELECT 1") : url);
  if (!source) return error;
  const auto probed = source.value().source->probe();
  return probed ? error : probed.error();
}

Result<SourceParts> database_parts(const std::string& url, const Endpoint& from, const tables::Selection& selection) {
  for (const auto* option : {"changes", "cursor", "begin", "payload"})
    if (!from.option(option).empty() && from.option(option) != "none")
      return from.wrong(std::string("sync takes no option ") + option + ": use --include or --cursor");
  SourceParts source;
  if (!from.option("query").empty()) {
    FLEXI_TRY(source.parts.emplace_back(), sql_part(url, ""));
    return source;
  }
  auto database = connector_of(from)->open_database(from);
  if (!database) return explain_failed_listing(url, database.error());
  const auto catalog = tables::Catalog::read(*database.value(), selection);
  if (!catalog) return explain_failed_listing(url, catalog.error());
  source.catalog = catalog.value().tables();
  if (lacks_table(url)) source.selection = selection;
  FLEXI_TRY(const auto chosen, source.selection ? select_tables(catalog.value(), selection) : source.catalog);
  FLEXI_TRY(const auto conditions, database.value()->assign_inherited_rows(chosen));
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    FLEXI_TRY(source.parts.emplace_back(), catalog_part(url, chosen[i]));
    source.parts.back().input.condition = conditions[i];
  }
  if (from.scheme != "adbc") source.database = std::move(database).value();
  return source;
}

/// In an HTTP address, our options follow a #.
Result<std::string> with_default_option(const std::string& url, const Endpoint& from, const std::string& name,
                                        const std::string& value) {
  if (!from.option(name).empty()) return url;
  if (!from.scheme.starts_with("http")) return with_option(url == "-" ? "file:-" : url, name, value);
  FLEXI_TRY(const auto expanded, runtime::expand_address(url));
  return url + (!expanded.contains('#') ? "#" : "&") + name + "=" + value;
}

/// That of a file or folder. A pattern takes its folder's.
std::string table_of_path(const std::string& path) {
  std::string_view named = path;
  if (const auto wildcard = named.find('*'); wildcard != named.npos)
    named = named.substr(0, named.rfind('/', wildcard) + 1);
  return table_of_file(std::string(named.substr(0, named.find_last_not_of('/') + 1)));
}

Result<SourcePart> records_part(runtime::NamedAddress entry, bool public_only) {
  FLEXI_TRY(const auto from, Endpoint::parse(entry.url));
  SourcePart part{.url = entry.url,
                  .input = {.name = table_of_path(from.path),
                            .kind = from.scheme.starts_with("http") ? InputKind::api : InputKind::files,
                            .origin = origin_at(from, canonical_address(entry.url), part_of_file(entry.url)),
                            .local_path = file_path_of(entry.url).value_or("")}};
  if (connector_of(from)->reads_pipe(from)) part.input.kind = InputKind::pipe;
  // The end of a path may be a secret.
  if (part.input.kind == InputKind::pipe || from.name != from.plain_name) part.input.name.clear();
  part.input.guesses_items =
      from.option("items").empty() && runtime::parse_switch(from.option("detect")).value_or(false);
  FLEXI_TRY(entry.url, with_default_option(entry.url, from, "empty", "null"));
  part.open = std::bind_front(open_part, entry, public_only);
  return part;
}

/// None: they are one table. `--table` may choose a sheet.
Result<std::vector<SourceTable>> tables_to_sync(const runtime::NamedAddress& entry, const CustomActionOptions& action,
                                                bool divides_files) {
  if (divides_files && !reads_partitions(entry.url)) return tables_in_files(entry, action.public_only);
  FLEXI_TRY(const auto from, Endpoint::parse(entry.url));
  const bool is_workbook = formats::extension_of(from.path).starts_with("xls") && !reads_several_files(entry.url) &&
                           !from.path.contains('*');
  if (!is_workbook || action.job.table.empty()) return std::vector<SourceTable>();
  FLEXI_TRY(auto sheets, tables_in_files(entry, action.public_only));
  const auto wanted = runtime::in_lower_case(action.job.table);
  std::erase_if(sheets, [&wanted](auto& sheet) { return runtime::in_lower_case(sheet.table) != wanted; });
  return sheets;
}

/// A sheet or member that the address does not name is the same source whatever else its file holds, and in whichever
/// folder of an archive it is.
Result<void> identify_content(SourcePart& part, runtime::NamedAddress entry, bool public_only) {
  FLEXI_TRY(const auto file, Endpoint::parse(part.url));
  const auto chosen = part_of_file(entry.url);
  const auto whole = origin_at(file, canonical_address(part.url), chosen);
  formats::ListedTable content{.member = file.option("member"), .sheet = file.option("sheet")};
  auto& origin = part.input.origin;
  if (content.member.contains('/')) origin.digests = whole.digests;
  else if (origin.digests != whole.digests) std::ranges::copy(whole.digests, std::back_inserter(origin.digests));
  if (content.member.empty() && content.sheet.empty()) {
    entry.url = part.url;
    const auto listed = list_contents(entry, public_only);
    if (!listed || listed.value().size() != 1) return core::ok();  // reading it reports any damage
    content = listed.value().front();
  }
  origin.part = digest_of_text(whole.digests.back() + "\n" + content.member + "\n" + content.sheet);
  return core::ok();
}

/// The name of a new table depends on the other sheets and members, which come and go.
Result<void> keep_table_names(SourceParts& source, const ListStates& list_states) {
  const auto is_content = [](const SourcePart& part) {
    return !part.input.origin.part.empty() && !part.input.name.empty();
  };
  const auto any = std::ranges::find_if(source.parts, is_content);
  if (!list_states || any == source.parts.end()) return core::ok();
  FLEXI_TRY(const auto states, list_states(*any));
  for (auto& part : source.parts) {
    const auto last = std::ranges::find(states, part.input.origin.part, [](auto& state) { return state.origin.part; });
    if (!is_content(part) || last == states.end() || last->origin.table == part.input.name) continue;
    part.input.name = last->origin.table;
    source.selection.emplace("*", "");
  }
  return core::ok();
}

/// Such a step needs the whole response of an API.
bool splits_response(const CustomActionOptions& action, const Endpoint& from) {
  if (!from.scheme.starts_with("http") || may_hold_tables(action.from.front().url)) return false;
  return !formats::is_table(formats::format_of_path(from.path)) && !action.steps.empty() &&
         action.steps.front().starts_with("split $");
}

std::string advice_for_stream(const CustomActionOptions& action) {
  const auto to = Endpoint::parse(action.to.empty() ? "" : action.to.front().url);
  if (!to || to.value().scheme != "adbc") return "use copy";
  return "ADBC takes no stream, so copy it into a file or a table first, and sync that";
}

/// A followed source would take a missing file for an empty one, and hold back a last line that has no line end.
Result<std::string> without_following(const std::string& url, const Endpoint& from) {
  const bool is_followed = runtime::parse_switch(from.option("follow")).value_or(false);
  if (!is_followed || (from.scheme != "file" && from.scheme != "s3")) return url;
  return with_replaced_option(url, "follow", "no");
}

Result<SourceParts> records_parts(const CustomActionOptions& action, const Endpoint& from, bool divides_files) {
  auto entry = action.from.front();
  FLEXI_TRY(entry.url, without_following(entry.url, from));
  FLEXI_TRY(entry.url, splits_response(action, from) ? with_default_option(entry.url, from, "detect", "no")
                                                     : with_table_detection(entry.url));
  FLEXI_TRY(open_source(entry, action.public_only));
  if (from.scheme != "file" && from.scheme != "s3" && !from.scheme.starts_with("http"))
    return from.wrong("has no end, so it cannot be synced: " + advice_for_stream(action));
  FLEXI_TRY(auto files, tables_to_sync(entry, action, divides_files));
  SourceParts source;
  if (files.empty()) files = {{.url = entry.url, .table = ""}};
  else if (divides_files) source.selection.emplace("*", "");
  for (const auto& file : files) {
    entry.url = file.url;
    FLEXI_TRY(source.parts.emplace_back(), records_part(entry, action.public_only));
    if (!file.table.empty()) source.parts.back().input.name = file.table;
    if (!divides_files || !may_hold_tables(file.url)) continue;
    FLEXI_TRY(identify_content(source.parts.back(), action.from.front(), action.public_only));
  }
  return source;
}

Result<void> select_files(SourceParts& source, const tables::Selection& selection) {
  source.selection = selection;
  std::vector<rows::Schema> files;
  for (const auto& part : source.parts) files.push_back({.table = part.input.name});
  FLEXI_TRY(select_tables(tables::Catalog(std::move(files)), selection));
  std::erase_if(source.parts, [&selection](auto& part) { return !selection.contains("", part.input.name); });
  std::ranges::sort(source.parts, {}, [](const SourcePart& part) { return part.input.name; });
  return core::ok();
}

}  // namespace

std::string digest_of_text(const std::string& text) {
  constexpr std::size_t kDigits = 32;
  return runtime::to_hex(expressions::hmac_sha256(text, "flexiconnect sync").value()).substr(0, kDigits);
}

std::string database_of(const Endpoint& endpoint) {
  if (endpoint.scheme == "adbc") return "adbc:?" + connector_of(endpoint)->addressing.nested_selector(endpoint);
  if (connector_of(endpoint)->addressing.path_is_file)
    return canonical_address(endpoint.scheme + ":" + runtime::percent_encode_only(endpoint.path, "%?{$"));
  auto hosts = tables::comma_separated(endpoint.hosts);
  std::erase(hosts, ' ');
  return canonical_address(endpoint.scheme + "://" + hosts + "/" +
                           runtime::percent_encode(endpoint.path.substr(0, endpoint.path.find('/'))));
}

Result<SourceParts> list_source_parts(const CustomActionOptions& action, bool divides_files,
                                      const ListStates& list_states) {
  const auto& url = action.from.front().url;
  FLEXI_TRY(const auto from, Endpoint::parse(url));
  const auto selection = selection_of(action.job);
  FLEXI_TRY(auto source,
            is_database(url) ? database_parts(url, from, selection) : records_parts(action, from, divides_files));
  FLEXI_TRY(keep_table_names(source, list_states));
  if (!source.selection && !(action.job.include.empty() && action.job.exclude.empty()))
    return core::invalid_argument("--include and --exclude need a source with several tables");
  FLEXI_TRY(source.selection && !is_database(url) ? select_files(source, selection) : core::ok());
  for (auto& part : source.parts) {
    part.input.origin.table = part.input.name;
    if (source.selection) part.input.origin.job = origin_at(from, canonical_address(url), "").digests.back();
  }
  return source;
}

}  // namespace flexi::apps
