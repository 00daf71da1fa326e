// SPDX-License-Identifier: Apache-2.0
#pragma once

// Fields of COPY's binary format.
//
// Invariant: a field stores what the server would have read from the text, whatever its settings. So only the plainest
// spelling of a valid value is encoded, and the server remains the judge of all others.

#include <boost/endian/conversion.hpp>
#include <cstdint>
#include <string_view>

#include "runtime/text/byte_buffer.hpp"

namespace flexi::connectors::postgres {

/// Appends the length and the bytes.
/// @return false: the value must be sent as text, and `out` is of no use
using BinaryEncoder = bool (*)(runtime::ByteBuffer& out, std::string_view text);

/// Null: the type has none.
BinaryEncoder binary_encoder_of(std::int64_t type_oid);

template <class Number>
void append_big_endian(runtime::ByteBuffer& out, Number number) {
  boost::endian::native_to_big_inplace(number);
  out.append_bits(number);
}

}  // namespace flexi::connectors::postgres
