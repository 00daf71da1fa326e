// SPDX-License-Identifier: Apache-2.0
#pragma once

// What MySQL's own types limit beyond their NearestType: members, character sets, and the digits of a second.

#include <cstddef>
#include <string_view>

#include "connectors/mysql/catalog.hpp"
#include "tables/structure/nearest_type.hpp"

namespace flexi::connectors::mysql {

/// @param native as rows::Column::native_type
Column column_of_type(std::string_view native);

/// Whether a column of this type keeps each value of the other unchanged. In doubt, it does not.
bool holds_values_of(const Column& type, const Column& other);

/// Whether the column takes every value of its NearestType.
/// @param key_size as for mysql_type()
bool has_general_type(const Column& column, const tables::NearestType& nearest, std::size_t key_size);

}  // namespace flexi::connectors::mysql
