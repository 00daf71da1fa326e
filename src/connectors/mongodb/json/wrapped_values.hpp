// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources. Converts single values from JSON to BSON, without changing them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "connectors/mongodb/document.hpp"
#include "core/result.hpp"

namespace flexi::connectors::mongodb {

/// None unless the type keeps all significant digits.
std::optional<double> exact_double(std::string_view text);
std::optional<bson_decimal128_t> exact_decimal(std::string_view text);

/// @param wrapper a JSON object such as {"$oid":"…"}
core::Result<void> append_wrapped(Document& to, const std::string& name, std::string_view wrapper);

}  // namespace flexi::connectors::mongodb
