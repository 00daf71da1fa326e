// SPDX-License-Identifier: Apache-2.0
// Adds the comparisons of texts that Cap'n Proto 0.9's own headers lack since C++20.
#pragma once

#include_next <kj/string.h>

namespace kj {
inline bool operator==(const char* a, const StringPtr& b) { return b.operator==(StringPtr(a)); }
inline bool operator!=(const char* a, const StringPtr& b) { return !(a == b); }
}  // namespace kj
