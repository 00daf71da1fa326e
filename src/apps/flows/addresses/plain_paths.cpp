// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/plain_paths.hpp"

#include <algorithm>
#include <string_view>

#include "apps/flows/endpoints.hpp"
#include "connectors/file/open_file.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::apps {

using connectors::Connector;
using drivers::Endpoint;

namespace {

/// The first "?name=". Any other question mark is part of a pattern or a value.
std::size_t find_option(std::string_view text) {
  for (auto at = text.find('?'); at != text.npos; at = text.find('?', at + 1)) {
    const auto end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", at + 1);
    if (end != text.npos && end > at + 1 && text[end] == '=') return at;
  }
  return text.npos;
}

/// "orders.csv?delimiter=;" → "file:orders.csv?format=auto&delimiter=;"
std::string plain_address_of(const std::string& text) {
  if (!is_plain_path(text)) return text;
  const auto question = connectors::file::status_of(text) ? text.npos : find_option(text);
  auto path = text.substr(0, question);
  while (path.starts_with("//")) path.erase(0, 1);
  auto options = question == text.npos ? "" : text.substr(question);
  // Messages say "add ?null=n/a"
  for (auto at = find_option(options); at != options.npos; at = find_option(options)) options[at] = '&';
  const bool has_format = options.contains("&format=");
  const auto* database = has_format ? nullptr : connector_claiming(path);
  if (!has_format && !database) options.insert(0, "&format=auto");
  auto address =
      std::string(database ? database->schemes.front() : "file") + ":" + runtime::percent_encode_only(path, "%?");
  return options.empty() ? address : address + "?" + options.substr(1);
}

}  // namespace

bool is_plain_path(const std::string& text) {
  if (text == "-" || text.contains("://")) return false;
  const auto endpoint = Endpoint::parse(text);
  return !endpoint || (!connector_of(endpoint.value()) && connectors::file::status_of(text));
}

const Connector* connector_claiming(const std::string& path) {
  for (const auto* connector : all_connectors())
    if (connector->claims_path && connector->claims_path(path)) return connector;
  return nullptr;
}

std::string address_of_argument(const std::string& text) {
  if (text.contains("{{") && connectors::file::status_of(text)) {  // the braces are part of its name
    auto address = plain_address_of(text);
    for (auto at = address.find("{{"); at != address.npos; at = address.find("{{")) address.replace(at, 2, "%7B%7B");
    return address;
  }
  const runtime::MaskedTemplate masked(text);
  return masked.unmask(plain_address_of(masked.text));
}

bool continues_address(const std::string& previous, const std::string& text) {
  const auto path = runtime::without_query(text);
  constexpr std::string_view kPathStarts[] = {"/", "./", "../", "~/"};
  if (std::ranges::any_of(kPathStarts, [&path](auto start) { return path.starts_with(start); })) return false;
  const bool has_options = previous.contains('?');
  if (!has_options) {
    if (!previous.contains(':')) return false;
    if (const auto parts = runtime::split_url(previous); parts.has_authority && parts.path.empty()) return true;
    if (previous.starts_with("file:") && !previous.contains('.')) return true;
  }
  // As in changes=orders,audit.log.
  if (path.ends_with(".log")) return has_options && previous.contains("://");
  constexpr std::string_view kPathEnds[] = {"/",    ".csv",  ".tsv",     ".txt", ".json",   ".jsonl",  ".ndjson", ".gz",
                                            ".zst", ".avro", ".parquet", ".db",  ".sqlite", ".duckdb", ".xlsx"};
  return std::ranges::none_of(kPathEnds, [&path](auto end) { return path.ends_with(end); });
}

}  // namespace flexi::apps
