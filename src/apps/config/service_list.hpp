// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/policies/clock.hpp"
#include "services/broker/broker.hpp"
#include "stores/database.hpp"

namespace flexi::apps {

/// A service as the composition knows it. Its factory is in server/services.cpp.
struct Service {
  std::string_view
      name;  ///< its command, its setting in [peers], its row on the page; in containers its host is <name>-service
  std::string_view ports;      ///< on a host: the last two digits of 80.. (HTTP), 500.. (gRPC) and 50.. (RPC)
  std::string_view peers_doc;  ///< what its setting in [peers] says
  std::vector<std::string_view> actions;        ///< that it owns
  std::vector<std::string_view> administers{};  ///< what those that read or administer begin with: "logs."
  stores::Kept keeps = 0;                       ///< behind ports, each of which may lead to another database
  std::string_view get{}, known{};         ///< those of them that find its messages by their ids; empty: it keeps none
  services::broker::PayloadCheck check{};  ///< the rules of its payloads; none: every payload may go
  /// Whether an action that fails half-way may be tried another way.
  runtime::policies::Idempotent idempotent = runtime::policies::Idempotent::yes;
};

/// The only list: a service that is not here does not exist. Each may use those before it.
extern const std::vector<Service> kServices;
/// Null: there is none of this name.
const Service* find_service(std::string_view name);
/// Null: no service of ours owns it.
const Service* owner_of(std::string_view action);
/// Those that services own beyond the contract's: their payload is any JSON.
const std::vector<std::string>& added_actions();

}  // namespace flexi::apps
