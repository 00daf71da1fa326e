// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/store.hpp"

#include <unistd.h>

#include <utility>

#include "connectors/sqlite/created_columns.hpp"
#include "connectors/sqlite/merge_dialect.hpp"
#include "connectors/sqlite/migration.hpp"
#include "connectors/sqlite/own_table.hpp"
#include "connectors/sqlite/references.hpp"
#include "connectors/sqlite/row_format.hpp"
#include "connectors/sqlite/statements.hpp"
#include "connectors/sqlite/structure.hpp"
#include "connectors/sqlite/target_table.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/output_files.hpp"
#include "tables/write/destination.hpp"
#include "tables/write/own_forms.hpp"
#include "tables/write/replacement.hpp"
#include "tables/write/seals.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

namespace {

constexpr const char* kCreateCursors =
    "CREATE TABLE IF NOT EXISTS flexiconnect_cursors (writer TEXT PRIMARY KEY, "
    "last_offset INTEGER, accepted_until INTEGER)";

class SqliteStore final : public tables::TableStore, public tables::ReplacingStore, public tables::SealingStore {
 public:
  SqliteStore(std::string path, WriteOptions options) : path_(std::move(path)), options_(std::move(options)) {}

  Traits traits() const override {
    return {.storage = {.keeps_spelling = true, .keeps_number_texts = options_.numbers == "text"},
            .max_batch_records = 32'768,
            .engine = kEngine};
  }

  tables::StructureDialect* structure() override { return structure_.get(); }

  Result<void> connect(const core::Diagnostics& diagnostics) override {
    diagnostics_ = diagnostics;
    if (session_ && !session_->has_moved()) return core::ok();
    FLEXI_TRY(open_file());
    if (options_.is_mirror()) session_->disable_triggers();
    FLEXI_TRY(const auto pages, session_->run("PRAGMA page_count"));
    if (pages > 0) return core::ok();
    // Large pages make appending faster, but scattered updates slower. The cache would grow with them.
    const bool only_appends = !options_.is_mirror() && options_.upsert.empty();
    FLEXI_TRY(only_appends ? session_->execute("PRAGMA page_size = 16384; PRAGMA cache_size = -10240") : core::ok());
    return session_->execute("PRAGMA journal_mode = WAL");
  }

  Result<bool> connect_to_probe() override {
    if (!runtime::can_create_output(path_)) return core::not_found("its folder is missing or read-only");
    if (options_.create && !file_exists()) return false;
    FLEXI_TRY(open_file());
    return true;
  }

  void disconnect() override { session_.reset(); }

  Result<void> begin() override {
    counts_ = {};
    return session_->execute("BEGIN IMMEDIATE");
  }
  Result<Counts> finish_writes() override { return counts_; }
  Result<void> commit() override { return session_->execute("COMMIT"); }
  Result<void> roll_back() override { return session_->roll_back(); }

  Result<tables::WriterCursors> load_cursors(const std::string& prefix) override {
    FLEXI_TRY(session_->execute(kCreateCursors));
    FLEXI_TRY(auto query, session_->prepare("SELECT writer, last_offset, accepted_until FROM flexiconnect_cursors "
                                            "WHERE writer BETWEEN ?1 AND ?1 || '~'",
                                            {text_value(prefix)}));
    for (tables::WriterCursors cursors;;) {
      FLEXI_TRY(const bool has_row, query.step());
      if (!has_row) return cursors;
      const auto& row = query.row();
      cursors[std::string(row[0].bytes)] = {.last_offset = row[1].integer, .accepted_until = row[2].integer};
    }
  }

  Result<void> save_cursor(const std::string& name, const tables::WriterCursor& cursor) override {
    FLEXI_TRY(session_->run("REPLACE INTO flexiconnect_cursors VALUES (?, ?, ?)",
                            {text_value(name), integer_value(cursor.last_offset),
                             integer_value(cursor.accepted_until)}));
    return core::ok();
  }

  Result<tables::RegistryEntry> load_entry(const std::string& table) override {
    FLEXI_TRY(auto stored, CatalogEntry::load(*session_, table));
    return tables::RegistryEntry{.ownership = std::move(stored.ownership), .definition = std::move(stored.definition)};
  }

  Result<void> save_entry(const std::string& table, const tables::RegistryEntry& entry) override {
    FLEXI_TRY(auto stored, CatalogEntry::load(*session_, table));
    stored.ownership = entry.ownership;
    stored.definition = entry.definition;
    return stored.save(*session_, table);
  }

  Result<std::vector<std::string>> seal_tables() override {
    FLEXI_TRY(const bool exists, has_table(*session_, tables::kSealTable));
    return exists ? std::vector<std::string>{tables::kSealTable} : std::vector<std::string>();
  }

  core::Error missing_table(const std::string& table) override { return no_such_table(table, list_tables(*session_)); }
  Result<tables::TableDefinition> describe(const std::string& table) override {
    return describe_target(*session_, table);
  }

  Result<std::unique_ptr<tables::TargetTable>> open(const std::string& name, const rows::Schema*) override {
    FLEXI_TRY(auto table, Table::describe(*session_, name));
    auto target = make_target_table(*session_, std::move(table), options_, counts_);
    if (!options_.is_mirror()) return target;
    FLEXI_TRY(const auto entry, CatalogEntry::load(*session_, name));
    auto convention = tables::object_text(entry.definition, tables::kOwnFormsKind);
    if (convention.empty()) return target;
    return with_own_forms(std::move(target), std::move(convention), diagnostics_);
  }

  Result<bool> has_rows(const std::string& table) override { return sqlite::has_rows(*session_, table); }
  Result<void> clear(const std::string& table) override { return session_->execute(clear_statement(table)); }

  Result<std::vector<tables::SampleDigest>> read_samples(std::span<const std::string> queries) override {
    std::vector<tables::SampleDigest> digests;
    for (const auto& query : queries) {
      auto& digest = digests.emplace_back();
      auto rows = session_->prepare(query);
      if (!rows && rows.error().kind == core::ErrorKind::not_found) continue;  // an infinite key has no literal
      if (!rows) return rows.error();
      FLEXI_TRY(const bool has_row, rows.value().step());
      digest = has_row ? row_hash(rows.value().row()) : 0;
    }
    return digests;
  }

  Result<Texts> select_texts(const std::string& sql, int) override {
    FLEXI_TRY(auto statement, session_->prepare(sql));
    for (Texts rows;;) {
      FLEXI_TRY(const bool has_row, statement.step());
      if (!has_row) return rows;
      auto& row = rows.emplace_back();
      for (const auto& value : statement.row()) row.emplace_back(value.bytes);
    }
  }

  Result<void> scan_texts(const std::string& table, const std::string& column, const VisitText& visit) override {
    const auto name = quoted_name(column);
    FLEXI_TRY(auto statement,
              session_->prepare("SELECT " + name + " FROM " + quoted_name(table) + " WHERE " + name + " NOT NULL"));
    for (;;) {
      FLEXI_TRY(const bool has_row, statement.step());
      if (!has_row || !visit(statement.row().front().bytes)) return core::ok();
    }
  }

  Result<std::vector<std::string>> views_on(const std::string& table, const std::string&) override {
    FLEXI_TRY(const auto views, select_texts("SELECT name, sql FROM sqlite_schema WHERE type = 'view' ORDER BY 1", 2));
    return views_naming(table, views);
  }

  Result<void> check_new_column(std::string_view name, std::size_t index) const override {
    constexpr std::size_t kMaxColumns = 2'000;
    if (name.contains('\0')) return core::invalid_argument("a field's name has a NUL character: rename it");
    if (index < kMaxColumns) return core::ok();
    return core::invalid_argument("the field " + quoted_name(name) + " needs a column, but a table has at most 2,000");
  }

  Result<void> alter(const tables::TableDefinition& table, const tables::Alteration& alteration) override {
    return alter_target(*session_, table.name, alteration, options_);
  }

  Result<void> rename_columns(const std::string& table, const Renames& renames) override {
    for (const auto& [from, to] : one_at_a_time(renames)) {
      FLEXI_TRY(rename_column(*session_, table, from, to));
    }
    return core::ok();
  }

  Result<std::optional<std::string>> run_long(const std::string& sql) override {
    FLEXI_TRY(const auto values, session_->texts(sql, {}));
    return values.empty() ? std::nullopt : std::optional(values.front());
  }

  Result<std::vector<tables::Reference>> references(std::span<const std::string> names) override {
    return read_references(*session_, names);
  }

  tables::ReplacingStore* replacing() override { return this; }
  tables::MergeDialect& merge_dialect() override { return *merge_; }

  std::string quote(std::string_view name) const override { return quoted_name(name); }
  std::string clear_statement(const std::string& table) const override { return "DELETE FROM " + quoted_name(table); }
  std::string cursor_statement(const std::string& name, std::int64_t offset) const override {
    return std::string(kCreateCursors) + "; REPLACE INTO flexiconnect_cursors VALUES ('" + name + "', " +
           std::to_string(offset) + ", 0)";
  }
  std::string canonical_name(const std::string& table) const override { return runtime::in_lower_case(table); }

 private:
  bool file_exists() const { return ::access(path_.c_str(), F_OK) == 0; }

  Result<void> open_file() {
    disconnect();
    const bool is_new = !file_exists();
    if (is_new && !options_.create) return core::not_found("there is no such file: to create it, add ?create=yes");
    FLEXI_TRY(runtime::prepare_output_folder(path_));
    const auto mode = options_.create ? Session::Mode::read_write_create : Session::Mode::read_write;
    FLEXI_TRY(session_, Session::open(path_, mode));
    if (is_new) runtime::set_output_permissions(path_);
    if (session_->is_read_only()) return core::not_found("the file is read-only");
    // EXTRA is FULL, and also syncs the folder after a rollback journal is deleted.
    return session_->execute("PRAGMA synchronous = EXTRA; PRAGMA foreign_keys = OFF; PRAGMA cache_size = -16384");
  }

  const std::string path_;
  const WriteOptions options_;
  std::unique_ptr<Session> session_;
  Counts counts_;
  core::Diagnostics diagnostics_;
  const std::unique_ptr<tables::MergeDialect> merge_ = make_merge_dialect(session_, options_);
  const std::unique_ptr<tables::StructureDialect> structure_ = make_structure_dialect(session_);
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  FLEXI_TRY(const auto options, WriteOptions::of(to));
  FLEXI_TRY(const auto address, Address::of(to));
  return tables::make_table_destination(address.name, options, std::make_unique<SqliteStore>(address.path, options));
}

}  // namespace flexi::connectors::sqlite
