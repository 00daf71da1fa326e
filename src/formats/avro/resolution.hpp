// SPDX-License-Identifier: Apache-2.0
#pragma once

// Source: Apache Avro 1.12 specification, "Schema Resolution"

#include <cstddef>
#include <optional>
#include <vector>

#include "formats/avro/schema.hpp"

namespace flexi::formats::avro {

/// The reader's type, or its branch, as which a written value is read. Null: there is none.
/// @param written not a union
const Type* resolve_type(const Type& written, const Type& wanted);
/// For each written field, the position of the reader's field with its name or alias.
std::vector<std::optional<std::size_t>> resolve_fields(const Type& written, const Type& wanted);

}  // namespace flexi::formats::avro
