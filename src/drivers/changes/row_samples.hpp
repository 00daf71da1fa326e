// SPDX-License-Identifier: Apache-2.0
#pragma once

// Detects that one table of an SQL mirror was restored or emptied, which the database's cursor row does not show. Each
// transaction reads back one row that it has changed in each table, and the next one on that table expects the same
// result. Unlike a table's id, a row survives VACUUM and dumps. A deleted row is weak evidence, because an old backup
// may lack it too. So after a delete, earlier samples are read too, up to the first that has a row. In a table without
// a key, finding a row would take a scan, so its sample is a limited count.
//
// Invariant: a table's samples, up to the first that has a row, show it after our last commit. The others are read
// again before they are compared.
// Invariant: if a commit's outcome was lost, its records come again, and all samples are dropped.
// Format: a JSON object with "DEFINITION ROW QUERY" for each table, newest first. The two digests are decimal. Earlier
// samples repeat their table's name.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/diagnostics.hpp"
#include "core/flow_fwd.hpp"
#include "core/result.hpp"
#include "drivers/changes/change_event.hpp"

namespace flexi::drivers::changes {

/// Lifetime/threads: the destination's
class RowSamples {
 public:
  static constexpr std::size_t kMaxStoredBytes = 32 << 10;

  /// A table, within the current transaction.
  struct Reader {
    std::uint64_t definition = 0;  ///< a digest of what decides whether a query is valid, and how its values look
    /// @return a digest of the result, which is 0 without a row; none: the table cannot be sampled
    std::function<core::Result<std::optional<std::uint64_t>>(const std::string& query)> read{};
  };

  /// @param diagnostics outlives it
  explicit RowSamples(const core::Diagnostics& diagnostics) : diagnostics_(diagnostics) {}

  /// Starts a transaction.
  /// @param is_only_writer otherwise nothing is sampled
  void begin(bool is_only_writer);
  /// Before each upsert or delete is written.
  /// @return whether check() must follow
  bool note(const std::string& table, const ChangeEvent& event, const core::Outgoing& outgoing);
  bool note(const std::string& table, const KeylessChange& change, const core::Outgoing& outgoing);
  /// Warns if a sampled row has changed. An error is `unavailable`, as in take().
  core::Result<void> check(const std::string& table, const Reader& reader);
  /// For each table, the change whose row take() should read, once all are written.
  std::vector<const core::Outgoing*> last_changes() const;
  core::Result<void> take(const std::string& table, const Reader& reader, std::string query);
  /// What check() and take() are likely to read, so that a server can be asked for many tables at once.
  std::vector<std::string> queries_to_check(const std::string& table, std::uint64_t definition) const;
  std::vector<std::string> queries_to_take(const std::string& table, std::uint64_t definition,
                                           const std::string& query) const;
  /// What take() reads of a table without a key.
  /// @param from the table, as SQL
  static std::string count_query(const std::string& from);
  void commit();

  /// Before a migration or a truncate.
  void forget(const std::string& table);
  void clear() { samples_.clear(); }

  /// The newest samples that fit into kMaxStoredBytes. Empty: there are none.
  std::string str() const;
  void resume(std::string_view stored);

 private:
  struct Sample {
    std::uint64_t definition = 0, row = 0;
    std::string query{};
  };
  struct TableSamples {
    std::vector<Sample> newest_first{};
    std::int64_t sequence = 0;
  };
  struct RowChange {
    const core::Outgoing* outgoing = nullptr;
    std::uint64_t key = 0;  ///< a digest
    bool inserts = false, removes = false;
  };
  struct TableChanges {
    std::vector<RowChange> rows{};
    std::optional<TableSamples> samples{};
  };

  bool note(const std::string& table, const RowChange& change, bool is_snapshot);
  core::Result<std::optional<std::uint64_t>> read(const std::string& table, const Reader& reader,
                                                  const std::string& query);
  core::Result<void> keep_earlier(const std::string& table, const Reader& reader, std::vector<Sample>& taken);
  static const core::Outgoing* best_evidence(const std::vector<RowChange>& changes);

  const core::Diagnostics& diagnostics_;
  std::map<std::string, TableSamples> samples_;
  std::map<std::string, TableChanges> changes_;  ///< of the current transaction
  std::int64_t sequence_ = 0;
  bool is_enabled_ = false;
};

}  // namespace flexi::drivers::changes
