// SPDX-License-Identifier: Apache-2.0
#include "connectors/duckdb/store.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <utility>

#include "connectors/duckdb/alteration.hpp"
#include "connectors/duckdb/copied_types.hpp"
#include "connectors/duckdb/merge_dialect.hpp"
#include "connectors/duckdb/target_table.hpp"
#include "core/exclusive_destination.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/output_files.hpp"
#include "runtime/text/lists.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/write/replacement.hpp"
#include "tables/write/seals.hpp"

namespace flexi::connectors::duckdb {

using core::Result;

namespace {

constexpr const char* kCreateCursors =
    "CREATE TABLE IF NOT EXISTS flexiconnect_cursors (writer VARCHAR PRIMARY KEY, "
    "last_offset BIGINT, accepted_until BIGINT)";

std::string save_cursor_sql(const std::string& name, const tables::WriterCursor& cursor) {
  return "INSERT OR REPLACE INTO flexiconnect_cursors VALUES (" + literal(name) + ", " +
         std::to_string(cursor.last_offset) + ", " + std::to_string(cursor.accepted_until) + ")";
}

/// A session lasts for one delivery, so that other destinations of this process can write in turn. The file is open
/// only as long, unless keep_open() has been called, because no other program can read it meanwhile.
class DuckdbStore final
    : public tables::TableStore,
      public tables::ReplacingStore,
      public tables::SealingStore,
      public core::ExclusiveDestination {
 public:
  DuckdbStore(std::string path, std::string schema, tables::WriteOptions options)
      : path_(std::move(path)), options_(std::move(options)),
        naming_{.schema = std::move(schema), .is_by_source = options_.table.empty()} {}

  /// DDL gets its own transactions, because DuckDB restricts it on a table with uncommitted changes.
  Traits traits() const override {
    return {.ddl_commits = true,
            .storage = {.max_digits = 1'000, .max_scale = 1'000, .has_doubles = true},
            .max_batch_records = 65'536,
            .limits = {.has_zero_dates = false,
                       .has_non_finite_decimals = false,
                       .has_irregular_arrays = false,
                       .decimal_digits = rows::kMaxDecimalDigits,
                       .decimal_scale = rows::kMaxDecimalDigits,
                       .open_scales = kOpenScales}};
  }

  tables::CopiedTypes* copied_types() override { return &declared_types_; }

  bool keep_open() override {
    keeps_open_ = true;
    return true;
  }

  void close() override {
    constexpr std::uintmax_t kMinParallelLogBytes = 8 << 20;
    keeps_open_ = false;
    // Closing the file does the same on one thread.
    if (hold_ && file_exists() && open_file()) (void)session_->checkpoint_above(kMinParallelLogBytes);
    disconnect();
  }

  Result<void> connect(const core::Diagnostics&) override {
    FLEXI_TRY(open_file());
    return widen_decimals();
  }

  Result<bool> connect_to_probe() override {
    FLEXI_TRY(duck::load());
    if (!runtime::can_create_output(path_)) return core::not_found("its folder is missing or read-only");
    if (options_.create && !file_exists()) return false;
    FLEXI_TRY(open_file());
    return true;
  }

  Result<void> release() override {
    // About two row groups of a usual table, which are compressed at once. Until then they are in memory.
    constexpr std::uintmax_t kMaxLogBytes = 28 << 20;
    // Only closing frees the indexes, and the blocks that have been read.
    constexpr std::int64_t kMaxMemoryBytes = 112 << 20;
    hold_.reset();
    if (keeps_open_ && session_->checkpoint_above(kMaxLogBytes)) {
      const auto used = session_->memory();
      if (used && used.value().total_bytes <= kMaxMemoryBytes) hold_ = session_->hold();
    }
    end_session();
    return core::ok();
  }

  void disconnect() override {
    end_session();
    hold_.reset();
  }

  Result<void> begin() override {
    outcome_.counts = {};
    is_in_transaction_ = true;
    return session_->execute("BEGIN");
  }

  Result<Counts> finish_writes() override {
    FLEXI_TRY(is_replacing_ ? core::ok() : outcome_.check());
    return outcome_.counts;
  }

  Result<void> commit() override {
    FLEXI_TRY(outcome_.check());
    FLEXI_TRY(session_->finish_background());
    return end_transaction("COMMIT");
  }

  Result<void> roll_back() override {
    known_ = {};
    if (session_) (void)session_->finish_background();  // its rows are undone too
    FLEXI_TRY(end_transaction("ROLLBACK"));
    return widen_decimals();  // after a failure, the next connect() reports the reason
  }

  /// It is repeated only once, so all of its tables must have shown which decimals they need.
  Result<void> begin_replacing() override {
    is_replacing_ = true;
    return keeps_open_ ? core::ok() : session_->begin_load();
  }
  Result<void> end_replacing() override {
    FLEXI_TRY(outcome_.check());
    return keeps_open_ ? core::ok() : session_->end_load();
  }

  Result<tables::WriterCursors> load_cursors(const std::string& prefix) override {
    FLEXI_TRY(known_.has_cursors ? core::ok() : session_->execute(kCreateCursors));
    known_.has_cursors = true;
    FLEXI_TRY(const auto rows,
              session_->query("FROM flexiconnect_cursors WHERE starts_with(writer, " + literal(prefix) + ")"));
    tables::WriterCursors cursors;
    for (const auto& row : rows)
      cursors[row[0]] = {.last_offset = std::atoll(row.at(1).c_str()), .accepted_until = std::atoll(row.at(2).c_str())};
    return cursors;
  }

  Result<void> save_cursor(const std::string& name, const tables::WriterCursor& cursor) override {
    // An update takes a third of the time.
    FLEXI_TRY(const auto updated,
              session_->change("UPDATE flexiconnect_cursors SET last_offset = " + std::to_string(cursor.last_offset) +
                               ", accepted_until = " + std::to_string(cursor.accepted_until) +
                               " WHERE writer = " + literal(name)));
    return updated > 0 ? core::ok() : session_->execute(save_cursor_sql(name, cursor));
  }

  Result<tables::RegistryEntry> load_entry(const std::string& table) override {
    if (!known_.has_registry) {
      FLEXI_TRY(known_.has_registry, has_registry(*session_));
    }
    if (!*known_.has_registry) return tables::RegistryEntry();
    FLEXI_TRY(const auto name, resolve(table));
    FLEXI_TRY(const auto rows,
              session_->query("SELECT owner, other_writer, definition FROM flexiconnect_tables WHERE name = " +
                              literal(name.registry_name())));
    if (rows.empty()) return tables::RegistryEntry();
    FLEXI_TRY(auto definition, rows::Schema::parse(rows[0][2]));
    return tables::RegistryEntry{.ownership = {.owner = rows[0][0], .other_writer = rows[0][1]},
                                 .definition = std::move(definition)};
  }

  Result<void> save_entry(const std::string& table, const tables::RegistryEntry& entry) override {
    FLEXI_TRY(const auto name, resolve(table));
    known_.has_registry.reset();
    const std::vector values{name.registry_name(), entry.ownership.owner, entry.ownership.other_writer,
                             entry.definition.str()};
    return session_
        ->execute("CREATE TABLE IF NOT EXISTS flexiconnect_tables (name VARCHAR PRIMARY KEY, owner VARCHAR, "
                  "other_writer VARCHAR, definition VARCHAR); INSERT OR REPLACE INTO flexiconnect_tables VALUES (" +
                  runtime::joined(values, literal) + ")");
  }

  Result<std::vector<std::string>> seal_tables() override {
    FLEXI_TRY(const auto found, session_->query("SELECT table_name FROM duckdb_tables()" +
                                                TableName{.table = tables::kSealTable}.where()));
    const bool exists = !found.empty();
    return exists ? std::vector<std::string>{tables::kSealTable} : std::vector<std::string>();
  }

  core::Error missing_table(const std::string& table) override {
    return no_such_table(table, list_qualified_tables(*session_, naming_.schema));
  }

  Result<tables::TableDefinition> describe(const std::string& name) override {
    FLEXI_TRY(const auto* table, table_named(name));
    return table->definition(name);
  }

  Result<std::unique_ptr<tables::TargetTable>> open(const std::string& name, const rows::Schema*) override {
    FLEXI_TRY(const auto* table, table_named(name));
    return make_target_table(*session_, name, *table, options_.round, outcome_);
  }

  Result<bool> has_rows(const std::string& table) override {
    FLEXI_TRY(const auto name, resolve(table));
    return duckdb::has_rows(*session_, name.sql());
  }

  Result<void> scan_texts(const std::string& table, const std::string& column, const VisitText& visit) override {
    FLEXI_TRY(const auto name, resolve(table));
    return duckdb::scan_texts(*session_, name, column, visit);
  }

  Result<std::vector<std::string>> views_on(const std::string& table, const std::string&) override {
    FLEXI_TRY(const auto name, resolve(table));
    FLEXI_TRY(const auto views, session_->query("SELECT view_name, sql FROM duckdb_views() WHERE NOT internal AND "
                                                "database_name = current_database() ORDER BY 1"));
    return views_naming(name.table, views);
  }

  Result<void> clear(const std::string& table) override {
    FLEXI_TRY(const auto name, resolve(table));
    return session_->execute("DELETE FROM " + name.sql());
  }

  Result<std::vector<tables::SampleDigest>> read_samples(std::span<const std::string> queries) override {
    std::vector<tables::SampleDigest> digests;
    for (const auto& query : queries) {
      FLEXI_TRY(const auto rows, session_->query(query));
      digests.emplace_back(rows.empty() ? 0 : runtime::murmur64(runtime::joined(rows.front(), literal)));
    }
    return digests;
  }

  Result<Texts> select_texts(const std::string& sql, int) override { return session_->query(sql); }
  Result<void> change_rows(const std::string& sql) override { return session_->execute(sql); }
  std::string bytes_literal(const std::string& hex) const override { return "from_hex('" + hex + "')"; }

  Result<void> check_new_column(std::string_view name, std::size_t index) const override {
    constexpr std::size_t kMaxColumns = 2'000;
    if (!parquet::is_storable_name(name))
      return core::invalid_argument("a field's name is empty or has a NUL character: rename it in a step");
    if (index < kMaxColumns) return core::ok();
    return core::invalid_argument("the field " + quoted_name(name) +
                                  " needs a column, but create=yes makes at most 2,000");
  }

  Result<void> alter(const tables::TableDefinition& table, const tables::Alteration& alteration) override {
    FLEXI_TRY(const auto name, resolve(table.name));
    known_.tables.clear();
    if (is_in_transaction_) return alter_table(*session_, name, alteration);
    FLEXI_TRY(begin());
    FLEXI_TRY(alter_table(*session_, name, alteration));
    return commit();
  }

  Result<void> rename_columns(const std::string& table, const Renames& renames) override {
    FLEXI_TRY(const auto name, resolve(table));
    known_.tables.clear();
    for (const auto& [from, to] : one_at_a_time(renames)) {
      FLEXI_TRY(session_->execute("ALTER TABLE " + name.sql() + " RENAME COLUMN " + quoted_name(from) + " TO " +
                                  quoted_name(to)));
    }
    return core::ok();
  }

  Result<std::optional<std::string>> run_long(const std::string& sql) override {
    if (!sql.starts_with("SELECT")) {
      FLEXI_TRY(session_->execute(sql));
      return std::optional<std::string>();
    }
    FLEXI_TRY(const auto rows, session_->query(sql));
    return rows.empty() ? std::nullopt : std::optional(rows[0][0]);
  }

  Result<std::vector<tables::Reference>> references(std::span<const std::string> names) override {
    std::vector<TableName> resolved;
    for (const auto& name : names) {
      FLEXI_TRY(resolved.emplace_back(), resolve(name));
    }
    std::vector<tables::Reference> found;
    for (std::size_t child = 0; child < names.size(); ++child) {
      FLEXI_TRY(const auto rows,
                session_->query("SELECT referenced_table FROM duckdb_constraints()" + resolved[child].where()));
      for (const auto& row : rows) {
        // A foreign key stays within its schema.
        const auto referenced = TableName{.schema = resolved[child].schema, .table = row[0]}.registry_name();
        const auto parent = std::ranges::find(resolved, referenced, &TableName::registry_name);
        if (parent != resolved.end())
          found.push_back({.child = child, .parent = static_cast<std::size_t>(parent - resolved.begin())});
      }
    }
    return found;
  }

  tables::ReplacingStore* replacing() override { return this; }
  tables::MergeDialect& merge_dialect() override { return *merge_; }

  std::string quote(std::string_view name) const override { return quoted_name(name); }
  std::string clear_statement(const std::string& table) const override { return "DELETE FROM " + names_of(table).sql; }
  /// The engine has described the table before it uses this in a statement.
  tables::TableNames names_of(const std::string& table) const override {
    const auto known = names_.find(table);
    const auto sql =
        (known != names_.end() ? known->second : TableName{.schema = naming_.schema, .table = table}).sql();
    return {.sql = sql, .scope = sql, .full = table};
  }
  std::string cursor_statement(const std::string& name, std::int64_t offset) const override {
    return save_cursor_sql(name, {.last_offset = offset});
  }
  std::string canonical_name(const std::string& table) const override { return runtime::in_lower_case(table); }

 private:
  /// What has been read from the catalog. Nothing else changes it while this store holds the file and writes alone.
  struct Known {
    std::map<std::string, Table> tables{};
    bool has_cursors = false;
    std::optional<bool> has_registry{};
  };

  bool file_exists() const { return ::access(path_.c_str(), F_OK) == 0; }

  Result<void> open_file() {
    end_session();
    const bool is_new = !file_exists();
    if (is_new) hold_.reset();  // it has been removed
    if (is_new && !options_.create) return core::not_found("there is no such file: to create it, add ?create=yes");
    FLEXI_TRY(runtime::prepare_output_folder(path_));
    FLEXI_TRY(session_, Session::open(path_, Session::Mode::write));
    if (is_new) runtime::set_output_permissions(path_);
    if (!hold_ || session_->turn() != last_turn_ + 1) {
      known_ = {};
      names_.clear();
    }
    last_turn_ = session_->turn();
    return core::ok();
  }

  void end_session() {
    if (is_in_transaction_) known_ = {};
    session_.reset();
    is_in_transaction_ = is_replacing_ = false;
  }

  Result<TableName> resolve(const std::string& table) {
    if (const auto known = names_.find(table); known != names_.end()) return known->second;
    FLEXI_TRY(auto name, naming_.resolve(*session_, table));
    return names_.emplace(table, std::move(name)).first->second;
  }

  /// @return valid until the next DDL
  Result<const Table*> table_named(const std::string& table) {
    if (const auto known = known_.tables.find(table); known != known_.tables.end())
      return &std::as_const(known->second);
    FLEXI_TRY(const auto name, resolve(table));
    FLEXI_TRY(auto described, describe_table(*session_, name));
    return &std::as_const(known_.tables.emplace(table, std::move(described)).first->second);
  }

  /// Those that a transaction has asked for before it was rolled back.
  Result<void> widen_decimals() {
    for (auto& widenings = outcome_.widenings; !widenings.empty(); widenings.erase(widenings.begin())) {
      const auto& [table, column] = widenings.begin()->first;
      FLEXI_TRY(const auto name, resolve(table));
      known_.tables.clear();
      FLEXI_TRY(begin());
      auto widened = widen_decimal(*session_, name, column, widenings.begin()->second);
      if (!widened) {
        widened.error().message.insert(0, "the column " + quoted_name(column) + " needs more digits: ");
        return widened;
      }
      FLEXI_TRY(end_transaction("COMMIT"));
    }
    return core::ok();
  }

  Result<void> end_transaction(const char* statement) {
    if (!is_in_transaction_) return core::ok();
    is_in_transaction_ = false;
    return session_->execute(statement);
  }

  const std::string path_;
  const tables::WriteOptions options_;
  const TableNaming naming_;
  DeclaredTypes declared_types_;
  std::unique_ptr<FileHold> hold_;
  std::unique_ptr<Session> session_;
  std::uint64_t last_turn_ = 0;
  bool keeps_open_ = false, is_in_transaction_ = false, is_replacing_ = false;
  Known known_;
  std::map<std::string, TableName> names_;  ///< by the engine's
  WriteOutcome outcome_;
  const std::unique_ptr<tables::MergeDialect> merge_ =
      make_merge_dialect({*this, session_, outcome_, [this](const std::string& name) { return table_named(name); },
                          options_.round});
};

}  // namespace

std::unique_ptr<tables::TableStore> make_store(std::string path, std::string schema, tables::WriteOptions options) {
  return std::make_unique<DuckdbStore>(std::move(path), std::move(schema), std::move(options));
}

}  // namespace flexi::connectors::duckdb
