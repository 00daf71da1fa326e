// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "connectors/postgres/write/mirror.hpp"
#include "connectors/postgres/write/options.hpp"
#include "connectors/postgres/write/session.hpp"
#include "connectors/postgres/write/trigger_policy.hpp"

namespace flexi::connectors::postgres {

/// The definitions of a mirror's tables. A column may be altered, and a cast to its former type would change values, so
/// after a second they are compared with the catalog.
/// Lifetime/threads: the session's; the arguments of the constructor outlive it
class MirrorCatalog {
 public:
  MirrorCatalog(WriteSession& session, const WriteOptions& options, const TriggerPolicy& triggers)
      : session_(session), options_(options), triggers_(triggers) {}

  /// Definitions stay the same until the next transaction begins.
  void begin_transaction();
  /// Takes at most three round trips for all.
  /// @param names quoted
  core::Result<void> load(std::span<const std::string> names);
  /// Without columns if it does not exist.
  core::Result<const Mirror*> find(const std::string& name);
  /// Null unless it was found to exist.
  const Mirror* known(const std::string& name) const;
  void expire();
  void forget(const std::string& name) { entries_.erase(name); }
  void forget_all() { entries_.clear(); }

 private:
  struct Entry {
    std::unique_ptr<Mirror> mirror;
    std::string fingerprint;  ///< empty: none covers this table
    bool is_current = false;
  };
  struct Outdated {
    std::string name, fingerprint;
    std::int64_t oid = 0;
  };

  core::Result<std::vector<Outdated>> find_outdated(const std::vector<std::string>& names);
  core::Result<void> describe(const std::vector<Outdated>& tables);

  WriteSession& session_;
  const WriteOptions& options_;
  const TriggerPolicy& triggers_;
  std::map<std::string, Entry> entries_;
  std::chrono::steady_clock::time_point expired_at_{};
};

}  // namespace flexi::connectors::postgres
