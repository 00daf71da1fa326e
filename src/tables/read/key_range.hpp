// SPDX-License-Identifier: Apache-2.0
#pragma once

// Format of a list of ranges: for each, `after` and then `until`, as their number of values followed by each value as
// by std::quoted, with spaces between them.

#include <span>
#include <string>
#include <vector>

namespace flexi::tables {

/// The values of a key's columns, or of its first ones, in a form that the connector chooses.
using KeyValues = std::vector<std::string>;

/// The rows with after < key <= until, in the database's order. An empty bound is open.
struct KeyRange {
  KeyValues after{}, until{};
  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};
using KeyRanges = std::vector<KeyRange>;

/// They cover all keys.
/// @param bounds ascending
KeyRanges split_at(std::span<const KeyValues> bounds);

// Up to 0.3.0, a checkpoint had only the last key. No ranges, like no key, mean that the table starts again.
KeyRanges ranges_after(KeyValues last_key);
/// Empty if one key cannot express them.
KeyValues last_key_of(const KeyRanges& ranges);

std::string key_ranges_text(const KeyRanges& ranges);
/// Empty if the text is damaged.
KeyRanges parse_key_ranges(const std::string& text);

}  // namespace flexi::tables
