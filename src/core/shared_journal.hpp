// SPDX-License-Identifier: Apache-2.0
#pragma once

// A journal that several processes use at once. The database decides every race, and its clock decides when a process
// has expired.
//
// Flow and cursor rows have a version, which increases with every change. A restart or failover of the database may
// have lost commits, so it voids all leases, and this object then raises the generation in the versions' higher bits.

#include <chrono>

#include "core/journal.hpp"

namespace flexi::core {

/// One process of a cluster.
struct NodeRow {
  std::string id{}, name{};
  std::vector<RowId> configured{};  ///< the sources and cursors that its settings name
  std::vector<RowId> offered{};     ///< those that it can run now
  std::string report{};             ///< the status of those that it runs
  // Set by the journal.
  std::chrono::milliseconds silent_for{0};
  bool expired = false;  ///< others may take its leases
};

struct Members {
  std::vector<NodeRow> nodes{};    ///< in ascending order of id
  std::vector<LeaseRow> leases{};  ///< in ascending order of endpoint and slot
};

/// Lifetime/threads: any thread; every call blocks for a bounded time
class SharedJournal : public Journal {
 public:
  static constexpr int kGenerationShift = 48;

  /// Excludes the other writers of some flows, in all processes, until this thread's next commit or until it is
  /// destroyed. If its holder stalls, it is taken away, and that commit fails.
  struct Lock {
    virtual ~Lock() = default;
    Snapshot state;  ///< the flows and their cursors
  };
  struct Changes {
    Snapshot state;                  ///< the flows and cursors that have changed since the previous poll
    std::int64_t configuration = 0;  ///< changes with the set of endpoints, their identities and their pauses
    std::string membership{};  ///< changes with the leases, and when a process joins, expires or offers something else
  };

  /// @param flows empty: all, including those that do not exist yet
  virtual Result<std::unique_ptr<Lock>> lock(std::span<const RowId> flows) = 0;
  /// As commit().
  /// @return the flows and cursors that it has changed; conflict if a fence is stale or a released row is gone
  virtual Result<Snapshot> commit_and_read(const Transaction& transaction) = 0;
  /// One query, however many flows there are.
  virtual Result<Changes> poll() = 0;
  /// Stores this process's row, which expires after `lease`, and deletes those that expired more than `forget_after`
  /// ago.
  virtual Result<Members> heartbeat(const NodeRow& self, std::chrono::milliseconds lease,
                                    std::optional<std::chrono::milliseconds> forget_after) = 0;
  /// Gives each lease to its `node` under a new token, if it still has the given token (0: it does not exist), and is
  /// free, expired or held by `self`.
  /// @return those that have changed
  virtual Result<std::vector<LeaseRow>> change_leases(const std::string& self, std::span<const LeaseRow> leases) = 0;
  /// The rows of all slots of a source, in ascending order of serial.
  /// @param first_serials by slot; later slots are read from their beginning
  virtual Result<std::vector<SeenRow>> load_seen_from(RowId source, std::span<const std::int64_t> first_serials) = 0;

  Result<void> commit(const Transaction& transaction) final {
    FLEXI_TRY(commit_and_read(transaction));
    return ok();
  }
};

}  // namespace flexi::core
