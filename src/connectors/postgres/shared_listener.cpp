// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/shared_listener.hpp"

#include <utility>

namespace flexi::connectors::postgres {

SharedListener::SharedListener(TableAddress address) : address_(std::move(address)), thread_([this] { run(); }) {}

SharedListener::~SharedListener() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  stopped_.notify_one();
  thread_.join();
}

bool SharedListener::wait(const std::string& channel, std::uint64_t& seen, std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  auto& state = channels_[channel];
  return state.changed.wait_for(lock, timeout, [&] {
    return std::exchange(seen, state.notifications) != state.notifications;
  });
}

void SharedListener::run() {
  constexpr std::chrono::seconds kReconnectDelay{1};
  while (!is_stopping_) {
    (void)listen();  // the sources poll now, and report an outage themselves
    std::unique_lock lock(mutex_);
    for (auto& [name, channel] : channels_) {
      channel.is_subscribed = false;
      ++channel.notifications;
      channel.changed.notify_all();
    }
    stopped_.wait_for(lock, kReconnectDelay, [this] { return is_stopping_.load(); });
  }
}

core::Result<void> SharedListener::listen() {
  constexpr std::chrono::milliseconds kListenTimeout{30'000}, kSubscribeInterval{250};
  FLEXI_TRY(const auto connection, connect(address_, [this] { return is_stopping_.load(); }));
  while (!is_stopping_) {
    for (const auto& name : take_new_channels()) {
      FLEXI_TRY(connection->listen(name, kListenTimeout));
      notify(name);
    }
    FLEXI_TRY(const auto notified, connection->wait_for_notice(kSubscribeInterval));
    for (const auto& name : notified) notify(name);
  }
  return core::ok();
}

std::vector<std::string> SharedListener::take_new_channels() {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> names;
  for (auto& [name, channel] : channels_)
    if (!std::exchange(channel.is_subscribed, true)) names.push_back(name);
  return names;
}

void SharedListener::notify(const std::string& name) {
  constexpr std::size_t kMaxIdentifierBytes = 63;  // the server truncates longer names
  const std::lock_guard lock(mutex_);
  for (auto each = channels_.lower_bound(name); each != channels_.end() && each->first.starts_with(name); ++each) {
    if (each->first != name && each->first.size() <= kMaxIdentifierBytes) continue;
    ++each->second.notifications;
    each->second.changed.notify_all();
  }
}

}  // namespace flexi::connectors::postgres
