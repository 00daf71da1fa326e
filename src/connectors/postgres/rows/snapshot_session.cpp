// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/rows/snapshot_session.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "connectors/postgres/database_reader.hpp"
#include "connectors/postgres/rows/scan_ranges.hpp"
#include "connectors/postgres/rows/server_clock.hpp"
#include "connectors/postgres/rows/single_read.hpp"
#include "connectors/postgres/rows/snapshot_catalog.hpp"
#include "connectors/postgres/source_connection.hpp"
#include "connectors/postgres/suggestions.hpp"
#include "core/error_codes.hpp"
#include "core/source.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::seconds kSessionTimeout{30};
constexpr const char* kUnlock = "ROLLBACK TO unlocked; RELEASE unlocked";

/// What the sessions of a snapshot share.
struct SnapshotPlan {
  std::shared_ptr<const std::vector<ScannedRelation>> relations;
  tables::SnapshotRequest request;
  /// An element is written only by describe(), which precedes all other use of its table.
  std::vector<std::optional<DescribedRelation>> described{};

  const TableAddress& server() const { return relations->front().address; }
};

class PostgresSnapshotSession final : public tables::SnapshotSession {
 public:
  explicit PostgresSnapshotSession(std::shared_ptr<SnapshotPlan> plan) : plan_(std::move(plan)) {}

  /// A pooler would close the server's connection of a client that leaves within a transaction.
  ~PostgresSnapshotSession() override {
    if (!is_pooled_ || connection_->is_broken()) return;
    connection_->set_bulk(false);
    (void)connection_->run("ROLLBACK", std::chrono::seconds(1));
  }

  /// @param idle is used if it still works; or null
  Result<void> connect(std::unique_ptr<pg::BlockingConnection> idle = nullptr) {
    constexpr auto kStallTimeout = core::Intake::kDefaultStallTimeout;
    if (idle && idle->is_alive() && configure_for_reading(*idle, plan_->server(), kStallTimeout)) {
      connection_ = std::move(idle);
    } else {
      idle.reset();
      FLEXI_TRY(connection_, connect_for_reading(plan_->server(), {}, kStallTimeout));
    }
    connection_->set_bulk(true);
    FLEXI_TRY(is_pooled_, connection_->is_pooled(kSessionTimeout));
    return core::ok();
  }

  /// None: it cannot be told.
  Result<std::optional<tables::CommitHorizon>> find_horizon() {
    FLEXI_TRY(auto clock, PostgresClock::open(std::bind_front(&PostgresSnapshotSession::run, this)));
    if (!clock) return std::optional<tables::CommitHorizon>();
    FLEXI_TRY(const auto horizon, tables::find_commit_horizon(*clock));
    return std::optional(horizon);
  }

  /// @param imported empty: it takes a new snapshot
  Result<void> begin(const std::string& imported) {
    auto sql = std::string("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;");
    if (!imported.empty()) sql += " SET TRANSACTION SNAPSHOT " + quoted_literal(imported) + ";";
    sql += RowScanner::common_settings() + "; SET LOCAL jit = off";
    // A pooler may have no session to spare, and would make us wait for one.
    if (plan_->request.sessions > 1 && !is_pooled_) {
      const auto exported = run(sql + "; SELECT pg_export_snapshot()");
      if (exported) exported_ = exported.value().text(0, 0);
      if (exported) return core::ok();
      if (connection_->is_broken() || !imported.empty()) return exported.error();
      FLEXI_TRY(run("ROLLBACK"));
    }
    FLEXI_TRY(run(sql + "; SELECT"));
    return core::ok();
  }

  /// If one table makes that fail, each is described when it is read.
  Result<void> read_catalog() {
    FLEXI_TRY(run("SAVEPOINT unlocked"));
    if (auto all = describe_relations(*connection_, *plan_->relations)) plan_->described = std::move(all).value();
    plan_->described.resize(plan_->relations->size());
    FLEXI_TRY(run(kUnlock));
    return core::ok();
  }

  bool reads_foreign_table() const {
    return std::ranges::any_of(plan_->described, [](const auto& relation) {
      return relation && relation->kind == 'f';
    });
  }

  Join share() const override {
    if (exported_.empty()) return nullptr;
    return [plan = plan_, snapshot = exported_]() -> Result<std::unique_ptr<SnapshotSession>> {
      auto session = std::make_unique<PostgresSnapshotSession>(plan);
      FLEXI_TRY(session->connect());
      FLEXI_TRY(session->begin(snapshot));
      return std::unique_ptr<SnapshotSession>(std::move(session));
    };
  }

  bool is_usable() override { return connection_->is_alive() && !connection_->has_failed_transaction(); }

  void keep_alive() override {
    connection_->set_bulk(false);
    (void)run("SELECT");
    connection_->set_bulk(true);
  }

  Result<rows::Schema> describe(std::size_t table) override {
    auto& described = plan_->described[table];
    if (described) return described->schema.schema();
    const auto& relation = (*plan_->relations)[table];
    Table found;
    const auto work = [&](RowScanner& scanner) -> Result<void> {
      FLEXI_TRY(scanner.run("SAVEPOINT unlocked"));
      auto& connection = *scanner.table().connection;
      const auto exists = relation.query.empty() ? found.describe(relation.address, connection) : core::ok();
      if (!exists) return with_suggested_table(exists.error(), connection, relation.address);
      FLEXI_TRY(scanner.describe());
      described = {.kind = found.kind, .has_children = found.has_children, .schema = scanner.row_schema()};
      FLEXI_TRY(scanner.run(kUnlock));
      return core::ok();
    };
    FLEXI_TRY(with_scanner(table, work));
    return described->schema.schema();
  }

  Result<std::string> definition(std::size_t table) override {
    const auto& described = *plan_->described[table];
    auto text = described.definition;
    if (text.empty() || (described.kind != 'v' && described.kind != 'm')) return text;
    // It locks the view's tables, so it is not read with the catalog.
    const auto work = [&](RowScanner& scanner) -> Result<void> {
      const auto view = "to_regclass(" + quoted_literal(scanner.address().table) + ")";
      FLEXI_TRY(const auto query, scanner.run("SAVEPOINT unlocked; SELECT coalesce(pg_get_viewdef(" + view + "), '')"));
      text += query.text(0, 0);
      FLEXI_TRY(scanner.run(kUnlock));
      return core::ok();
    };
    FLEXI_TRY(with_scanner(table, work));
    return text;
  }

  Result<std::vector<std::string>> split(std::size_t table, const std::optional<tables::CursorBound>& cursor) override {
    constexpr std::int64_t kPagesWorthAsking = 1'024;
    const auto& described = *plan_->described[table];
    // The estimate of a new table is 0, but with many tables the sessions are busy anyway.
    const bool may_be_large =
        described.pages >= kPagesWorthAsking || (!cursor && plan_->relations->size() <= plan_->request.sessions);
    std::vector<std::string> ranges;
    if (exported_.empty() || !may_be_large || (described.kind != 'r' && described.kind != 'p')) return ranges;
    const auto work = [&](RowScanner& scanner) -> Result<void> {
      FLEXI_TRY(scanner.run("SAVEPOINT unlocked"));
      auto& connection = *scanner.table().connection;
      auto found =
          cursor ? cursor_ranges(connection, scanner.address(), *cursor) : page_ranges(connection, scanner.address());
      if (found) ranges = std::move(found).value();  // the scan explains a failure
      FLEXI_TRY(scanner.run(kUnlock));
      return core::ok();
    };
    FLEXI_TRY(with_scanner(table, work));
    return ranges;
  }

  Result<void> scan(std::size_t table, core::Intake& intake) override {
    const auto& described = *plan_->described[table];
    const auto work = [&](RowScanner& scanner) -> Result<void> {
      auto selected = described.schema;
      selected.omit(intake.scan_request().omitted_columns);
      scanner.use_schema(std::move(selected));
      FLEXI_TRY(const auto bytes, lock(scanner, described, intake.diagnostics()));
      scanner.set_epilogue(std::string("; ") + kUnlock);
      return tables::read_in_snapshot(scanner, intake, cheap_order(scanner, bytes));
    };
    connection_->set_interrupted([&intake] { return intake.stopping(); });
    auto outcome = with_scanner(table, work);
    connection_->set_interrupted({});
    return outcome;
  }

 private:
  Result<pg::Rows> run(const std::string& sql) {
    auto rows = connection_->run(sql, kSessionTimeout);
    if (!rows) return about(plan_->server(), std::move(rows).error());
    return rows;
  }

  /// @param work sets the savepoint, and rolls back to it unless it fails
  Result<void> with_scanner(std::size_t table, const std::function<Result<void>(RowScanner&)>& work) {
    const auto& [address, query] = (*plan_->relations)[table];
    const auto& described = plan_->described[table];
    RowScanner scanner(address, {.connection = std::move(connection_), .kind = described ? described->kind : '\0'},
                       query);
    auto outcome = work(scanner);
    connection_ = std::move(scanner.table().connection);
    if (!outcome && !connection_->is_broken()) (void)run(kUnlock);
    return outcome;
  }

  /// With row_security off, the server refuses a statement that a policy would affect, also through a view.
  /// @return the bytes of the table, or 0
  static Result<std::int64_t> lock(RowScanner& scanner, const DescribedRelation& described,
                                   const core::Diagnostics& diagnostics) {
    auto& connection = *scanner.table().connection;
    std::vector<pg::ResultColumn> columns;
    const auto& known = scanner.row_schema().described();
    std::vector<std::string> names;
    for (const auto& column : known) names.push_back(pg::quoted_name(column.name));
    // The role may lack the privilege for an omitted column.
    const bool omits_columns = known.size() < described.schema.described().size();
    const auto selected = omits_columns ? RowScanner::list(names) : "*";
    const auto attempt = [&](const std::string& prologue) {
      const auto sql =
          prologue + "; " + scanner.own_settings() + "; SELECT " + selected + " FROM " + scanner.from() +
          " AS t LIMIT 0; SET LOCAL row_security = DEFAULT; " + select_migrated(scanner.address(), described);
      return connection.run(sql, RowScanner::kSilence, &columns);
    };
    auto checked = attempt("SAVEPOINT unlocked; SET LOCAL row_security = off");
    if (!checked && connection.state() == "42501") {
      checked = attempt("ROLLBACK TO unlocked");
      if (checked) diagnostics.report(hidden_rows_warning(scanner.address()));
    }
    const bool has_lost_column = !checked && omits_columns && connection.state() == "42703";
    if (!checked && !has_lost_column) return scanner.explain(std::move(checked).error());
    // A column that was added since does not concern the snapshot.
    const bool has_columns = checked && std::ranges::mismatch(known, columns).in1 == known.end();
    if (has_columns && checked.value().text(0, 0) == "f")
      return static_cast<std::int64_t>(std::strtoll(std::string(checked.value().text(0, 1)).c_str(), nullptr, 10));
    const auto error = core::unavailable("it was truncated or altered after the snapshot began");
    return core::with_code(tables::kSnapshotOutdated, about(scanner.address(), error));
  }

  /// Rows are usually stored in the order of an integer key. With another key, each row may cost a page.
  static tables::RowScan::Order cheap_order(const RowScanner& scanner, std::int64_t bytes) {
    constexpr std::int64_t kSmallTableBytes = 8 << 20;
    const auto& schema = scanner.schema();
    const bool is_numbered = !schema.key.empty() && schema.find(schema.key.front())->type == rows::Type::integer;
    return is_numbered || bytes < kSmallTableBytes ? scanner.key_order() : tables::RowScan::Order();
  }

  const std::shared_ptr<SnapshotPlan> plan_;
  std::unique_ptr<pg::BlockingConnection> connection_;
  bool is_pooled_ = false;
  std::string exported_;
};

Result<tables::BegunSnapshot>
begin_shared_snapshot(const std::shared_ptr<const std::vector<ScannedRelation>>& relations,
                      const std::shared_ptr<std::unique_ptr<pg::BlockingConnection>>& idle,
                      const tables::SnapshotRequest& request) {
  auto session =
      std::make_unique<PostgresSnapshotSession>(std::make_shared<SnapshotPlan>(SnapshotPlan{relations, request}));
  FLEXI_TRY(session->connect(std::move(*idle)));
  tables::BegunSnapshot begun;
  if (request.needs_horizon) {
    // If the connection has failed, so does the next statement.
    if (const auto horizon = session->find_horizon()) begun.horizon = horizon.value();
  }
  FLEXI_TRY(session->begin(""));
  FLEXI_TRY(session->read_catalog());
  begun.may_hide_writers = !begun.horizon || session->reads_foreign_table();
  begun.session = std::move(session);
  return begun;
}

}  // namespace

Result<tables::BeginSnapshot> plan_snapshots(tables::Database* listed, std::span<const drivers::Endpoint> sources) {
  auto relations = std::make_shared<std::vector<ScannedRelation>>();
  for (const auto& source : sources) {
    FLEXI_TRY(auto address, reader_address(source));
    relations->push_back({.address = std::move(address), .query = source.option("query")});
  }
  auto idle = std::make_shared<std::unique_ptr<pg::BlockingConnection>>(take_connection(listed));
  return tables::BeginSnapshot(std::bind_front(begin_shared_snapshot, std::move(relations), std::move(idle)));
}

}  // namespace flexi::connectors::postgres
