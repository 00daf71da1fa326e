// SPDX-License-Identifier: Apache-2.0
#include "queues/embedded/direct_way.hpp"

#include "core/timestamp.hpp"
#include "queues/embedded/digest.hpp"

namespace flexi::queues::embedded {

using core::Result;
using drivers::sqlite::Connection;

core::awaitable<Result<DirectDelivery::Look>> DirectWay::look(std::vector<core::MessageId> ids) {
  auto job = [name = name_, ids = std::move(ids)](Connection& c) -> Result<Look> {
    Look look;
    FLEXI_TRY(look.waiting, QueueTable::waiting(c, name));
    if (look.waiting > 0) return look;
    for (auto& id : ids) {
      FLEXI_TRY(const auto known, QueueTable::knows(c, id.str(), name));
      look.known.push_back(known);
    }
    return look;
  };
  return database_.read(std::move(job), {});
}

core::awaitable<Result<core::Reply>> DirectWay::deliver(core::Request request, core::CallContext context) {
  request.action = name_;
  return destination_.handle(std::move(request), std::move(context));
}

core::awaitable<Result<void>> DirectWay::note(std::vector<Delivered> messages, std::string hops) {
  const auto count = static_cast<double>(messages.size());
  auto job = [name = name_, messages = std::move(messages), hops = std::move(hops)](Connection& c, QueueTable& table) -> Result<bool> {
    for (auto& [id, payload, accepted_at] : messages) {
      FLEXI_TRY(table.insert_delivered(c, id.str(), name, digest_of(payload, payload.text), core::to_unix_micros(accepted_at), hops));
    }
    return true;
  };
  auto noted = co_await state_.writes.call<bool>(std::move(job), false);
  if (!noted) co_return noted.error();
  state_.metrics.published.add(count);
  state_.metrics.delivered.add(count);
  co_return core::ok();
}

}  // namespace flexi::queues::embedded
