// SPDX-License-Identifier: Apache-2.0
#pragma once

// The server's JSON. A response that lacks what was asked for is an error, never a success.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::connectors::opensearch {

/// The outcome of one operation of a bulk request.
struct ItemResult {
  int status = 0;
  std::string type{}, reason{};  ///< of its error; empty: it succeeded

  bool is_conflict() const { return type == "version_conflict_engine_exception"; }
  bool is_missing_index() const { return type == "index_not_found_exception"; }
  /// Whether the document is at fault, and not the index or the server.
  bool is_rejection() const;
  /// Of the document, after a conflict. 0: unknown.
  std::int64_t current_version() const;
};

struct Hit {
  std::string index, id, routing;
};

core::Result<std::vector<ItemResult>> parse_bulk_response(const std::string& body, std::size_t operations);
/// Of _search or _refresh.
/// @return unavailable unless all shards answered
core::Result<std::vector<Hit>> parse_hits(const std::string& body);
/// The source of each document of _mget, in which numbers keep their digits; empty if there is no such document.
core::Result<std::vector<std::string>> parse_sources(const std::string& body, std::size_t documents);
/// Of _settings. Empty: the index is an alias.
std::string parse_uuid(const std::string& body, std::string_view index);
/// Of _settings: the indexes by their creation, in Unix milliseconds.
std::multimap<std::int64_t, std::string> parse_creation_times(const std::string& body);
/// Of a failed request. The reason is empty if the body has none.
ItemResult parse_failure(const std::string& body);

}  // namespace flexi::connectors::opensearch
