// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps Position::cascade_facts.
//
// The catalog may be ahead of the log, so a foreign key counts only if it is older than its table's snapshot.
// MySQL compares text by a collation, and a mirror by its bytes. They agree if all values are ASCII, have no trailing
// space, and use letters of one case. Spellings record that: from a query at the snapshot, and then from each change.

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/changes/capture.hpp"

namespace flexi::connectors::mysql::changes {

/// The bits of a spelling, which checkpoints store.
inline constexpr int kLowerCase = 1, kUpperCase = 2, kIrregular = 4;

int spelling_of(std::string_view text);
/// Whether values of this spelling are equal in the column only if their bytes are.
bool compares_exactly(const rows::Column& column, int spelling);

/// After the catalog has been read. The unread log may hold actions of foreign keys that the catalog no longer shows.
/// A table without a key that they can reach gets a new snapshot, because its later changes would not find their rows.
void forget_removed_keys(Capture& capture);
/// Before snapshots.
/// @return the tables that get one
core::Result<std::vector<std::string>> begin_cascade_facts(Capture& capture);
/// After them, for the rows that were written just before they began.
core::Result<void> read_spellings(Capture& capture, std::span<const std::string> names);
void note_spellings(Position& position, const RowLayout& layout, std::span<const Cell> row);

}  // namespace flexi::connectors::mysql::changes
