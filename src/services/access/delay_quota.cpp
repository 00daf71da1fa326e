// SPDX-License-Identifier: Apache-2.0
#include "services/access/delay_quota.hpp"

#include <algorithm>

#include "core/caller_name.hpp"

namespace flexi::services::access {

DelayQuota::Counts::key_type DelayQuota::key_of(const Delayed& request) {
  return {request.action, std::string(core::caller_name(request.caller))};
}

bool DelayQuota::reserve(const Delayed& request, std::int64_t limit, core::Timestamp now) {
  std::lock_guard lock(mutex_);
  while (!waiting_.empty() && waiting_.begin()->first <= now) remove(waiting_.begin());
  if (limit <= 0) return false;
  const auto count = counts_.try_emplace(key_of(request), 0).first;
  if (count->second >= limit) return false;
  ++count->second;
  waiting_.emplace(request.due, count);
  return true;
}

void DelayQuota::release(const Delayed& request) {
  const auto key = key_of(request);
  std::lock_guard lock(mutex_);
  const auto [first, last] = waiting_.equal_range(request.due);
  const auto found = std::find_if(first, last, [&key](const auto& entry) { return entry.second->first == key; });
  if (found != last) remove(found);
}

void DelayQuota::remove(Waiting::iterator entry) {
  if (--entry->second->second == 0) counts_.erase(entry->second);
  waiting_.erase(entry);
}

}  // namespace flexi::services::access
