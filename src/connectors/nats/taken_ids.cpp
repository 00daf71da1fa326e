// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/taken_ids.hpp"

#include <algorithm>

namespace flexi::connectors::nats {

using core::Result;
using std::chrono::nanoseconds;

namespace {

constexpr std::uint64_t kMostAtOnce = 1024;

}  // namespace

Result<void> TakenIds::open() {
  jsSubOptions options;
  jsSubOptions_Init(&options);
  options.Stream = stream_.c_str();
  options.Config.AckPolicy = js_AckNone;
  options.Config.HeadersOnly = true;
  options.Config.OptStartTime = nanoseconds(since_.time_since_epoch()).count();
  natsSubscription* made = nullptr;
  const auto status = js_PullSubscribe(&made, connection_.jetstream(), subject_.c_str(), nullptr, nullptr, &options, nullptr);
  if (status == NATS_ERR) return core::unimplemented(nats_GetLastError(nullptr));  // a work queue
  if (status != NATS_OK) return connection_.error_of(status);
  subscription_.reset(made);
  jsConsumerInfo* found = nullptr;
  const auto asked = natsSubscription_GetConsumerInfo(&found, made, nullptr, nullptr);
  if (asked != NATS_OK) return connection_.error_of(asked);
  left_ = ConsumerInfo(found)->NumPending;
  return core::ok();
}

Result<bool> TakenIds::read(std::chrono::steady_clock::time_point until) {
  if (!subscription_) {
    FLEXI_TRY(open());
  }
  while (left_ > 0) {
    const auto time = until - std::chrono::steady_clock::now();
    if (time <= nanoseconds(0)) return false;
    MessageList list;
    const auto status = natsSubscription_Fetch(&list, subscription_.get(), static_cast<int>(std::min(left_, kMostAtOnce)),
                                               std::chrono::ceil<std::chrono::milliseconds>(time).count(), nullptr);
    if (status == NATS_TIMEOUT) return false;
    if (status != NATS_OK) return connection_.error_of(status);
    for (auto* message : list.messages()) {
      const char* id = nullptr;
      if (natsMsgHeader_Get(message, "Nats-Msg-Id", &id) == NATS_OK) ids_.insert(id);
    }
    FLEXI_TRY(auto data, connection_.data_of(*list.messages().back()));
    left_ = data->NumPending;
  }
  return true;
}

}  // namespace flexi::connectors::nats
