// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "formats/avro/json_tree.hpp"
#include "formats/avro/schema.hpp"

namespace flexi::formats::avro {

/// Which JSON values a type takes. None is ever rounded.
enum class Fit {
  natural,  ///< only the kind that the decoder gives for it, which selects a union's branch
  exact,    ///< also 5 as a double, 5.0 as a long, and anything as JSON text
  counts,   ///< also an integer as a date or a time
  schema,   ///< a default, which ignores logical types
};

/// Appends the value, unless the type is an array, a map, a record or a union.
/// @return false: it does not fit, and `out` is unchanged
bool encode_scalar(const Type& type, const JsonValue& value, Fit fit, std::string& out);

}  // namespace flexi::formats::avro
