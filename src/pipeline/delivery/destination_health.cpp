// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/destination_health.hpp"

#include <chrono>
#include <utility>

#include "core/refusal.hpp"

namespace flexi::pipeline {

void DestinationHealth::report(const std::optional<DestinationSpec>& destination, const core::Error* error) {
  std::lock_guard lock(mutex_);
  if (error && last_error_.empty()) failure_.clear();  // a restored failure has not been reported by this process
  const auto former = std::exchange(failure_, error ? error->message : "");
  if (error) {
    last_error_ = failure_;
    last_error_at_ = environment_.scheduler.now();
  }
  failure_outlasts_backlog_ = destination && destination->requests;
  if (former == failure_ || !destination || destination->requests) return;
  const auto& name = destination->identity.display;
  if (error && destination->on_failure) destination->on_failure(*error);
  else if (error && core::is_refusal(*error))
    environment_.log.warning("a destination is down", {{"destination", name},
                                                       {"because", error->message},
                                                       {"detail", error->detail},
                                                       {"note", core::kRefusalNote}});
  else if (error)
    environment_.log.warning("a destination is down",
                             {{"destination", name}, {"because", error->message}, {"detail", error->detail}});
  else environment_.log.info("a destination has recovered", {{"destination", name}});
}

void DestinationHealth::set_failure(std::string reason) {
  std::lock_guard lock(mutex_);
  failure_ = std::move(reason);
}

void DestinationHealth::restore_failure(const std::string& reason) {
  std::lock_guard lock(mutex_);
  if (last_error_.empty()) failure_ = reason;
}

void DestinationHealth::describe(DestinationStatus& status) const {
  // A webhook that rejects everything has no backlog. Once no more messages come, its failure says less and less about
  // the present.
  constexpr std::chrono::hours kFailureHolds{1};
  const auto now = environment_.scheduler.now();
  std::lock_guard lock(mutex_);
  status.last_error = last_error_;
  status.last_error_at = last_error_at_;
  if (status.counts.pending > 0 || (failure_outlasts_backlog_ && now < last_error_at_ + kFailureHolds))
    status.failure = failure_;
}

}  // namespace flexi::pipeline
