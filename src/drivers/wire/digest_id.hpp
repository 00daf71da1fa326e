// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

namespace flexi::drivers::wire {

/// The first 128 bits of SHA-256 over the parts, each prefixed with its length, in hexadecimal. Results are stored.
std::string digest_id(std::initializer_list<std::string_view> parts);

}  // namespace flexi::drivers::wire
