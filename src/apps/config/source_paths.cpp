// SPDX-License-Identifier: Apache-2.0
#include "apps/config/source_paths.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include "apps/flows/addresses/plain_paths.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::apps {

namespace {

/// A list in a variable is split at every comma, so an entry may be the rest of the one before it: a host, or part of a
/// name or an option.
bool continues_address(const std::string& previous, const std::string& text) {
  const auto path = runtime::without_query(text);
  constexpr std::string_view kPathStarts[] = {"/", "./", "../", "~/"};
  if (std::ranges::any_of(kPathStarts, [&path](auto start) { return path.starts_with(start); })) return false;
  const bool has_options = previous.find('?') != previous.npos;
  if (!has_options) {
    if (previous.find(':') == previous.npos) return false;
    if (const auto parts = runtime::split_url(previous); parts.has_authority && parts.path.empty()) return true;
    if (previous.starts_with("file:") && previous.find('.') == previous.npos) return true;
  }
  // As in changes=orders,audit.log.
  if (path.ends_with(".log")) return has_options && previous.find("://") != previous.npos;
  constexpr std::string_view kPathEnds[] = {"/",   ".csv", ".tsv",  ".txt",     ".json", ".jsonl",  ".ndjson",
                                            ".gz", ".zst", ".avro", ".parquet", ".db",   ".sqlite", ".duckdb"};
  return std::ranges::none_of(kPathEnds, [&path](auto end) { return path.ends_with(end); });
}

}  // namespace

void resolve_source_paths(std::vector<runtime::NamedAddress>& sources) {
  std::string previous;
  for (auto& entry : sources) {
    if (!previous.empty() && entry.is_plain() && entry.url.find("://") == std::string::npos &&
        continues_address(previous, entry.url)) {
      previous += "," + entry.url;
      continue;
    }
    previous = entry.is_plain() ? entry.url : "";
    if (!entry.url.empty() && !entry.url.starts_with("${")) entry.url = address_of_argument(entry.url);
  }
}

}  // namespace flexi::apps
