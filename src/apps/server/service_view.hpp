// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "apps/config/role.hpp"
#include "apps/server/process.hpp"
#include "apps/server/ways.hpp"
#include "mailers/smtp/smtp_probe.hpp"
#include "services/broker/replica.hpp"

namespace flexi::apps {

/// What every service says of itself and of its stores: those of this process, and each replica of those that the broker finds elsewhere.
/// Lifetime/threads: found() before the first question; questions from any thread
class ServiceView {
 public:
  ServiceView(const Settings& settings, const RoleTraits& role, Process& process);

  /// A service elsewhere. Its replicas answer system.get.
  void found(std::string_view service, services::broker::FindReplicas replicas);
  /// [{"service","address","version","uptime_seconds","readiness","stores":[…]}]; who can't be asked has {"service","address","error"}.
  core::awaitable<core::Result<std::string>> to_json(core::CallContext context);

 private:
  struct Store {
    std::string name, kind, address;
    std::string part;  ///< of the readiness, which says whether it is well; empty: the SMTP server, which is asked
  };
  struct Local {
    std::string_view service;
    std::vector<Store> stores;
  };
  struct Elsewhere;
  core::awaitable<std::string> row_of(const Local& local, core::CallContext context);
  core::awaitable<std::vector<std::string>> ask_elsewhere(core::CallContext context);

  Process& process_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::unique_ptr<mailers::smtp::SmtpProbe> smtp_;
  std::vector<Local> here_;
  std::map<std::string_view, services::broker::FindReplicas> elsewhere_;
};

}  // namespace flexi::apps
