// SPDX-License-Identifier: Apache-2.0
#pragma once

// The formats of the shared journal have the same tables. Format 2 added fields to entries, and format 3 added parts
// and locators, so opening an older journal only raises its number.

#include <cstdint>
#include <string>

namespace flexi::stores::journal {

constexpr std::int64_t kSharedFormat = 3;
/// A batch's `data` may be this byte, with which no LZ4 block of records begins, and a locator. A locator has less than
/// half the size of its records.
constexpr char kLocatorMark = '\0';
/// The tables that 0.3.0 to 0.6.0 have created refuse a node row with a lower version.
inline const std::string kFirstNodeVersion = std::to_string(std::int64_t{2} << 32);
/// Those releases appended "+" to the epoch of a journal whose format they raised from 1.
inline const std::string kEpochColumn = "btrim(epoch, '+'::bytea)";

}  // namespace flexi::stores::journal
