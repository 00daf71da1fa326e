// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "tables/schema.hpp"

namespace flexi::connectors::postgres {

/// A type that holds every value of the column's common type, spelled as format_type() does. It ignores
/// Column::native_type.
std::string postgres_type(const tables::Column& column);
/// @param base_type_oid of a type that is no domain or array
tables::Type common_type(std::uint32_t base_type_oid);

}  // namespace flexi::connectors::postgres
