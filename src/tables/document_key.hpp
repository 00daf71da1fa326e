// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "runtime/text/json_members.hpp"

namespace flexi::tables {

/// The text in the column `_id` of a table that was created for a collection. Different ids have different texts, and a
/// text never changes. An ObjectId is its 24 digits, and a string is itself unless that would be ambiguous. Any other
/// id is its Extended JSON, so "1" keeps its quotes.
/// @param id as in the key of a change event
std::string document_key(const runtime::JsonMember& id);

}  // namespace flexi::tables
