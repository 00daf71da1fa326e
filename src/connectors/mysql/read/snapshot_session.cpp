// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/read/snapshot_session.hpp"

#include <utility>

#include "connectors/mysql/read/lock_watch.hpp"
#include "connectors/mysql/read/page_prefetch.hpp"
#include "connectors/mysql/read/scanner.hpp"
#include "connectors/mysql/read/server_clock.hpp"
#include "core/error_codes.hpp"
#include "core/source.hpp"
#include "drivers/mysql/side_session.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

using Relations = std::shared_ptr<const std::vector<ReadOptions>>;

/// The server refuses to read a table that was truncated or rebuilt after the snapshot began. It does not notice that
/// another table has taken the name, as in an online migration, and would show the rows that this one had then.
std::string select_table_version(const std::string& table) {
  const auto where = " WHERE table_schema = DATABASE() AND table_name = " + literal(table);
  const auto columns =
      "SELECT group_concat(concat_ws(' ', column_name, column_type, is_nullable, "
      "column_default, generation_expression) ORDER BY ordinal_position) "
      "FROM information_schema.columns" +
      where;
  const auto view = "SELECT view_definition FROM information_schema.views" + where;
  return "SELECT create_time, (" + columns + "), (" + view + ") FROM information_schema.tables" + where;
}

class MysqlSnapshotSession final : public tables::SnapshotSession {
 public:
  /// @param spare_sessions how many more it may open
  MysqlSnapshotSession(Relations relations, std::size_t spare_sessions)
      : relations_(std::move(relations)), spare_sessions_(spare_sessions), described_(relations_->size()),
        versions_(relations_->size()) {}

  Result<void> connect() {
    FLEXI_TRY(connection_, open_read_session(server(), interrupted_));
    connection_->set_bulk(true);
    return connection_->allow_batches();
  }

  void find_horizon(tables::BegunSnapshot& begun) {
    const auto doubts = std::make_shared<runtime::DiagnosticLog>();
    MysqlClock clock([this](const std::string& sql) { return connection_->query(sql); }, core::Diagnostics(doubts));
    // If the connection has failed, so does the next statement.
    if (const auto horizon = tables::find_commit_horizon(clock)) begun.horizon = horizon.value();
    begun.may_hide_writers = !begun.horizon || !doubts->latest().empty();
  }

  /// Before begin(), so that a migration in between is noticed.
  Result<void> read_catalog() {
    std::vector<std::string> names, queries;
    for (const auto& relation : *relations_) {
      names.push_back(relation.address.table);
      queries.push_back(select_table_version(names.back()));
    }
    std::vector<drivers::mysql::Answer> answers;
    FLEXI_TRY(connection_->query_all(queries, answers));
    // If one table makes that fail, each is described when it is read.
    auto all = describe_tables(*connection_, names);
    for (std::size_t i = 0; i < names.size(); ++i) {
      versions_[i] = std::move(answers.at(i).rows);
      if (all && !all.value()[i].columns.empty()) described_[i] = std::move(all.value()[i]);
    }
    return core::ok();
  }

  /// Only a privileged user may turn off the binary log, to which this session writes nothing anyway.
  Result<void> prepare_unlocking() {
    if (!connection_->is_mariadb() || relations_->size() == 1) return core::ok();
    if (connection_->execute("SET sql_log_bin = 0")) return core::ok();
    FLEXI_TRY(const auto found, connection_->query(std::string(drivers::mysql::kSelectSessionId) + ", @@log_bin"));
    const auto& session = found.at(0);
    if (session[2] == "1") lock_watch_.emplace(server().login, drivers::mysql::SessionId{session[0], session[1]});
    return core::ok();
  }

  Result<void> begin() {
    FLEXI_TRY(prepare_unlocking());
    FLEXI_TRY(connection_->set_stall_timeout(core::Intake::kDefaultStallTimeout));
    const std::string statements[] = {"SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ",
                                      "START TRANSACTION WITH CONSISTENT SNAPSHOT", "SAVEPOINT unlocked"};
    std::vector<drivers::mysql::Answer> answers;
    return connection_->query_all(statements, answers);
  }

  bool is_usable() override { return has_snapshot_ && connection_->is_alive(); }

  void keep_alive() override {
    connection_->set_bulk(false);
    (void)connection_->execute("DO 0", std::chrono::seconds(30));
    connection_->set_bulk(true);
  }

  Result<rows::Schema> describe(std::size_t table) override {
    auto& described = described_[table];
    const auto keep = [&described](Scanner& scanner) -> Result<void> {
      described = scanner.table();
      return core::ok();
    };
    FLEXI_TRY(described ? core::ok() : with_scanner(table, keep));
    (*relations_)[table].zero_dates.apply(*described);
    return described->schema();
  }

  /// Without the time, which also changes when a table is only optimized.
  Result<std::string> definition(std::size_t table) override {
    const auto& version = versions_[table];
    return version.empty() ? "" : version[0][1] + version[0][2];
  }

  Result<void> scan(std::size_t table, core::Intake& intake) override {
    // InnoDB stores rows in the order of their key.
    const auto read = [&](Scanner& scanner) {
      const auto request = intake.scan_request();
      scanner.omit(request.omitted_columns);
      PagePrefetch prefetch(scanner, request.condition, request.prefers_order ? 0 : spare_sessions_);
      return tables::read_in_snapshot(scanner, intake, scanner.key_order(), [&prefetch] { prefetch.count_row(); });
    };
    intake_ = &intake;
    auto outcome = lock(table);
    if (outcome) outcome = with_scanner(table, read);
    intake_ = nullptr;
    const auto& name = (*relations_)[table].address.table;
    if (outcome && lock_watch_ && !name.empty()) lock_watch_->add_table(name);
    return outcome;
  }

 private:
  const Address& server() const { return relations_->front().address; }

  core::Error outdated(std::size_t table) const {
    const auto& name = (*relations_)[table].address.name;
    return core::with_code(tables::kSnapshotOutdated,
                           core::unavailable(name + ": it was truncated or altered after the snapshot began"));
  }

  Result<void> lock(std::size_t table) {
    const auto& address = (*relations_)[table].address;
    if (address.table.empty()) return core::ok();
    const auto version = address.named(lock_version(address.table));
    if (version && version.value() == versions_[table]) return core::ok();
    unlock();
    return version ? outdated(table) : version.error();
  }

  /// MySQL 8 shows a transaction the catalog of its snapshot, so another connection asks for the version, unless the
  /// server allows none.
  Result<drivers::mysql::Rows> lock_version(const std::string& table) {
    const std::string statements[] = {"SELECT 1 FROM " + quoted_name(table) + " LIMIT 0", select_table_version(table)};
    std::vector<drivers::mysql::Answer> answers;
    FLEXI_TRY(connection_->query_all(statements, answers));
    if (connection_->is_mariadb() || !connect_to_catalog()) return std::move(answers.at(1).rows);
    auto version = catalog_connection_->query(select_table_version(table));
    if (!version) catalog_connection_.reset();
    return version;
  }

  bool connect_to_catalog() {
    if (catalog_connection_ && catalog_connection_->is_alive()) return true;
    catalog_connection_.reset();
    auto opened = open_read_session(server(), interrupted_);
    if (opened) catalog_connection_ = std::move(opened).value();
    return catalog_connection_ != nullptr;
  }

  /// It fails if an error has ended the transaction.
  void unlock() { has_snapshot_ = connection_->execute("ROLLBACK TO unlocked").has_value(); }

  Result<void> with_scanner(std::size_t table, const std::function<Result<void>(Scanner&)>& work) {
    constexpr unsigned kDefinitionChanged = 1412;
    Scanner scanner((*relations_)[table], core::Intake::kDefaultStallTimeout);
    auto outcome = scanner.join_snapshot(std::move(connection_), interrupted_, described_[table]);
    if (outcome) outcome = work(scanner);
    connection_ = scanner.take_connection();
    if (!outcome && connection_->error_number() == kDefinitionChanged) outcome = outdated(table);
    unlock();
    return outcome;
  }

  const Relations relations_;
  const std::size_t spare_sessions_;
  std::vector<std::optional<Table>> described_;
  std::vector<drivers::mysql::Rows> versions_;  ///< from select_table_version()
  core::Intake* intake_ = nullptr;              ///< during a scan
  const std::function<bool()> interrupted_ = [this] { return intake_ && intake_->stopping(); };
  std::unique_ptr<Connection> connection_;
  std::unique_ptr<Connection> catalog_connection_;  ///< of lock_version(), or null
  bool has_snapshot_ = true;
  std::optional<LockWatch> lock_watch_;
};

Result<tables::BegunSnapshot> begin_consistent_snapshot(const Relations& relations,
                                                        const tables::SnapshotRequest& request) {
  const auto& server = relations->front().address;
  auto session = std::make_unique<MysqlSnapshotSession>(relations, request.sessions - 1);
  FLEXI_TRY(server.named(session->connect()));
  FLEXI_TRY(server.named(session->read_catalog()));
  tables::BegunSnapshot begun;
  if (request.needs_horizon) session->find_horizon(begun);
  FLEXI_TRY(server.named(session->begin()));
  begun.session = std::move(session);
  return begun;
}

}  // namespace

Result<tables::BeginSnapshot> plan_snapshots(std::span<const drivers::Endpoint> sources) {
  auto relations = std::make_shared<std::vector<ReadOptions>>();
  for (const auto& source : sources) {
    FLEXI_TRY(relations->emplace_back(), ReadOptions::of(source));
  }
  return tables::BeginSnapshot(std::bind_front(begin_consistent_snapshot, std::move(relations)));
}

}  // namespace flexi::connectors::mysql
