// SPDX-License-Identifier: Apache-2.0
#pragma once

// The text of values in COPY's binary format, as the server prints it with DateStyle ISO and the time zone UTC.
// Source: PostgreSQL manual, "COPY", "Binary Format"; each type's send function

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "drivers/changes/postgres/event_text.hpp"

namespace flexi::drivers::changes {

inline constexpr std::string_view kBinaryCopyHeader{"PGCOPY\n\377\r\n\0\0\0\0\0\0\0\0\0", 19};
inline constexpr std::string_view kBinaryCopyTrailer = "\377\377";

/// Whether split_binary_row() knows the type.
bool has_known_binary_form(std::uint32_t type);
/// Appends the text of one value.
/// @return false: it has another form
using PrintCell = bool (*)(runtime::ByteBuffer& out, std::string_view bytes);
/// Null: the type is unknown.
PrintCell printer_of(std::uint32_t type);
// As in JSON.
bool print_iso_timestamp(runtime::ByteBuffer& out, std::string_view bytes);
bool print_iso_timestamptz(runtime::ByteBuffer& out, std::string_view bytes);
/// The cells view `buffer`, and have the padding that PaddingRemover has left out.
/// @return false: the row does not fit the fields
bool split_binary_row(std::string_view row, std::span<const EventLayout::Field> fields,
                      std::span<const std::string> native_types, Tuple& cells, std::string& buffer);

}  // namespace flexi::drivers::changes
