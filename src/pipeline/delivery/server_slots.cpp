// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/server_slots.hpp"

#include "runtime/url/url_parts.hpp"

namespace flexi::pipeline {

namespace {

/// "postgres://db:5432" of "postgres://db:5432/shop/orders".
std::string_view server_of(std::string_view address) {
  const auto parts = runtime::split_url(address);
  return parts.authority.empty() ? "" : parts.origin;
}

}  // namespace

bool ServerSlots::Claim::acquire(std::string_view address, bool is_failing) {
  const auto name = server_of(address);
  if (name.empty()) return true;
  const std::lock_guard lock(slots_.mutex_);
  if (server_) return has_slot_;
  server_ = &slots_.servers_[std::string(name)];
  is_failing_ = is_failing;
  server_->waiting.push_back(this);
  grant_slots(*server_, this);
  return has_slot_;
}

void ServerSlots::Claim::release() {
  if (!server_) return;
  const std::lock_guard lock(slots_.mutex_);
  if (has_slot_) free_slot();
}

bool ServerSlots::Claim::keep_idle(std::string_view address) {
  const auto name = server_of(address);
  if (name.empty() || idle_at_) return true;
  const std::lock_guard lock(slots_.mutex_);
  auto& server = slots_.servers_[std::string(name)];
  if (server.idle >= kMaxIdle) return false;
  server.idle += 1;
  idle_at_ = &server;
  return true;
}

void ServerSlots::Claim::end_idle() {
  if (!idle_at_) return;
  const std::lock_guard lock(slots_.mutex_);
  idle_at_->idle -= 1;
  idle_at_ = nullptr;
}

void ServerSlots::Claim::cancel() {
  end_idle();
  if (!server_) return;
  const std::lock_guard lock(slots_.mutex_);
  if (has_slot_) free_slot();
  else server_->waiting.remove(this);
  server_ = nullptr;
}

void ServerSlots::Claim::free_slot() {
  server_->used -= 1;
  server_->used_by_failing -= is_failing_;
  grant_slots(*server_, this);
  has_slot_ = false;
  server_ = nullptr;
}

void ServerSlots::Claim::grant_slots(Server& server, const Claim* caller) {
  for (auto next = server.waiting.begin(); next != server.waiting.end() && server.used < kSlots;) {
    auto& claim = **next;
    if (claim.is_failing_ && server.used_by_failing >= kSlotsForFailing) {
      ++next;
      continue;
    }
    next = server.waiting.erase(next);
    server.used += 1;
    server.used_by_failing += claim.is_failing_;
    claim.has_slot_ = true;
    if (&claim != caller) claim.task_.wake();
  }
}

}  // namespace flexi::pipeline
