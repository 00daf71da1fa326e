// SPDX-License-Identifier: Apache-2.0
#include "services/broker/outage_detector.hpp"

namespace flexi::services::broker {

bool OutageDetector::observe(const core::Result<core::Reply>& result, Time now) {
  const std::lock_guard lock(mutex_);
  if (result || result.error().answered || result.error().kind == core::ErrorKind::internal) {
    since_.reset();
    failure_.clear();
    return false;
  }
  const auto& error = result.error();
  if (error.kind != core::ErrorKind::unavailable || core::is_untaken(error)) return false;
  // After a long silence, nothing says that this is still the same outage.
  const bool is_first = !since_ || now - failed_at_ >= kLongestOutage;
  failed_at_ = now;
  if (is_first) {
    since_ = now;
    return false;
  }
  failure_ = error.message;
  return now - *since_ < kLongestOutage;
}

std::string OutageDetector::failure(Time now) const {
  const std::lock_guard lock(mutex_);
  return now - failed_at_ < kReportFor ? failure_ : "";
}

}  // namespace flexi::services::broker
