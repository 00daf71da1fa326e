// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/snapshot_session.hpp"

#include <utility>

#include "connectors/sqlite/sources.hpp"
#include "runtime/async/wait_observer.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

struct ReadRelation {
  Address address;
  ReadOptions options;
};

class SqliteSnapshotSession final : public tables::SnapshotSession {
 public:
  SqliteSnapshotSession(std::vector<ReadRelation> relations, std::unique_ptr<Session> snapshot)
      : relations_(std::move(relations)), snapshot_(std::move(snapshot)) {}

  Result<rows::Schema> describe(std::size_t table) override {
    const auto& [address, options] = relations_[table];
    FLEXI_TRY(const auto relation, Relation::open(*snapshot_, address, options));
    return RowFormat(relation.table(), address.path).schema();
  }

  Result<std::string> definition(std::size_t table) override {
    constexpr const char* kSelect =
        "SELECT sql FROM sqlite_schema WHERE name = ?1 COLLATE NOCASE AND type <> 'trigger'";
    const auto& [address, options] = relations_[table];
    FLEXI_TRY(const auto found, address.about(snapshot_->texts(kSelect, {text_value(options.table)})));
    return found.empty() ? "" : found.front();
  }

  Result<void> scan(std::size_t table, core::Intake& intake) override {
    const auto& [address, options] = relations_[table];
    FLEXI_TRY(address.about(read_snapshot(*snapshot_, address, options, intake)));
    return core::ok();
  }

 private:
  const std::vector<ReadRelation> relations_;
  const std::unique_ptr<Session> snapshot_;
};

/// The thread that uses the session changes from table to table.
bool is_thread_stopping() {
  const auto* observer = runtime::WaitObserver::current();
  return observer && observer->is_stopping();
}

Result<tables::BegunSnapshot> begin_file_snapshot(const std::vector<ReadRelation>& relations,
                                                  const tables::SnapshotRequest&) {
  const auto& file = relations.front().address;
  FLEXI_TRY(auto snapshot, file.about(Session::open_snapshot(file.path, is_thread_stopping)));
  return tables::BegunSnapshot{.session = std::make_unique<SqliteSnapshotSession>(relations, std::move(snapshot))};
}

}  // namespace

Result<tables::BeginSnapshot> plan_snapshots(std::span<const drivers::Endpoint> sources) {
  std::vector<ReadRelation> relations;
  for (const auto& source : sources) {
    FLEXI_TRY(auto options, ReadOptions::of(source));
    FLEXI_TRY(auto address, Address::of(source));
    relations.push_back({std::move(address), std::move(options)});
  }
  return tables::BeginSnapshot(std::bind_front(begin_file_snapshot, std::move(relations)));
}

}  // namespace flexi::connectors::sqlite
