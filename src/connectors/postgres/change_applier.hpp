// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>

#include "connectors/postgres/change_converter.hpp"
#include "connectors/postgres/pending_changes.hpp"
#include "connectors/postgres/sample_reader.hpp"
#include "connectors/postgres/trigger_policy.hpp"
#include "drivers/changes/change_event.hpp"

namespace flexi::connectors::postgres {

/// Turns change events into statements. Where nothing can observe their order within a transaction, the changes of each
/// table are sent together. Lifetime/threads: one thread; the arguments of the constructor outlive it
class ChangeApplier {
 public:
  static constexpr std::chrono::milliseconds kStatementTimeout{3'500};

  /// @param address without a table, each event goes to the table of its own name
  /// @param cursor null without a journal
  ChangeApplier(const TableAddress& address, Table& home, const WriteOptions& options, TriggerPolicy& triggers,
                const CursorRow* cursor, drivers::changes::DivergenceDetector& divergence)
      : address_(address), home_(home), options_(options), triggers_(triggers), cursor_(cursor),
        divergence_(divergence), parser_(options.events), converter_(options, divergence) {}

  /// Within a transaction, applies the first records.
  /// @return how many, or 0 if the first is a truncate that is not finished; invalid_argument if one of them is
  /// refused; any other error concerns the destination
  core::Result<std::size_t> apply(std::span<const core::Outgoing> records);

  /// What has ended the last apply().
  struct Obstacle {
    std::string table{}, sqlstate{};
    bool is_passed = false;  ///< the next attempt uses another statement
  };
  const Obstacle& obstacle() const { return obstacle_; }
  /// The oids of the tables that it has written lately.
  std::vector<std::int64_t> tables() const;
  void forget_definitions() { described_at_ = {}; }
  void note_rollback() { checked_sources_.clear(); }

 private:
  /// These two return false if the table is not empty yet.
  core::Result<bool> add(const core::Outgoing& outgoing);
  core::Result<bool> truncate(const Mirror& mirror);
  core::Result<void> check_source(const Mirror& mirror, drivers::changes::SourceMark mark);
  core::Result<void> check_samples(const Mirror& mirror, const auto& change, const core::Outgoing& outgoing,
                                   SampleKind kind);
  core::Result<void> take_samples();
  core::Result<void> check_keyless_snapshot(const Mirror& mirror, std::string_view lsn);
  core::Result<void> add_keyless(const drivers::changes::KeylessChange& change, const core::Outgoing& outgoing);
  core::Result<const Mirror*> mirror_of(const drivers::changes::ChangeEvent& event);
  core::Result<void> enqueue(const Mirror& mirror, PendingChanges::Operation operation);
  /// For the converted row. @param is_new no row has its key, unless another flow or snapshot has written it
  PendingChanges::Operation write_operation(const Mirror& mirror, bool is_new) const;
  /// Sends at least the changes that must precede a statement on this table.
  core::Result<void> flush(const Mirror& mirror);
  core::Result<void> flush_all();
  core::Result<void> send(const Mirror& mirror, PendingChanges& changes);
  /// Also takes the snapshot rows at the start of `following`, which it converts while the server stores the earlier
  /// ones. @return how many
  core::Result<std::size_t> copy(const Mirror& mirror, PendingChanges& changes,
                                 std::span<const core::Outgoing> following);
  /// Starts that for the last table, once it has a chunk of rows.
  core::Result<std::size_t> copy_snapshot(std::span<const core::Outgoing> following);
  /// Runs no statement. @return false: it is not a further snapshot row of the last table
  bool add_snapshot_row(const core::Outgoing& outgoing, PendingChanges& changes);
  core::Error explain(const Mirror& mirror, const Target& target, std::string sqlstate, core::Error error);
  /// Gives existing rows their new values of identity columns that are GENERATED ALWAYS, which can be inserted, but not
  /// updated.
  core::Result<void> update_identities(const Mirror& mirror, const Target& target, Columns columns,
                                       const ColumnArrays& rows);
  core::Result<void> update_partly(const Mirror& mirror, bool is_insert);
  core::Result<pg::Rows> execute(const Mirror& mirror, const Target& target, const std::string& sql,
                                 const std::vector<pg::Value>& values);

  const TableAddress& address_;
  Table& home_;  ///< has the connection of the current delivery
  const WriteOptions& options_;
  TriggerPolicy& triggers_;
  const CursorRow* const cursor_;
  drivers::changes::DivergenceDetector& divergence_;
  drivers::changes::ChangeParser parser_;
  ChangeConverter converter_;
  std::map<std::pair<std::string, std::string>, Mirror> mirrors_;  ///< by the events' schema and table
  std::chrono::steady_clock::time_point described_at_{}, deadline_{};
  std::map<const Mirror*, std::string> checked_snapshots_;  ///< their LSNs, in this transaction
  std::set<std::pair<const Mirror*, drivers::changes::SourceMark>> checked_sources_;
  std::map<const Mirror*, PendingChanges> pending_;
  decltype(mirrors_)::const_pointer last_mirror_ = nullptr;
  std::set<std::string> tables_with_duplicates_;  ///< COPY has met a known key
  Obstacle obstacle_;
};

}  // namespace flexi::connectors::postgres
