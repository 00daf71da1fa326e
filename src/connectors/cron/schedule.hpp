// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bitset>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::connectors::cron {

/// A time that a schedule has. Where clocks are put forward, several may come at one moment.
struct Planned {
  std::chrono::sys_seconds at{};
  /// What the clock shows there, in minutes since 1970; of a time that was skipped, what was planned.
  std::int64_t minute = 0;
  std::string text{};  ///< "2026-12-21T07:00:00+01:00"
  friend bool operator==(const Planned& a, const Planned& b) { return a.at == b.at && a.minute == b.minute; }
};

/// Minutes, hours, days of the month, months and days of the week, as Vixie cron reads them, in one time zone. A time
/// that clocks skip comes when they have; one that they repeat comes once. With a star for minute or hour the clock
/// alone counts. Source: crontab(5), cron(8)
class Schedule {
 public:
  /// @param zone "Europe/Berlin"; empty: the system's
  /// @return invalid_argument that names the field and what it may be
  static core::Result<Schedule> parse(std::string_view text, const std::string& zone);
  ~Schedule();
  Schedule(Schedule&& other) noexcept;

  /// What the clock shows at a moment, planned or not.
  Planned moment(std::chrono::sys_seconds at) const;
  /// @return none: it never comes again
  std::optional<Planned> next(const Planned& after) const;

 private:
  struct Zone;
  Schedule();
  bool has_day(std::int64_t day) const;
  bool has_minute(std::int64_t minute) const;
  std::optional<std::int64_t> next_minute(std::int64_t after) const;
  Planned planned(std::int64_t minute) const;

  std::unique_ptr<Zone> zone_;
  std::bitset<60> minutes_;
  std::bitset<24> hours_;
  std::bitset<32> days_;
  std::bitset<13> months_;
  std::bitset<8> weekdays_;
  bool any_time_ = false;  ///< a star for minute or hour
  bool any_day_ = false;   ///< a star for one of the two kinds of days: both must fit, else one will do
};

/// TZ, if it is neither a zone's name nor a POSIX rule. Otherwise empty.
std::string unknown_local_zone();

}  // namespace flexi::connectors::cron
