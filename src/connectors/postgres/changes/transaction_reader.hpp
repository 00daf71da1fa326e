// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/postgres/changes/migration_watch.hpp"

namespace flexi::connectors::postgres {

/// Turns the messages of transactions into events, and advances the position.
/// Lifetime/threads: the source's thread; the capture outlives it
class TransactionReader {
 public:
  /// @param push called when the intake's batch is full
  TransactionReader(Capture& capture, MigrationWatch& migrations, std::function<core::Result<void>()> push)
      : capture_(capture), migrations_(migrations), writer_(capture.intake, capture.position), push_(std::move(push)) {}

  /// @param message any but a keepalive; its cells may be changed
  core::Result<void> read(StreamMessage& message);
  bool in_transaction() const { return transaction_.transaction != 0; }
  /// The last message was not read, because its table was renamed or needs a new snapshot.
  bool must_restart() const { return must_restart_ || migrations_.must_restart(); }

 private:
  struct Relation {
    CapturedTable* table;
    std::vector<RelationColumn> columns;  ///< as the server sends them
    bool has_full_identity, has_other_name;
    Lsn snapshot_lsn;
    std::uint32_t partition = 0;  ///< that the server has described with it, in this transaction
    bool is_resolved = false;     ///< the following members are set
    RowLayout layout{};
    std::vector<std::ptrdiff_t> generated{};  ///< indexes into `columns`, descending
    std::map<std::uint32_t, TableState::Labels> labels{};
  };

  void describe(const StreamMessage& message);
  /// @return null: this transaction's changes of the table are skipped
  core::Result<Relation*> find_relation(std::uint32_t oid);
  core::Result<void> resolve(Relation& relation);
  core::Result<std::vector<std::string>> resolve_key(const Relation& relation);
  /// Nothing else in the stream shows that an enum has changed.
  core::Result<void> check_labels(Relation& relation, const StreamMessage& message);
  core::Result<void> read_row(StreamMessage& message);
  core::Result<void> read_key_change(const Relation& relation, StreamMessage& message);
  core::Result<void> wait_until_visible(std::chrono::steady_clock::time_point deadline =
                                            std::chrono::steady_clock::time_point::max());
  /// Fills the unchanged cells from the table, if it still has the row. They view the result.
  core::Result<pg::Rows> fetch_unchanged(const Relation& relation, Tuple& row);
  /// @param layout null: the table is not captured, and only the ordinal advances
  core::Result<void> add(const RowLayout* layout, RowEvent event);

  Capture& capture_;
  MigrationWatch& migrations_;
  EventWriter writer_;
  const std::function<core::Result<void>()> push_;
  std::map<std::uint32_t, Relation> relations_;
  RowEvent transaction_;           ///< what its events have in common, and the last ordinal
  Relation* described_ = nullptr;  ///< since the last change
  bool must_restart_ = false;
};

}  // namespace flexi::connectors::postgres
