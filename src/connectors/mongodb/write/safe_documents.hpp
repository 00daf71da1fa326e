// SPDX-License-Identifier: Apache-2.0
#pragma once

// The values that every server since MongoDB 4.2 stores and indexes, for preflight(). An index is a result of
// listIndexes.

#include <optional>
#include <span>
#include <string>

#include "connectors/mongodb/document.hpp"

namespace flexi::connectors::mongodb {

bool is_safe_id(const Element& id);
/// Apart from its _id and from duplicate keys.
bool is_safe_document(View document, std::span<const View> indexes);

bool is_unique_index(View index);
/// A command that finds another document with one of the upserts' keys. If there is none, each key belongs to one _id,
/// so the upserts can also be repeated.
/// @param upserts entries of an update command
/// @return none if they may conflict with each other
std::optional<Document> conflict_query(const std::string& collection, View index, std::span<const View> upserts);

}  // namespace flexi::connectors::mongodb
