// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/result.hpp"
#include "core/timestamp.hpp"

namespace flexi::runtime {

/// A point in time that somebody typed.
struct Moment {
  core::Timestamp time;
  bool without_zone = false;  ///< it named none, and was taken in the one that was asked for
};

enum class Zone { utc, local };

/// "2026-11-24T09:30:00+01:00", whose plus a URL may have made a blank; less of it ("2026-11-24 09:30"); "1h", before
/// `now`; "now", "today", "yesterday".
/// @param zone of a time that names none
/// @return invalid_argument that says what would be right
core::Result<Moment> parse_moment(std::string_view text, core::Timestamp now, Zone zone = Zone::utc);

/// "since is taken as UTC: 2026-11-24T09:30:00.000000Z".
std::string told_as_utc(std::string_view name, core::Timestamp time);

}  // namespace flexi::runtime
