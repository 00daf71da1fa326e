// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace flexi::connectors::postgres {

/// Whether `next` is of the same kind as `former`, and holds all its values. Integers and `numeric` are one kind.
/// Both are spelled as format_type() does.
bool is_wider_of_same_kind(std::string_view former, std::string_view next);

}  // namespace flexi::connectors::postgres
