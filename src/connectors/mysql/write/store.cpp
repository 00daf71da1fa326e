// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "connectors/mysql/mysql.hpp"
#include "connectors/mysql/options.hpp"
#include "connectors/mysql/write/alteration.hpp"
#include "connectors/mysql/write/column_types.hpp"
#include "connectors/mysql/write/cursor_table.hpp"
#include "connectors/mysql/write/hidden_references.hpp"
#include "connectors/mysql/write/hidden_triggers.hpp"
#include "connectors/mysql/write/merge_dialect.hpp"
#include "connectors/mysql/write/own_types.hpp"
#include "connectors/mysql/write/references.hpp"
#include "connectors/mysql/write/registry.hpp"
#include "connectors/mysql/write/structure.hpp"
#include "connectors/mysql/write/surrogate_key.hpp"
#include "connectors/mysql/write/target_table.hpp"
#include "drivers/endpoint/connection_pool.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/write/destination.hpp"
#include "tables/write/replacement.hpp"
#include "tables/write/seals.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

std::string pool_key_of(const drivers::mysql::Login& login) {
  return quoted_names(std::vector{login.user, login.password, login.database, login.sslmode, login.sslrootcert,
                                  login.sslcert, login.sslkey});
}

std::uint64_t sample_digest(const drivers::mysql::Rows& rows) {
  std::uint64_t digest = 0;
  for (const auto& row : rows)
    for (const auto& cell : row) digest = runtime::murmur64(cell, digest + 1);
  return digest;
}

class MysqlStore final : public tables::TableStore, public tables::ReplacingStore, public tables::SealingStore {
 public:
  explicit MysqlStore(WriteOptions options)
      : options_(std::move(options)), pool_(login().host + ":" + std::to_string(login().port), pool_key_of(login())) {}

  /// Batches are large, because each delivery begins with about ten queries.
  Traits traits() const override {
    return {.ddl_commits = true,
            .fires_triggers = options_.triggers == "all",
            .storage = {.max_digits = 65, .max_scale = 30, .rounds_times = true},
            .max_batch_records = 65'536,
            .engine = kEngine,
            .enforces_sizes = true,
            .limits = kTypeLimits};
  }

  tables::StructureDialect* structure() override { return structure_.get(); }

  Result<void> connect(const core::Diagnostics& diagnostics) override {
    diagnostics_ = diagnostics;
    FLEXI_TRY(start_session(pool_.borrow().connection));
    FLEXI_TRY(session_->configure(!options_.is_mirror()));
    FLEXI_TRY(forbids_triggers() ? hidden_triggers_.watch(*session_, login().database, diagnostics) : core::ok());
    if (is_durable_.has_value()) return core::ok();
    FLEXI_TRY(const auto setting, session_->query("SELECT @@innodb_flush_log_at_trx_commit IN (0, 2)"));
    is_durable_ = setting.at(0)[0] != "1";
    report_durability();
    return core::ok();
  }

  Result<bool> connect_to_probe() override {
    FLEXI_TRY(start_session(nullptr));
    return true;
  }

  Result<void> release() override {
    FLEXI_TRY(session_->release());
    session_.reset();
    pool_.give_back(std::move(connection_));
    return core::ok();
  }

  void disconnect() override {
    session_.reset();
    connection_.reset();
    column_types_.reset();
    pool_.discard();
  }

  Result<bool> try_lock_writer(const std::string& writer) override {
    if (has_writer_lock_) return true;
    FLEXI_TRY(const auto lock,
              session_->query("SELECT get_lock(" + literal(writer) + ", 0), is_used_lock(" + literal(writer) + ")"));
    lock_holder_ = lock.at(0)[1];
    has_writer_lock_ = lock.at(0)[0] == "1";
    return has_writer_lock_;
  }

  Result<void> seize_writer(const std::string& writer) override {
    (void)session_->execute("KILL " + lock_holder_);  // fails if it has just ended
    FLEXI_TRY(const auto lock, session_->query("SELECT get_lock(" + literal(writer) + ", 3)"));
    if (lock.at(0)[0] == "1") return core::ok();
    return core::unavailable("waiting for the end of connection " + lock_holder_ +
                             ", which was writing for this destination");
  }

  Result<void> lock_definition(const std::string& table) override {
    described_.clear();
    entries_.clear();
    return mysql::lock_definition(*session_, table);
  }

  Result<void> begin() override { return session_->defer("BEGIN"); }
  Result<Counts> finish_writes() override {
    FLEXI_TRY(session_->finish_write());
    FLEXI_TRY(hidden_triggers_.check(*session_));
    return Counts{.skipped = session_->take_skipped_rows()};
  }
  Result<void> commit() override { return session_->execute("COMMIT"); }
  Result<void> roll_back() override {
    if (connection_->is_broken()) return core::unavailable("the connection is lost");
    return session_->roll_back();
  }

  Result<tables::WriterCursors> load_cursors(const std::string& prefix) override {
    return mysql::load_cursors(*session_, prefix);
  }
  Result<void> save_cursor(const std::string& name, const tables::WriterCursor& cursor) override {
    return mysql::save_cursor(*session_, name, cursor);
  }
  Result<tables::RegistryEntry> load_entry(const std::string& table) override {
    if (!options_.create) return tables::RegistryEntry();  // such a user needs no privilege on the registry
    if (auto fetched = entries_.extract(table)) return std::move(fetched.mapped());
    FLEXI_TRY(auto entries, load_entries(*session_, {&table, 1}));
    return std::move(entries.front());
  }
  Result<void> save_entry(const std::string& table, const tables::RegistryEntry& entry) override {
    return mysql::save_entry(*session_, table, entry);
  }
  Result<void> note_other_writer(std::span<const std::string> names, std::string_view label) override {
    return register_other_writer(*session_, names, label);
  }

  Result<std::vector<std::string>> seal_tables() override {
    FLEXI_TRY(const auto found,
              session_
                  ->query("SELECT 1 FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = " +
                          literal(tables::kSealTable)));
    const bool exists = !found.empty();
    return exists ? std::vector<std::string>{tables::kSealTable} : std::vector<std::string>();
  }
  std::string seal_table_statement(const std::string& name) const override {
    return SealingStore::seal_table_statement(name) + " ENGINE = InnoDB COLLATE utf8mb4_bin";
  }

  core::Error missing_table(const std::string& table) override {
    return no_such_table(table, table_names(*connection_));
  }

  Result<void> prefetch(std::span<const std::string> names) override {
    entries_.clear();
    FLEXI_TRY(describe_unknown(names));
    if (!options_.create) return core::ok();
    FLEXI_TRY(auto entries, load_entries(*session_, names));
    for (std::size_t i = 0; i < names.size(); ++i) entries_[names[i]] = std::move(entries[i]);
    return core::ok();
  }

  Result<tables::TableDefinition> describe(const std::string& name) override {
    FLEXI_TRY(const auto* table, find(name));
    return definition_of(*table);
  }

  Result<std::unique_ptr<tables::TargetTable>> open(const std::string& name, const rows::Schema* source) override {
    FLEXI_TRY(const auto* table, find(name));
    FLEXI_TRY(check_triggers(name));
    return make_target_table(*session_, *table, source, options_.round);
  }

  Result<bool> has_rows(const std::string& table) override { return session_->has_rows(table); }
  Result<void> scan_texts(const std::string& table, const std::string& column, const VisitText& visit) override {
    FLEXI_TRY(session_->finish_write());
    const auto name = quoted_name(column);
    bool continues = true;
    // Stopping would break the connection.
    const auto visit_row = [&](std::span<const drivers::mysql::Cell> row) {
      continues = continues && (!row[0] || visit(*row[0]));
      return true;
    };
    return connection_->stream("SELECT " + name + " FROM " + quoted_name(table), visit_row, std::chrono::hours(1));
  }
  /// The server spells out each name in a definition, but shows that only with SHOW VIEW.
  Result<std::vector<std::string>> views_on(const std::string& table, const std::string& column) override {
    const auto names = [](const std::string& name) { return "instr(view_definition, " + literal(name) + ") > 0"; };
    FLEXI_TRY(const auto rows, session_->query("SELECT table_name FROM information_schema.views WHERE " +
                                               names(quoted_name(login().database) + "." + quoted_name(table)) +
                                               " AND " + names(quoted_name(column)) +
                                               " OR view_definition = '' AND table_schema = DATABASE() ORDER BY 1"));
    std::vector<std::string> views;
    views.reserve(rows.size());
    for (const auto& row : rows) views.push_back(row[0]);
    return views;
  }
  Result<void> clear(const std::string& table) override { return session_->run_ddl(clear_statement(table)); }
  Result<std::vector<tables::SampleDigest>> read_samples(std::span<const std::string> queries) override {
    FLEXI_TRY(session_->finish_write());
    std::vector<tables::SampleDigest> digests;
    while (digests.size() < queries.size()) {
      std::vector<drivers::mysql::Answer> answers;
      const auto asked = connection_->query_all(queries.subspan(digests.size()), answers);
      for (const auto& answer : answers) digests.emplace_back(sample_digest(answer.rows));
      if (asked) break;
      if (asked.error().kind != core::ErrorKind::permission_denied) return asked.error();
      digests.emplace_back();
    }
    return digests;
  }

  Result<Texts> select_texts(const std::string& sql, int) override { return session_->query_long(sql); }
  std::string text_literal(std::string_view text) const override { return literal(text); }

  Result<void> check_new_column(std::string_view name, std::size_t index) const override {
    return mysql::check_new_column(name, index);
  }

  Result<bool> holds_native_type(const std::string& name, const tables::TargetColumn& stored,
                                 const rows::Column& declared) override {
    FLEXI_TRY(const auto* table, find(name));
    const auto& column = table->columns.at(stored.index);
    const auto key_size = key_size_for(column.name, table->key);
    return has_general_type(column, *stored.nearest, key_size) ||
           holds_values_of(column, column_of_type(declared.native_type));
  }

  Result<void> alter(const tables::TableDefinition& definition, const tables::Alteration& alteration) override {
    FLEXI_TRY(const auto* table, find(definition.name));
    FLEXI_TRY(check_parsed_texts(alteration));
    if (!column_types_) {
      FLEXI_TRY(column_types_, ColumnTypes::of(*session_));
    }
    auto clauses = clauses_of(alteration, *table, *column_types_);
    FLEXI_TRY(fit_surrogate_key(*session_, *table, alteration, clauses));
    return run_clauses(*table, clauses);
  }

  Result<void> rename_columns(const std::string& name, const Renames& renames) override {
    FLEXI_TRY(const auto* table, find(name));
    std::vector<std::string> clauses;
    for (const auto& [from, to] : renames)
      clauses.push_back("RENAME COLUMN " + quoted_name(from) + " TO " + quoted_name(to));
    return run_clauses(*table, clauses);
  }

  Result<std::optional<std::string>> run_long(const std::string& sql) override {
    FLEXI_TRY(const auto rows, session_->query_long(sql));
    return rows.empty() ? std::nullopt : std::optional(rows[0][0]);
  }
  Result<void> defer(const std::string& sql) override { return session_->defer(sql); }
  Result<std::vector<tables::Reference>> references(std::span<const std::string> names) override {
    return read_references(*session_, names);
  }
  void note_references(std::span<const std::string> names, std::span<const tables::Reference> visible) override {
    std::vector<std::string> referenced;
    for (const auto& reference : visible)
      if (reference.parent) referenced.push_back(names[*reference.parent]);
    hidden_references_.begin_transaction(std::move(referenced));
  }
  Result<void> begin_replacing() override {
    report_durability();
    return session_->defer("SET foreign_key_checks = 0, innodb_lock_wait_timeout = 30");
  }
  /// Under READ COMMITTED, a delete would not keep out another replacement.
  Result<void> lock_rows(const std::string& table) override {
    // The connection on which bulk failed, which a proxy may have closed, keeps the lock until its DELETE is undone.
    FLEXI_TRY(mysql::lock_definition(*session_, table, /*waits_long=*/bulk_support_ == BulkSupport::fails));
    return watch_keys(table, /*loses_keys=*/true);
  }
  Result<void> watch_keys(const std::string& table, bool loses_keys) override {
    FLEXI_TRY(const auto* described, find(table));
    if (!loses_keys && described->unique_keys.size() <= 1) return core::ok();
    FLEXI_TRY(session_->finish_write());
    return hidden_references_.examine(*connection_, *described, diagnostics_);
  }
  Result<void> end_replacing() override {
    FLEXI_TRY(session_->finish_write());
    return hidden_references_.report_removed_keys(*connection_, diagnostics_);
  }

  tables::ReplacingStore* replacing() override { return this; }
  tables::MergeDialect& merge_dialect() override { return *merge_; }

  std::string quote(std::string_view name) const override { return quoted_name(name); }
  std::string clear_statement(const std::string& table) const override { return "TRUNCATE " + quoted_name(table); }
  std::string cursor_statement(const std::string& name, std::int64_t offset) const override {
    return "REPLACE INTO flexiconnect_cursors VALUES (" + literal(name) + ", " + std::to_string(offset) + ", 0)";
  }
  tables::SnapshotMark snapshot_mark(const std::string& table, const std::string& lsn) const override {
    return {std::to_string(runtime::murmur64(lsn + ":" + table))};
  }

 private:
  struct Described {
    Table table;
    std::string trigger;  ///< one that is forbidden, or empty
  };

  const drivers::mysql::Login& login() const { return options_.address.login; }
  bool forbids_triggers() const { return options_.is_mirror() && options_.triggers != "all"; }

  /// @param connection null: it opens one
  Result<void> start_session(std::unique_ptr<Connection> connection) {
    described_.clear();
    entries_.clear();
    has_writer_lock_ = false;
    connection_ = std::move(connection);
    if (!connection_) {
      FLEXI_TRY(connection_, options_.address.connect());
      FLEXI_TRY(connection_->allow_batches());
    }
    session_.emplace(*connection_, bulk_support_);
    return core::ok();
  }

  Result<void> describe_unknown(std::span<const std::string> names) {
    std::vector<std::string> unknown, queries;
    for (const auto& name : names) {
      if (described_.contains(name)) continue;
      unknown.push_back(name);
      if (forbids_triggers())
        queries.push_back("SELECT trigger_name FROM information_schema.triggers WHERE "
                          "event_object_schema = DATABASE() AND event_object_table = " +
                          literal(name));
    }
    if (unknown.empty()) return core::ok();
    FLEXI_TRY(const auto triggers, session_->query_all(queries));
    FLEXI_TRY(auto found, describe_tables(*connection_, unknown));
    for (std::size_t i = 0; i < unknown.size(); ++i) {
      const bool has_trigger = forbids_triggers() && !triggers.at(i).rows.empty();
      described_[unknown[i]] = {.table = std::move(found[i]), .trigger = has_trigger ? triggers[i].rows[0][0] : ""};
    }
    return core::ok();
  }

  /// @return without columns if it does not exist; an error if it has no transactions
  Result<const Table*> find(const std::string& name) {
    FLEXI_TRY(describe_unknown({&name, 1}));
    const auto& table = described_.at(name).table;
    if (table.columns.empty() || table.storage_engine == "InnoDB") return &table;
    if (table.storage_engine.empty()) return core::not_found(name + " is a view: name its table");
    return core::not_found("storing rows once needs InnoDB's transactions. To fix it: ALTER TABLE " +
                           quoted_name(name) + " ENGINE = InnoDB");
  }

  Result<void> run_clauses(const Table& table, const std::vector<std::string>& clauses) {
    if (clauses.empty()) return core::ok();
    const auto statement = table_statement(table, clauses);
    described_.clear();
    return session_->run_ddl(statement);
  }

  void report_durability() const {
    if (is_durable_ == false)
      diagnostics_.report("server-not-durable"_code, "a crash of this MySQL server can lose delivered rows",
                          "To prevent that: SET GLOBAL innodb_flush_log_at_trx_commit = 1");
  }

  Result<void> check_triggers(const std::string& table) {
    const auto& trigger = described_.at(table).trigger;
    if (trigger.empty()) return core::ok();
    return core::conflict(
        "a trigger could repeat effects that arrive as changes. Add ?triggers=all, or run: DROP TRIGGER " +
        quoted_name(trigger));
  }

  const WriteOptions options_;
  drivers::ConnectionPool<Connection> pool_;
  std::optional<bool> is_durable_;
  std::optional<ColumnTypes> column_types_;
  HiddenTriggers hidden_triggers_;
  BulkSupport bulk_support_ = BulkSupport::untried;
  // Of the current delivery.
  std::unique_ptr<Connection> connection_;
  std::optional<WriteSession> session_;
  std::map<std::string, Described> described_;
  std::map<std::string, tables::RegistryEntry> entries_;  ///< from prefetch(), until they are loaded
  bool has_writer_lock_ = false;
  std::string lock_holder_;
  core::Diagnostics diagnostics_;
  HiddenReferences hidden_references_;

  const std::unique_ptr<tables::MergeDialect> merge_ =
      make_merge_dialect({.session = session_,
                          .may_round = options_.round,
                          .find_table = std::bind_front(&MysqlStore::find, this),
                          .describe_tables = std::bind_front(&MysqlStore::describe_unknown, this)});
  const std::unique_ptr<tables::StructureDialect> structure_ = make_structure_dialect(
      session_, [this](const std::string& name) { return find(name); }, [this] { described_.clear(); });
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  FLEXI_TRY(const auto options, WriteOptions::of(to));
  return tables::make_table_destination(options.address.name, options, std::make_unique<MysqlStore>(options));
}

}  // namespace flexi::connectors::mysql
