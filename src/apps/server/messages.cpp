// SPDX-License-Identifier: Apache-2.0
#include "apps/server/messages.hpp"

namespace flexi::apps {

using services::broker::ReceiptService;

void Messages::open(Storage& storage, Process& process, Ways& ways, Queueing& queueing, FlowService& flows) {
  std::vector<ReceiptService::Source> receipts;
  // Publishers first, stores last (LedgerService says why). The book of a process that stores nothing holds what it published.
  std::vector<std::reference_wrapper<core::LedgerSource>> ledger;
  const auto books = storage.books();
  const bool stores = storage.logs || storage.mailbox || storage.sent_mails;
  if (!stores) ledger.insert(ledger.end(), books.begin(), books.end());
  if (storage.queue) ledger.emplace_back(*storage.queue);
  ledger.emplace_back(flows);
  if (queueing.spool()) ledger.emplace_back(*queueing.spool());
  published_ = queueing.published();
  if (published_) ledger.emplace_back(*published_);
  std::map<std::string, std::reference_wrapper<core::ReceiptSource>> stores_of;
  for (auto& service : kServices) {
    auto* handler = service.get.empty() ? nullptr : ways.any_to(service.name);
    if (!handler) continue;
    const std::string name(service.name);
    for (auto action : service.actions) {
      stored_.push_back(std::make_unique<services::broker::ServiceReceipts>(*handler, service.get, action, name));
      receipts.push_back({name, *stored_.back()});
      stores_of.emplace(action, *stored_.back());
      asks_.emplace(action, [handler, known = service.known](std::vector<core::MessageId> ids, core::CallContext context) {
        return services::broker::ask_known(*handler, known, std::move(ids), std::move(context));
      });
    }
    remote_.push_back(std::make_unique<services::broker::RemoteLedger>(*handler, name));
    ledger.emplace_back(*remote_.back());
  }
  if (stores) ledger.insert(ledger.end(), books.begin(), books.end());
  receipts.push_back({"queue", flows});
  for (auto* source : queueing.receipts()) receipts.push_back({"queue", *source});
  if (published_) {
    receipts.push_back({"rabbitmq", *published_});
    receipts.push_back({.name = "rabbitmq", .source = dead_letters_.emplace(*queueing.rabbitmq(), "rabbitmq"), .last_resort = true});
  }
  receipts_.emplace(std::move(receipts));
  ledger_.emplace(std::move(ledger), process.metrics, std::move(stores_of));
}

void Messages::start(Process& process) {
  if (published_) published_->start(asks_);
  ledger_->start(process.shards.executor(0), process.log);
}

core::awaitable<void> Messages::stop() {
  if (ledger_) co_await ledger_->stop();
}

}  // namespace flexi::apps
