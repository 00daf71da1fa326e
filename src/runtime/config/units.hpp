// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flexi::runtime {

// Values as people type them: in any case, with blanks around them and before their unit.

/// "250ms", "5s", "10m", "24h", "30d", or in words, "5 sec", "10 minutes"; without a unit milliseconds. At most a
/// century: in nanoseconds it can still be added to, and taken from, any clock's time.
std::optional<std::chrono::milliseconds> parse_duration(std::string_view text);
/// The shortest text that is read as `value` again.
std::string to_text(std::chrono::milliseconds value);

/// "500MB" (millions), "2 GiB" (times 1024), likewise K and T; "100B" and "100" are bytes.
std::optional<std::int64_t> parse_size(std::string_view text);
/// The shortest text that is read as `bytes` again: "64KiB", "500MB", "100".
std::string size_to_text(std::int64_t bytes);

/// The number that `text` is, if it is nothing but digits.
std::optional<std::int64_t> number_without_unit(std::string_view text);

}  // namespace flexi::runtime
