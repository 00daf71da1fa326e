// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/file_tables.hpp"

#include <algorithm>
#include <map>

#include "apps/flows/endpoints.hpp"
#include "apps/flows/read_source.hpp"
#include "connectors/file/file_names.hpp"
#include "connectors/s3/file_set.hpp"
#include "formats/container_formats.hpp"
#include "formats/read_options.hpp"
#include "runtime/config/references.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"

namespace flexi::apps {

using core::Result;
using drivers::Endpoint;

namespace {

using SourceTables = std::vector<SourceTable>;

bool is_file_source(const Endpoint& from) {
  return from.scheme == "file" || from.scheme == "s3" || from.scheme.starts_with("http");
}

bool is_in_partition(const std::string& path) { return !formats::partitions_in(path).empty(); }

/// Replaces any earlier value. In an HTTP address, our options follow a #.
Result<std::string> with_reading_option(const std::string& url, const std::string& name, const std::string& value) {
  FLEXI_TRY(const auto from, Endpoint::parse(url));
  if (value.empty() || from.option(name) == value) return url;
  if (!from.scheme.starts_with("http"))
    return from.option(name).empty() ? with_option(url == "-" ? "file:-" : url, name, value)
                                     : runtime::with_parameter(url, name, value);
  FLEXI_TRY(const auto expanded, runtime::expand_address(url));
  return url + (!expanded.contains('#') ? "#" : "&") + name + "=" + runtime::percent_encode(value);
}

Result<SourceTables> tables_in_bucket(const std::string& url, const Endpoint& from) {
  SourceTables objects;
  formats::ReadOptions reading;
  FLEXI_TRY(const auto bucket, connectors::s3::Address::of(from, [&reading](auto& v) { reading.describe(v); }));
  if (reading.follow || from.path.contains("**")) return objects;
  const auto folder = from.path.substr(0, from.path.rfind('/', from.path.find('*')) + 1);
  const auto pattern = from.path.substr(folder.size());
  FLEXI_TRY(const auto names, connectors::s3::make_file_set(bucket, {.folder = folder, .pattern = pattern})->list());
  FLEXI_TRY(const auto expanded, runtime::expand_address(url));
  const auto at = expanded.rfind(pattern, expanded.find('?'));
  if (at == expanded.npos || is_in_partition(folder) || std::ranges::any_of(names, is_in_partition)) return objects;
  const auto tables = table_of_each_file(names);
  for (const auto& name : names)
    objects.push_back({std::string(expanded).replace(at, pattern.size(), runtime::percent_encode_only(name, "%?{$@")),
                       tables[objects.size()]});
  return objects;
}

/// A member's folders, and the only sheet of a member, are named only where that is needed.
std::vector<std::string> names_of_contents(const std::vector<formats::ListedTable>& listed) {
  std::map<std::string, std::size_t> of_member, of_stem;
  for (const auto& table : listed)
    if (++of_member[table.member] == 1) ++of_stem[runtime::in_lower_case(table_of_file(table.member))];
  std::vector<std::string> names;
  for (const auto& table : listed) {
    auto name = table_of_file(table.member);
    if (of_stem[runtime::in_lower_case(name)] > 1) name.insert(0, table.member.substr(0, table.member.rfind('/') + 1));
    if (name.empty() || of_member[table.member] > 1)
      name.append(name.empty() ? "" : "_").append(runtime::trimmed(table.sheet));
    std::ranges::replace_if(name, [](char c) { return c == '.' || c == '/'; }, '_');
    names.push_back(std::move(name));
  }
  return names;
}

Result<SourceTables> tables_in_one_file(const runtime::NamedAddress& file, bool public_only) {
  SourceTables parts;
  FLEXI_TRY(const auto from, Endpoint::parse(file.url));
  if (!may_hold_tables(file.url) || from.option("sheet") == "*" || !from.option("contents").empty()) return parts;
  FLEXI_TRY(const auto listed, list_contents(file, public_only));
  const bool is_only_sheet = listed.size() == 1 && listed.front().member.empty() && from.option("sheet").empty();
  if (is_only_sheet || std::ranges::any_of(listed, is_in_partition, &formats::ListedTable::member)) return parts;
  const auto names = names_of_contents(listed);
  for (const auto& table : listed) {
    FLEXI_TRY(const auto member, with_reading_option(file.url, "member", table.member));
    FLEXI_TRY(const auto sheet, with_reading_option(member, "sheet", table.sheet));
    parts.push_back({.url = sheet, .table = names[parts.size()]});
  }
  return parts;
}

/// A file that cannot be listed stays one table, which fails without stopping the others.
SourceTables tables_in_each(const SourceTables& files, bool public_only) {
  SourceTables all;
  for (const auto& file : files) {
    if (file.table.starts_with("~$") && may_hold_tables(file.url)) continue;  // Excel's lock on an open workbook
    const auto inner = tables_in_one_file({.url = file.url}, public_only);
    if (!inner || inner.value().size() <= 1) all.push_back(file);
    else
      for (const auto& part : inner.value()) all.push_back({part.url, file.table + "_" + part.table});
  }
  return all;
}

Result<SourceTables> with_distinct_names(SourceTables parts, const Endpoint& from) {
  std::map<std::string, int> uses;
  for (const auto& part : parts)
    if (++uses[runtime::in_lower_case(part.table)] > 1)
      return from.wrong("two of its files or sheets would both be the table " + part.table +
                        ": choose one with ?member= or ?sheet=, or load all into one table with --table");
  return parts;
}

}  // namespace

Result<std::string> with_table_detection(const std::string& url) {
  FLEXI_TRY(const auto from, Endpoint::parse(url));
  return is_file_source(from) && from.option("detect").empty() ? with_reading_option(url, "detect", "yes") : url;
}

std::string part_of_file(const std::string& url) {
  std::string part;
  const auto from = Endpoint::parse(url);
  if (!from || !is_file_source(from.value())) return part;
  for (const std::string name : {"member", "sheet", "items", "contents"}) {
    const auto value = from.value().option(name);
    const bool is_api_option = name == "items" && from.value().scheme.starts_with("http");
    if (!value.empty() && !is_api_option) runtime::append_parameter(part, name, value);
  }
  return part;
}

bool reads_partitions(const std::string& url) {
  if (!reads_several_files(url)) return false;
  const auto files = connectors::file::list_files(*file_path_of(url));
  return files && std::ranges::any_of(files.value(), is_in_partition, &connectors::file::ListedFile::path);
}

bool may_hold_tables(const std::string& url) {
  const auto parsed = Endpoint::parse(url);
  if (!parsed || !is_file_source(parsed.value())) return false;
  const auto& from = parsed.value();
  if (connector_of(from)->reads_pipe(from) || runtime::parse_switch(from.option("follow")).value_or(false))
    return false;
  const auto has_tables = [](const formats::ContainerFormat* format) { return format && format->has_tables; };
  return has_tables(formats::container_format("auto", from.path)) || formats::extension_of(from.path) == "xlsm" ||
         has_tables(formats::container_format(from.option("format"), {}));
}

Result<std::vector<formats::ListedTable>> list_contents(runtime::NamedAddress file, bool public_only) {
  std::vector<formats::ListedTable> listed;
  const auto add = [&listed](const core::Record& record, const core::Origin&) -> Result<void> {
    listed.push_back(formats::ListedTable::parse(record.value_bytes()));
    return core::ok();
  };
  FLEXI_TRY(file.url, with_reading_option(file.url, "contents", "yes"));
  FLEXI_TRY(read_source(file, {.visit = add, .public_only = public_only}));
  // A server may answer with an error page.
  std::erase_if(listed, [](auto& table) { return table.member.empty() && table.sheet.empty(); });
  return listed;
}

Result<SourceTables> tables_in_files(const runtime::NamedAddress& source, bool public_only) {
  FLEXI_TRY(const auto from, Endpoint::parse(source.url));
  const bool is_in_bucket = from.scheme == "s3";
  if (reads_several_files(source.url) || (is_in_bucket && from.path.contains('*'))) {
    FLEXI_TRY(const auto files, is_in_bucket ? tables_in_bucket(source.url, from) : tables_of_source(source.url));
    return with_distinct_names(tables_in_each(files, public_only), from);
  }
  if (is_in_bucket && formats::extension_of(from.path).empty()) return SourceTables();
  FLEXI_TRY(auto parts, tables_in_one_file(source, public_only));
  return with_distinct_names(std::move(parts), from);
}

}  // namespace flexi::apps
