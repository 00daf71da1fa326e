// SPDX-License-Identifier: Apache-2.0
#include <atomic>
#include <cstdlib>
#include <optional>

#include "connectors/postgres/postgres.hpp"
#include "connectors/postgres/suggestions.hpp"
#include "connectors/postgres/write/cursor_table.hpp"
#include "connectors/postgres/write/cut_over_store.hpp"
#include "connectors/postgres/write/merge_dialect.hpp"
#include "connectors/postgres/write/migration_runner.hpp"
#include "connectors/postgres/write/publications.hpp"
#include "connectors/postgres/write/references.hpp"
#include "connectors/postgres/write/refusal.hpp"
#include "connectors/postgres/write/row_table.hpp"
#include "drivers/postgres/errors.hpp"
#include "tables/write/destination.hpp"
#include "tables/write/replacement.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// A row security policy would skip rows without an error.
constexpr std::string_view kMirrorSettings =
    ", set_config('TimeZone', 'UTC', true), set_config('row_security', 'off', true), "
    "set_config('extra_float_digits', '3', true), set_config('jit', 'off', true), "
    "set_config('array_nulls', 'on', true)";

class PostgresStore final : public tables::TableStore, public tables::ReplacingStore, public CutOverStore {
 public:
  explicit PostgresStore(WriteOptions options) : options_(std::move(options)) {}
  ~PostgresStore() override { is_closing_ = true; }

  Traits traits() const override {
    return {.ddl_blocks_readers = true,
            .fires_triggers = triggers_.fires_any(),
            .keys_replace_cursor = true,
            .storage = {.restores_texts = true, .rounds_times = true},
            .max_batch_records = 65'536,
            .engine = "postgresql",
            .enforces_sizes = true,
            .limits = {.has_zero_dates = false, .has_binary_json = true},
            .views_pin_columns = true};
  }
  tables::NativeMigrations* migrations() override { return options_.is_mirror() ? &migrations_ : nullptr; }
  bool takes_cells() const override { return true; }
  tables::CopiedTypes* copied_types() override { return &rows_; }

  Result<void> connect(const core::Diagnostics& diagnostics) override {
    diagnostics_ = diagnostics;
    FLEXI_TRY(has_earlier_definitions_, session_.connect());
    if (!has_earlier_definitions_) forget();
    return core::ok();
  }

  Result<bool> connect_to_probe() override {
    FLEXI_TRY(session_.connect());
    forget();
    return true;
  }

  Result<void> check_privileges(const tables::Writer* first_run, const core::Diagnostics& diagnostics) override {
    FLEXI_TRY(options_.is_mirror() ? core::ok() : rows_.check_casts(options_.mirror.cast));
    if (first_run && !options_.is_mirror() && rows_.table().oid == 0) return rows_.check_create_privilege();
    if (first_run) {
      session_.begin("");
      auto opened = open_cursors(*first_run, diagnostics);
      FLEXI_TRY(session_.roll_back());
      if (!opened && opened.error().kind == core::ErrorKind::permission_denied) return opened;
    }
    if (!options_.is_mirror() || !options_.create) return core::ok();
    FLEXI_TRY(triggers_.probe(session_.connection(), diagnostics));
    session_.release();  // the probe ends here, and the mirror's first delivery can use its connection
    return core::ok();
  }

  Result<void> set_writer(const tables::Writer& writer) override {
    if (writer_ && writer_->name == writer.name && writer_->deduplication == writer.deduplication) return core::ok();
    if (options_.is_mirror() && !options_.create && !options_.table.empty()) {
      // The cursor row belongs into its schema.
      FLEXI_TRY(const auto found, session_.ask({"SELECT to_regclass($1::text)", {pg::text(options_.table)}}));
      if (found.is_null(0, 0)) return missing_table(options_.table);
    }
    FLEXI_TRY(open_cursors(writer, diagnostics_));
    if (options_.is_mirror()) {
      FLEXI_TRY(triggers_.prepare(session_.connection(), cursors_, writer));
      mirrors_.forget_all();
    }
    writer_ = writer;
    return core::ok();
  }

  Result<void> release() override {
    registration_.store(session_.connection());
    session_.release();
    return core::ok();
  }

  void disconnect() override {
    session_.disconnect();
    forget();
  }

  Result<bool> try_lock_writer(const std::string& writer) override { return cursors_.try_lock(writer); }
  Result<void> seize_writer(const std::string& writer) override { return cursors_.seize(writer); }
  Result<void> lock_definition(const std::string&) override { return rows_.lock(); }

  Result<void> begin() override {
    if (!options_.is_mirror()) {
      session_.begin("");
      row_writes_.losses.discard();
      row_writes_.skipped = 0;
      return core::ok();
    }
    session_.begin(kMirrorSettings);
    // A deferred constraint would otherwise fail at the commit, and name no change.
    session_.queue("SET CONSTRAINTS ALL IMMEDIATE");
    if (const auto statement = triggers_.statement(); !statement.empty()) session_.queue(std::string(statement));
    if (triggers_.take_has_suspended()) mirrors_.expire();
    mirrors_.begin_transaction();
    mirror_writes_.obstacle = {};
    mirror_writes_.last_table = nullptr;
    return core::ok();
  }

  Result<Counts> finish_writes() override {
    FLEXI_TRY(session_.send());
    return Counts{.skipped = row_writes_.skipped};
  }

  Result<void> commit() override {
    FLEXI_TRY(session_.commit());
    row_writes_.losses.report(session_.connection(), options_.address, diagnostics_);
    return core::ok();
  }

  Result<void> roll_back() override {
    // It may undo DDL, or follow a failed guard.
    if (options_.create && session_.connection().is_in_transaction()) rows_.expire();
    return session_.roll_back();
  }

  bool expire_definitions() override {
    if (!has_earlier_definitions_) return false;
    has_earlier_definitions_ = false;
    rows_.expire();
    mirrors_.expire();
    return true;
  }

  bool may_concern_row() const override { return may_concern_one_record(session_.failure().sqlstate); }

  core::Error explain_refusal(const core::Error& error) override {
    const auto& [sqlstate, fields] = session_.failure();
    if (options_.is_mirror() || sqlstate.empty()) return core::invalid_argument(error.message, error.detail);
    return describe_refusal(session_.connection(), rows_.table(), row_writes_.target, row_writes_.first_row(), sqlstate,
                            fields, error);
  }

  Result<tables::WriterCursors> load_cursors(const std::string& prefix) override { return cursors_.load(prefix); }
  Result<void> save_cursor(const std::string& name, const tables::WriterCursor& cursor) override {
    cursors_.save(name, cursor);
    return core::ok();
  }

  Result<tables::RegistryEntry> load_entry(const std::string& table) override {
    FLEXI_TRY(const auto* mirror, mirrors_.find(table));
    return tables::RegistryEntry{.definition = mirror->source};
  }

  Result<void> note_other_writer(std::span<const std::string> names, std::string_view label) override {
    if (!options_.is_mirror()) registration_.note(rows_.table().oid, label);
    for (const auto& name : names)
      if (const auto* mirror = mirrors_.known(name)) registration_.note(mirror->definition.oid, label);
    return core::ok();
  }

  std::string mirror_name(std::string_view schema, std::string_view table) const override {
    return migrations_.mirror_name(schema, table);
  }
  Result<void> prefetch(std::span<const std::string> names) override { return mirrors_.load(names); }

  core::Error missing_table(const std::string&) override {
    if (auto sent = session_.send(); !sent) return std::move(sent).error();
    const auto suggestion = suggest_table(session_.connection(), options_.address);
    if (options_.is_mirror())
      return core::not_found("there is no such table" + suggestion +
                             ". Create it with the columns and the key of the changes' source");
    if (!suggestion.empty())
      return core::not_found("there is no such table" + suggestion + ". To create it, add --create (?create=yes)");
    const std::string advice = "add --create (?create=yes) to get a column for each field, because ";
    if (!options_.upsert.empty()) return core::not_found(advice + "there is no such table");
    return core::not_found(advice + missing_table_message(options_.address) +
                           " -- only if you want each message whole, in one column");
  }

  Result<tables::TableDefinition> describe(const std::string&) override {
    FLEXI_TRY(rows_.load());
    return rows_.layout().definition;
  }

  Result<std::unique_ptr<tables::TargetTable>> open(const std::string& name, const rows::Schema*) override {
    if (!options_.is_mirror()) {
      FLEXI_TRY(rows_.load());
      return make_row_table(session_, options_, rows_, row_writes_);
    }
    FLEXI_TRY(const auto* mirror, mirrors_.find(name));
    if (writer_) {  // otherwise it is a probe, which has not chosen what fires
      FLEXI_TRY(triggers_.check(session_, *mirror, diagnostics_));
    }
    return make_mirror_table(mirror_context_, *mirror);
  }

  Result<bool> has_rows(const std::string& table) override {
    FLEXI_TRY(const auto rows, session_.ask({.sql = "SELECT FROM " + names_of(table).scope + " LIMIT 1"}));
    return rows.size() > 0;
  }

  Result<bool> has_values(const std::string&, const std::string& column) override { return rows_.has_values(column); }
  Result<void> scan_texts(const std::string&, const std::string& column, const VisitText& visit) override {
    return rows_.scan_texts(column, visit);
  }
  Result<std::vector<std::string>> views_on(const std::string&, const std::string& column) override {
    return rows_.views_on(column);
  }
  Result<void> lock_views(std::span<const std::string> columns) override { return rows_.lock_views(columns); }

  Result<void> clear(const std::string& table) override {
    FLEXI_TRY(const auto* mirror, mirrors_.find(table));
    const auto explain = [this, mirror](core::Error error) {
      return refused_change(mirror_context_, *mirror, std::move(error));
    };
    FLEXI_TRY(session_.ask({.sql = clear_statement(table)}, explain));
    return core::ok();
  }

  Result<std::vector<tables::SampleDigest>> read_samples(std::span<const std::string> queries) override {
    std::vector<pg::BoundStatement> statements;
    for (const auto& query : queries) statements.push_back({.sql = query});
    const auto classify = [this](core::Error error) {
      if (concerns_one_record(session_.failure().sqlstate)) error.kind = core::ErrorKind::invalid_argument;
      return error;
    };
    FLEXI_TRY(const auto answers, session_.ask_all(std::move(statements), classify));
    std::vector<tables::SampleDigest> digests;
    for (const auto& rows : answers)
      digests.emplace_back(rows.size() == 0 ? 0 : static_cast<std::uint64_t>(rows.integer(0, 0)));
    return digests;
  }

  Result<Texts> select_texts(const std::string& sql, int columns) override {
    FLEXI_TRY(const auto rows, options_.is_mirror() ? select_in_delivery(sql) : run_in_load(sql));
    Texts texts(static_cast<std::size_t>(rows.size()));
    for (int row = 0; auto& cells : texts) {
      for (int column = 0; column < columns; ++column) cells.emplace_back(rows.text(row, column));
      ++row;
    }
    return texts;
  }
  std::string text_expression(const tables::TargetColumn& column) const override {
    const auto name = quote(column.name);
    return column.rules.type == rows::Type::bytes ? "encode(" + name + ", 'hex')" : name + "::text";
  }
  std::string text_literal(std::string_view text) const override { return quoted_literal(text); }
  std::string bytes_literal(const std::string& hex) const override { return "decode('" + hex + "', 'hex')"; }

  Result<void> check_new_column(std::string_view name, std::size_t index) const override {
    return rows_.check_new_column(name, index);
  }
  Result<void> alter(const tables::TableDefinition&, const tables::Alteration& alteration) override {
    return rows_.alter(alteration);
  }

  Result<std::optional<std::string>> run_long(const std::string& sql) override {
    FLEXI_TRY(const auto rows, run_in_load(sql));
    return rows.size() == 0 ? std::nullopt : std::optional(std::string(rows.text(0, 0)));
  }

  Result<void> defer(const std::string& sql) override {
    session_.queue(sql);
    return core::ok();
  }

  Result<std::vector<tables::Reference>> references(std::span<const std::string> names) override {
    return read_references(session_, names);
  }

  /// A row security policy would hide rows from the delete.
  Result<void> begin_replacing() override {
    row_writes_.is_replacing = true;
    FLEXI_TRY(merge_->allow_long_query());
    session_.queue("SET LOCAL row_security = off");
    session_.queue("SET CONSTRAINTS ALL DEFERRED");
    return session_.guard_transaction();
  }

  Result<void> use_table_of(const tables::TableStore& other) override {
    FLEXI_TRY(report_losses_in_transaction());
    options_ = static_cast<const PostgresStore&>(other).options_;
    rows_.forget_table();
    return core::ok();
  }

  Result<void> lock_rows(const std::string& table) override {
    FLEXI_TRY(merge_->exclude_writers(table));
    FLEXI_TRY(run_long("SELECT 1"));  // sends the deferred statements
    return core::ok();
  }

  Result<void> delete_all_rows(const std::string& table) override {
    FLEXI_TRY(const auto definition, describe(table));
    if (!definition.exists() || !definition.columns.front().is_created) return ReplacingStore::delete_all_rows(table);
    FLEXI_TRY(const auto statement, clearing_statement(session_, table));
    FLEXI_TRY(run_long(statement));
    return core::ok();
  }

  Result<void> end_replacing() override {
    FLEXI_TRY(report_losses_in_transaction());
    FLEXI_TRY(run_long("SET CONSTRAINTS ALL IMMEDIATE"));
    return core::ok();
  }

  tables::ReplacingStore* replacing() override { return this; }
  tables::MergeDialect& merge_dialect() override { return *merge_; }

  std::string quote(std::string_view name) const override { return pg::quoted_name(name); }

  tables::TableNames names_of(const std::string& table) const override {
    if (const auto* mirror = mirrors_.known(table)) return {table, mirror->scope, mirror->name};
    if (!options_.table.empty()) return {table, table, quote(cursors_.schema()) + "." + quote(options_.address.plain)};
    return {table, table, table.starts_with("public.") ? quote("public") + table.substr(table.find('.')) : table};
  }

  std::string clear_statement(const std::string& table) const override { return "TRUNCATE " + names_of(table).scope; }
  std::string id_type() const override { return "text"; }
  std::string cursor_table() const override { return cursors_.name(); }

  std::string cursor_statement(const std::string& name, std::int64_t offset) const override {
    const auto number = std::to_string(offset);
    return "INSERT INTO " + cursors_.name() + " VALUES (" + quoted_literal(name) + ", " + number +
           ", 0) ON CONFLICT (writer) DO UPDATE SET last_offset = " + number;
  }

  tables::SnapshotMark snapshot_mark(const std::string& table, const std::string& lsn) const override {
    if (lsn.find_first_not_of("0123456789") != lsn.npos) return TableStore::snapshot_mark(table, lsn);
    return {.name = table, .offset = std::strtoll(lsn.c_str(), nullptr, 10)};
  }

 private:
  WriteSession& write_session() override { return session_; }

  void forget() {
    writer_.reset();
    rows_.forget();
    mirrors_.forget_all();
    mirror_writes_ = {};
    migrations_.forget_names();
  }

  Result<pg::Rows> select_in_delivery(const std::string& sql) {
    session_.queue("SET LOCAL statement_timeout = 0");
    session_.queue("SET LOCAL lock_timeout = '3s'");
    FLEXI_TRY(session_.send());
    return DdlSession(session_.connection()).ask(sql);
  }

  Result<pg::Rows> run_in_load(const std::string& sql) {
    auto ran = session_.run(sql, std::chrono::hours(1));
    if (!ran && ran.error().code == pg::kPrivilegeMissing) ran.error().kind = core::ErrorKind::permission_denied;
    return ran;
  }

  /// The report ignores a failure of its queries.
  Result<void> report_losses_in_transaction() {
    const bool has_queries = row_writes_.losses.has_unchecked_numbers();
    if (has_queries) {
      FLEXI_TRY(run_long("SAVEPOINT losses"));
    }
    row_writes_.losses.report(session_.connection(), options_.address, diagnostics_.about(options_.address.plain));
    if (!has_queries) return core::ok();
    FLEXI_TRY(run_long("ROLLBACK TO losses; RELEASE losses"));
    return core::ok();
  }

  Result<void> open_cursors(const tables::Writer& writer, const core::Diagnostics& diagnostics) {
    const auto& schema = options_.address.schema;
    const bool names_only_schema = options_.table.empty() && !schema.empty();
    auto opened = cursors_.open(names_only_schema ? quote(schema) + ".flexiconnect_cursors" : options_.table, writer,
                                diagnostics);
    if (opened || opened.error().kind != core::ErrorKind::permission_denied) return opened;
    if (!options_.is_mirror() && !writer.is_fenced)
      opened.error().message += " (or add ?upsert= with the table's key, which needs no position)";
    return opened;
  }

  WriteOptions options_;  ///< only use_table_of() changes them
  core::Diagnostics diagnostics_;
  std::atomic<bool> is_closing_ = false;
  WriteSession session_{options_.address, [this] { return is_closing_.load(); }};
  CursorTable cursors_{session_, options_.create};
  std::optional<tables::Writer> writer_;
  WriterRegistration registration_;
  bool has_earlier_definitions_ = false;

  RowCatalog rows_{session_, options_, diagnostics_};
  RowWrites row_writes_{.losses = InsertLossDetector(options_.round)};
  const std::unique_ptr<tables::MergeDialect> merge_ =
      make_merge_dialect({*this, session_, options_, rows_, row_writes_});

  TriggerPolicy triggers_{options_};
  MirrorCatalog mirrors_{session_, options_, triggers_};
  MirrorWrites mirror_writes_;
  const MirrorContext mirror_context_{session_, options_, triggers_, mirror_writes_, diagnostics_};
  MigrationRunner migrations_{mirror_context_, mirrors_, cursors_,
                              is_closing_};  ///< last, so that its thread ends first
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  FLEXI_TRY(const auto options, WriteOptions::of(to));
  return tables::make_table_destination(to.name, options, std::make_unique<PostgresStore>(options));
}

}  // namespace flexi::connectors::postgres
