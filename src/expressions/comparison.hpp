// SPDX-License-Identifier: Apache-2.0
#pragma once

// How texts compare, in operators, functions and collations alike: two times as times, and all others by their bytes.

#include <optional>
#include <string_view>

#include "expressions/document.hpp"
#include "expressions/time_value.hpp"

namespace flexi::expressions {

/// Also reads a date with a four-digit year in the order that the record's `dates` option names.
std::optional<TimeValue> time_of(const Value& text, const Document& document);
/// For a text that is compared with a time. It also reads a cell such as 03.04.26 or 030426, which alone could be a
/// version or a code.
std::optional<TimeValue> expected_time_of(const Value& text, const Document& document);
/// Whether time_of() reads it for any record.
bool may_be_time(std::string_view text);

/// Whether `text` is a date such as 03.04.2026 in an unknown order, and `other` is a time. Their bytes say nothing.
bool is_unread_date(const Value& text, const Value& other, const Document& document);

/// @return negative, zero or positive
int compare_texts(const Value& left, const Value& right, const Document& document);
/// For sorting and indexes, which need a transitive order. A time and another text compare by the time's sort key.
int sort_texts(const Value& left, const Value& right, const Document& document);

/// The number or text that MongoDB's Extended JSON wraps in an object, such as {"$date":…}. Other values are unchanged.
Value without_type_wrapper(const Value& value, Arena& arena);

}  // namespace flexi::expressions
