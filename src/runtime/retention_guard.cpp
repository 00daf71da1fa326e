// SPDX-License-Identifier: Apache-2.0
#include "runtime/retention_guard.hpp"

#include <utility>

#include "runtime/config/units.hpp"

namespace flexi::runtime {

namespace {

constexpr std::chrono::minutes kBetweenLines(1);
constexpr std::size_t kOwnersShown = 5;

std::string list(const std::set<std::string>& owners) {
  std::string text;
  std::size_t shown = 0;
  for (auto& owner : owners) {
    if (shown++ == kOwnersShown) return text + " and others";
    text.append(text.empty() ? "" : ", ").append(owner);
  }
  return text;
}

}  // namespace

RetentionGuard::RetentionGuard(RetentionGuardOptions options, LogSink& log, Now now)
    : options_(std::move(options)), log_(log), now_(std::move(now)) {}

RetentionGuard::~RetentionGuard() { say(); }

bool RetentionGuard::may_remove(const std::function<core::Result<Removal>()>& count) {
  if (!begins_) {
    const auto removal = count();
    if (!removal) return false;
    begins_ = now_();
    if (removal.value().is_most()) {
      *begins_ += options_.notice;
      announce(removal.value());
    }
  }
  return now_() >= *begins_;
}

void RetentionGuard::announce(const Removal& removal) {
  const auto share = (removal.estimated ? "about " : "") + std::to_string(removal.going) + " of " +
                     std::to_string(removal.there) + " " + options_.what;
  log_.warning("retention will remove more than half of the stored data",
               {{"removes", share},
                {"whose", list(removal.owners)},
                {"begins_in", to_text(options_.notice)},
                {"to_keep_them",
                 "stop this process before then, and start it with another " + options_.settings + "; 0 keeps all"}});
}

void RetentionGuard::removed(std::uint64_t entries, bool run_is_over) {
  unsaid_ += entries;
  if (run_is_over && (!said_ || now_() - *said_ >= kBetweenLines)) say();
}

void RetentionGuard::say() {
  if (unsaid_ == 0) return;
  log_.info("retention has removed expired or excess data",
            {{"removed", std::exchange(unsaid_, 0)}, {"what", options_.what}});
  said_ = now_();
}

}  // namespace flexi::runtime
