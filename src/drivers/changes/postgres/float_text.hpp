// SPDX-License-Identifier: Apache-2.0
#pragma once

// The text of `real` and `double precision`, as PostgreSQL 12 and later print it if extra_float_digits is positive.
// Source: PostgreSQL manual, "Floating-Point Types"

#include <string_view>

#include "runtime/text/byte_buffer.hpp"

namespace flexi::drivers::changes {

/// As a PrintCell, for float or double.
template <class Real>
bool print_float(runtime::ByteBuffer& out, std::string_view bytes);

}  // namespace flexi::drivers::changes
