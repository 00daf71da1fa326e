// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/waiters.hpp"

#include "runtime/async/completion.hpp"

namespace flexi::pipeline {

void Waiters::add(core::Offset offset, core::Timestamp deadline, RequestTarget::Done done) {
  std::lock_guard lock(mutex_);
  waiting_.emplace(offset, Waiter{deadline, std::move(done)});
}

void Waiters::answer(core::Offset offset, const core::Result<core::Reply>& result) {
  std::lock_guard lock(mutex_);
  abandoned_.erase(offset);
  for (auto [waiter, end] = waiting_.equal_range(offset); waiter != end; waiter = waiting_.erase(waiter)) {
    if (!result) {
      waiter->second.done(result.error());
      continue;
    }
    const auto& reply = result.value();
    waiter->second.done(core::Reply{.message = reply.message,
                                    .data = reply.data,
                                    .next = reply.next,
                                    .duplicate = reply.duplicate,
                                    .remarks = reply.remarks,
                                    .extra = reply.extra});
  }
}

void Waiters::expire(core::Timestamp now) {
  std::lock_guard lock(mutex_);
  std::erase_if(waiting_, [now](auto& entry) {
    const bool overdue = entry.second.deadline <= now;
    if (overdue) entry.second.done(runtime::cancelled_error(core::Sent::maybe));
    return overdue;
  });
}

std::size_t Waiters::size() const {
  std::lock_guard lock(mutex_);
  return waiting_.size();
}

std::vector<core::Offset> Waiters::offsets() const {
  std::lock_guard lock(mutex_);
  std::vector<core::Offset> all;
  for (const auto& [offset, waiter] : waiting_) all.push_back(offset);
  return all;
}

void Waiters::mark_abandoned(core::Offset offset) {
  std::lock_guard lock(mutex_);
  abandoned_.insert(offset);
}

bool Waiters::is_abandoned(core::Offset offset) const {
  std::lock_guard lock(mutex_);
  return abandoned_.contains(offset);
}

void Waiters::set_outage(std::optional<core::Error> error) {
  std::lock_guard lock(mutex_);
  outage_ = std::move(error);
}

std::optional<core::Error> Waiters::outage() const {
  std::lock_guard lock(mutex_);
  return outage_;
}

}  // namespace flexi::pipeline
