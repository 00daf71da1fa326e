// SPDX-License-Identifier: Apache-2.0
#include "engine/retries.hpp"

#include <algorithm>
#include <array>
#include <thread>

#include "core/refusal.hpp"
#include "drivers/endpoint/certificate_errors.hpp"
#include "drivers/endpoint/lasting_error.hpp"

namespace flexi::engine {

using namespace std::chrono_literals;

bool is_outage(const core::Error& error) {
  const bool is_rate_limit = error.retry_after && error.status != 0;
  if (error.code == kLongOutage) return false;
  if (error.code == drivers::kLastingError || drivers::is_about_certificate(error.message)) return false;
  return is_rate_limit || (core::is_transient(error.kind) && !core::is_refusal(error));
}

core::Error after_last_attempt(core::Error error) {
  error.code = is_outage(error) || error.code == kLongOutage ? kLongOutage : drivers::kLastingError;
  return error;
}

std::string error_text(const core::Error& error) {
  const bool says_more = !error.message.contains(error.detail);
  return says_more ? error.message + " (" + error.detail + ")" : error.message;
}

bool sleep_unless(const std::function<bool()>& is_stopping, std::chrono::milliseconds time) {
  for (; time > 0ms && !is_stopping(); time -= 50ms) std::this_thread::sleep_for(std::min(time, 50ms));
  return !is_stopping();
}

bool Retries::pause_after(const core::Error& error) {
  constexpr std::array kPauses{1s, 2s, 4s, 8s, 15s};
  constexpr std::chrono::seconds kLongestPause = 1h;
  if (!is_outage(error) || failures_ == kPauses.size() || observer_.is_cancelled()) return false;
  const auto asked = std::chrono::ceil<std::chrono::seconds>(error.retry_after.value_or(0ms));
  const auto pause = std::clamp(asked, kPauses[failures_], kLongestPause);
  ++failures_;
  observer_.notice(error_text(error) + "; trying again in " + std::to_string(pause.count()) + " s");
  return sleep_unless(observer_.is_cancelled, pause);
}

}  // namespace flexi::engine
