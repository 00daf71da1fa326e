// SPDX-License-Identifier: Apache-2.0
#pragma once

// The subset of XML in S3's responses: the elements that we read have no attributes, and none contains another of its
// name.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace flexi::connectors::s3 {

struct ListedObject {
  std::string key{};
  std::string etag{};         ///< without quotes
  std::int64_t modified = 0;  ///< seconds since 1970
  std::uint64_t bytes = 0;
};

struct ListingPage {
  std::vector<ListedObject> objects{};
  std::string next{};  ///< the continuation token; empty: this is the last page
};

/// The decoded text of the first element with this name; empty if there is none.
std::string element_text(std::string_view xml, std::string_view name);
/// The response to ListObjectsV2.
/// @return unavailable if it is incomplete
core::Result<ListingPage> parse_listing(std::string_view xml);
std::string unquoted_etag(std::string_view etag);

}  // namespace flexi::connectors::s3
