// SPDX-License-Identifier: Apache-2.0
#pragma once

// Ids are unique only within one index. After an alias or data stream has rolled over, the server no longer refuses a
// repeated document.

#include <set>
#include <span>
#include <string>
#include <string_view>

#include "connectors/opensearch/server.hpp"
#include "core/timestamp.hpp"

namespace flexi::connectors::opensearch {

struct RolledDocuments {
  std::set<std::string, std::less<>> ids{};
  bool is_complete = true;  ///< false: there was a rollover, and an index cannot be read
};

/// Finds those of the ids that an earlier attempt stored, if `name` has got a new index since then.
/// @param since no attempt was earlier
/// @return an Error if it is worth trying again
core::Result<RolledDocuments> find_rolled_documents(Server& server, std::string_view name,
                                                    std::span<const std::string_view> ids, core::Timestamp since);

}  // namespace flexi::connectors::opensearch
