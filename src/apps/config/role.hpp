// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "stores/database.hpp"

namespace flexi::apps {

/// What a process is, by its command: everything in one, or one part of a cluster. That of a service has its name.
struct Role {
  std::string_view command;  ///< `flexiconnect <command>`; empty: no command at all
  static const Role all_in_one, broker, listener, front_end;
  friend bool operator==(const Role&, const Role&) = default;
};
inline constexpr Role Role::all_in_one{""}, Role::broker{"broker"}, Role::listener{"listener"}, Role::front_end{"front-end"};

// Services that others need by name: who takes log entries, and who knows whose a token is.
inline constexpr std::string_view kLogger = "logger", kAuthentication = "authentication";

/// What the defaults are for: a host, where all services share one address, or a container, where each has one of its own.
enum class Profile { host, container };

/// A role, the ports it listens on where nothing else is said, and what it is made of.
struct RoleTraits {
  std::string_view command{};
  std::string what{};
  std::string http{}, grpc{}, rpc{};          ///< default addresses on a host; empty: it has no such listener
  std::set<std::string_view> services{};      ///< that run here, by name
  stores::Kept keeps = 0;                     ///< what they keep
  bool broker = false, listener = false, page = false;
  bool runs(std::string_view service) const { return services.contains(service); }
  /// Addresses where nothing else is said. Empty: it has no such listener. Source: the contract's ports of services
  std::string http_listen(Profile profile) const { return profile == Profile::container ? "0.0.0.0:80" : http; }
  std::string grpc_listen(Profile profile) const { return profile == Profile::container && !grpc.empty() ? "0.0.0.0:50001" : grpc; }
  std::string rpc_listen(Profile profile) const { return profile == Profile::container && !rpc.empty() ? "0.0.0.0:5001" : rpc; }
};

/// Those of the services come from their list, in service_list.cpp.
const std::vector<RoleTraits>& all_roles();
const RoleTraits& traits_of(Role role);

}  // namespace flexi::apps
