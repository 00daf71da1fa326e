// SPDX-License-Identifier: Apache-2.0
#pragma once

// Where a comma belongs to an entry of a list that is written as one text, as in a variable.
// Each function is a runtime::ContinuesEntry.

#include <string_view>

namespace flexi::services::broker {

/// Within parentheses or quotes, as in `$.country IN ('PT', 'ES')`.
bool continues_expression(std::string_view entry, std::string_view rest);
/// Also unless a verb follows, as in `remove $.a, $.b`.
bool continues_step(std::string_view entry, std::string_view rest);
/// Between the columns of one table, as in `orders:shop,id`.
bool continues_key(std::string_view entry, std::string_view rest);

}  // namespace flexi::services::broker
