// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "apps/server/storage.hpp"
#include "core/transport.hpp"
#include "runtime/policies/action_router.hpp"
#include "services/broker/broker.hpp"
#include "services/broker/checked_letters.hpp"
#include "services/broker/ledger_service.hpp"
#include "services/listener/dead_letter_service.hpp"

namespace flexi::services::logger {
class LoggerService;
}

namespace flexi::apps {

/// What a service that runs here may use. All of it outlives the service.
struct ServiceParts {
  const Settings& settings;
  Storage& storage;
  Process& process;
  core::Handler* entries = nullptr;  ///< takes the log entries that services leave; null: nobody does
};

/// A service that runs here.
struct RunningService {
  std::shared_ptr<core::Handler> handler{};                        ///< with all that it is made of
  std::function<void()> stop_tails{};                              ///< ends answers that would go on for ever; none: there are none
  std::function<core::awaitable<void>(core::StopOptions)> stop{};  ///< none: nothing of it runs behind its answers
};

/// A service as the composition knows it; what differs between services is said here, and nowhere else.
struct Service {
  std::string_view name;                   ///< its command, its setting in [peers], its row on the page; in containers its host is <name>-service
  std::string_view ports;                  ///< on a host: the last two digits of 80.. (HTTP), 500.. (gRPC) and 50.. (RPC)
  std::string_view peers_doc;              ///< what its setting in [peers] says
  std::vector<std::string_view> actions;   ///< that it owns
  std::vector<std::string_view> administers{};  ///< what those that read or administer begin with: "logs."
  stores::Kept keeps = 0;                  ///< behind ports, each of which may lead to another database
  std::string_view get{}, known{};         ///< those of them that find its messages by their ids; empty: it keeps none
  services::broker::PayloadCheck check{};  ///< the rules of its payloads; none: every payload may go
  /// Whether an action that fails half-way may be tried another way.
  runtime::policies::Idempotent idempotent = runtime::policies::Idempotent::yes;
  /// Fills in the last as it goes: what was begun is stopped also where this fails.
  core::Result<void> (*make)(const ServiceParts&, RunningService&);
};

/// The only list: a service that is not here does not exist. Each may use those before it.
extern const std::vector<Service> kServices;
/// Null: there is none of this name.
const Service* find_service(std::string_view name);
/// Null: no service of ours owns it.
const Service* owner_of(std::string_view action);
/// Those that services own beyond the contract's: their payload is any JSON.
const std::vector<std::string>& added_actions();

/// The services that run here, and the router that finds each by its action.
struct Services {
  std::vector<RunningService> running;
  std::optional<services::broker::CheckedLetters> letters;
  std::optional<services::listener::DeadLetterService> dead_letters;
  std::optional<services::broker::LedgerService> ledger;  ///< what is counted here, for the broker that adds it up
  std::unique_ptr<runtime::policies::ActionRouter> router;

  /// @param parts         whose `entries` lead to a logger elsewhere
  /// @param queue_letters what the queue gave up on; null: there is no queue
  /// @param system        answers system.get
  core::Result<void> open(ServiceParts parts, const RoleTraits& role, core::DeadLetters* queue_letters, core::Handler& system);
  /// Null: it runs elsewhere.
  services::logger::LoggerService* logger() const;
  void stop_tails();
  /// Behind the stop of whoever calls them, before what they use: mails that are being sent are noted, and what runs behind answers ends.
  core::awaitable<void> stop(core::StopOptions options);
};

}  // namespace flexi::apps
