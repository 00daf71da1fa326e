// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/result.hpp"

namespace flexi::drivers::postgres {

/// A connection string, taken apart by libpq. Source: PostgreSQL manual, 34.1.1 (connection strings)
struct Conninfo {
  using Values = std::map<std::string, std::string>;
  struct Host {
    std::string name;     ///< empty or a folder: a Unix socket
    std::string address;  ///< given with hostaddr: nothing is to be resolved
    std::string port;
    /// A name that must be looked up before libpq connects, which would block the loop over it.
    bool wants_resolving() const;
  };

  Values values;
  std::vector<Host> hosts;  ///< at least one
  std::string session{};    ///< target_session_attrs: which of the hosts will do; empty: nobody said
  /// What is said in place of hosts and database where these may be parts of a password; empty: they may be shown.
  std::string unshown{};

  /// @return invalid_argument that says what would be right, without repeating anything of it
  static core::Result<Conninfo> parse(const std::string& dsn);
  /// "host:port/database", or what stands in its place: what messages and logs say.
  std::string where() const;
};

}  // namespace flexi::drivers::postgres
