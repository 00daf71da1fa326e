// SPDX-License-Identifier: Apache-2.0
// Applies change events in order, many to a transaction. A refused change aborts its transaction and is found by
// halving the batch. With `create=yes` it then waits instead of becoming a dead letter. A migration has its own
// transaction and thread, and may outlast a delivery. Recovery: the cursor row is written in the same transaction.
// Without a journal, changes are applied again, which leads to the same rows.
#include "connectors/postgres/change_destination.hpp"

#include <atomic>
#include <future>

#include "connectors/postgres/change_applier.hpp"
#include "connectors/postgres/cursor_row.hpp"
#include "connectors/postgres/fence.hpp"
#include "connectors/postgres/migrations/migrator.hpp"
#include "connectors/postgres/refusal.hpp"
#include "connectors/postgres/shared_connection.hpp"
#include "connectors/postgres/suggestions.hpp"
#include "core/destination_traits.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/first_run.hpp"
#include "tables/mirror_checkpoint.hpp"
#include "tables/write/restore_guard.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr const char* kSelectHomeSchema = R"(
SELECT coalesce((SELECT nspname::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = to_regclass($1::text)),
                (parse_ident($1))[cardinality(parse_ident($1)) - 1], current_schema()::text, 'public'))";

class ChangeDestination final : public core::Destination, public core::RecordDiagnosis, public drivers::FirstRunProbe {
 public:
  ChangeDestination(TableAddress address, WriteOptions options)
      : address_(std::move(address)), options_(std::move(options)), triggers_(options_.triggers, diagnostics()) {}

  ~ChangeDestination() override { is_closing_ = true; }

  bool takes_control_events() const override { return options_.create; }

  Result<void> resume(std::string_view checkpoint) override {
    applied_ = tables::MirrorCheckpoint::parse(checkpoint);
    divergence_.samples().resume(tables::MirrorCheckpoint::samples_of(checkpoint));
    return core::ok();
  }

  std::string checkpoint() const override { return applied_.str(divergence_.samples().str()); }

  Result<void> deliver(const core::Delivery& delivery) override {
    suspects_record_ = false;
    auto result = migration_.valid() ? core::ok() : write(delivery);
    if (migration_.valid()) result = await_migration(delivery.records);
    if (result && !migration_.valid()) shared_.give_back(std::move(home_.connection));
    if (result) return result;
    close();
    result.error().kind = core::ErrorKind::unavailable;
    return result;
  }

  bool suspects_record() const override { return suspects_record_; }
  /// A mirror that skipped a change would differ from its source.
  bool is_at_fault(const core::Outgoing&, std::span<const core::Outgoing>) override { return false; }

  void set_fence(std::string_view writer, std::uint64_t token) override { fence_.emplace(writer, token); }

  Result<std::string> probe() override {
    const auto borrowed = shared_.borrow(home_.connection);
    const auto opened = borrowed ? describe_home() : borrowed.error();
    auto found = !opened ? opened.error() : options_.create ? triggers_.probe(*home_.connection) : std::string();
    close();
    return found;
  }

  Result<std::string> probe_first_run() override {
    const auto borrowed = shared_.borrow(home_.connection);
    auto checked = borrowed ? describe_home() : borrowed.error();
    if (checked) checked = check_cursor_privileges(home_, address_);
    close();
    return checked ? probe() : checked.error();
  }

 private:
  static constexpr auto kTimeLimit = ChangeApplier::kStatementTimeout;

  Result<void> write(const core::Delivery& delivery) {
    context_.action = delivery.action;
    if (auto opened = open(delivery.writer); !opened) {
      opened.error().sent = core::Sent::no;
      return opened;
    }
    FLEXI_TRY(store(delivery.records));
    const auto is_replay = [](auto& record) { return record.stored && record.by_id && !record.id_from_caller; };
    if (cursor_ && std::ranges::any_of(delivery.records, is_replay))
      diagnostics()
          .report("replay-overwrites"_code,
                  "a change that is replayed overwrites later changes of its row, and can bring back a deleted one",
                  "After a replay, run `flexiconnect verify`");
    if (!options_.create)
      for (const auto table : applier_->tables()) registration_.note(*home_.connection, table, delivery.label);
    return core::ok();
  }

  Result<void> describe_home() {
    if (!address_.table.empty() && !options_.create) {
      auto described = home_.describe(address_);
      if (!described && described.error().kind == core::ErrorKind::not_found)
        described.error().message =
            address_.name + ": there is no such table" + suggest_table(*home_.connection, address_) +
            ". Create it with the columns and the key of the changes' source";
      return described;
    }
    auto schema = home_.connection->ask(kSelectHomeSchema, {{.null = address_.table.empty(), .bytes = address_.table}},
                                        kTimeLimit);
    if (!schema) return about(address_, std::move(schema).error());
    home_.schema = schema.value().text(0, 0);
    return core::ok();
  }

  Result<void> open(std::string_view writer) {
    FLEXI_TRY(const bool is_continuous, shared_.borrow(home_.connection));
    if (applier_ && is_continuous && (cursor_ ? cursor_->writer() : "") == writer) return core::ok();
    forget_tables();
    FLEXI_TRY(describe_home());
    context_.schema = home_.schema;
    if (auto prepared = prepare(writer); !prepared) return about(address_, std::move(prepared).error());
    applier_.emplace(address_, home_, options_, triggers_, cursor_ ? &*cursor_ : nullptr, divergence_);
    return core::ok();
  }

  Result<void> prepare(std::string_view writer) {
    FLEXI_TRY(fence_ ? fence_->claim(home_, false) : core::ok());
    if (!writer.empty()) {
      FLEXI_TRY(cursor_, CursorRow::load(home_, writer));
    }
    return triggers_.prepare(home_, cursor_ ? &*cursor_ : nullptr, applied_.writer);
  }

  void close() {
    shared_.discard(std::move(home_.connection));
    forget_tables();
  }

  void forget_tables() {
    applier_.reset();
    cursor_.reset();
    home_ = {.connection = std::move(home_.connection)};
  }

  void mark_stored(core::Outgoing& outgoing) {
    outgoing.stored = true;
    applied_.offset = static_cast<std::int64_t>(outgoing.offset);
    if (cursor_) applied_.writer = cursor_->writer();
  }

  Result<std::span<core::Outgoing>> without_outdated(std::span<core::Outgoing> records) {
    if (!cursor_ || records.empty()) return records;
    auto admitted = restore_guard_.admit(cursor_->writer(), records, [this](auto& prefix) {
      return cursor_->load_rows(home_, prefix);
    });
    if (records.front().stored) divergence_.samples().clear();
    if (!admitted) return about(address_, std::move(admitted).error());
    return admitted;
  }

  /// Ends after one transaction or one rejection, which must be committed before the cursor passes it.
  Result<void> store(std::span<core::Outgoing> records) {
    if (cursor_ && !records.empty() && cursor_->covers(records.front())) divergence_.samples().clear();
    for (; cursor_ && !records.empty() && cursor_->covers(records.front()); records = records.subspan(1))
      mark_stored(records.front());
    FLEXI_TRY(records, without_outdated(records));
    if (!records.empty() && records.front().is_control) {
      FLEXI_TRY(auto event, tables::ControlEvent::of(records.front()));
      if (event.kind != tables::ControlEvent::Kind::settled)
        divergence_.samples().forget(context_.quoted_name_of(event.definition));
      return start_migration(&records.front(), [event = std::move(event)](Migrator& migrator) {
        return migrator.apply(event);
      });
    }
    while (!records.empty()) {
      const auto part = records.first(std::min(records.size(), transaction_records_));
      auto applied = apply_in_transaction(part);
      const auto obstacle = applier_->obstacle();
      if (!applied && obstacle.is_passed && applied.error().kind == core::ErrorKind::invalid_argument) continue;
      if (applied && applied.value() == 0 && options_.create)
        return start_migration(&part.front(), [obstacle](Migrator& migrator) {
          return migrator.truncate(obstacle.table);
        });
      if (applied && applied.value() == 0)
        return about(address_,
                     core::unavailable("a large table that foreign keys refer to is being emptied in several steps"));
      if (applied) {
        for (auto& outgoing : part.first(applied.value())) mark_stored(outgoing);
        transaction_records_ = std::min(2 * transaction_records_, max_batch_records());
        break;
      }
      const bool is_refused = applied.error().kind == core::ErrorKind::invalid_argument;
      if (options_.create && !obstacle.sqlstate.empty() &&
          (is_refused ? part.size() == 1 : applied.error().kind == core::ErrorKind::conflict))
        return start_migration(nullptr, [obstacle, error = applied.error()](Migrator& migrator) {
          return migrator.repair(obstacle.table, obstacle.sqlstate, error);
        });
      transaction_records_ = std::max<std::size_t>(part.size() / 2, 1);
      // A conflict asks for another key, so the changes that need the present one are applied first.
      if (applied.error().kind == core::ErrorKind::conflict && part.size() > 1) continue;
      suspects_record_ = applied.error().kind != core::ErrorKind::conflict &&
                         (may_concern_one_record(obstacle.sqlstate) || home_.connection->is_broken());
      suspects_record_ |= obstacle.sqlstate == "57014";  // a time-out
      if (!is_refused || (options_.create && part.size() == 1)) return about(address_, std::move(applied).error());
      if (part.size() > 1) continue;
      part.front().reject(std::move(applied).error());
      break;
    }
    return core::ok();
  }

  using Work = std::function<Result<void>(Migrator&)>;
  using Findings = std::vector<core::Diagnostic>;

  /// @param finished the record that is stored once it commits; null: none
  Result<void> start_migration(const core::Outgoing* finished, Work work) {
    applier_->forget_definitions();
    migrated_offset_ = finished ? std::optional(finished->offset) : std::nullopt;
    FLEXI_TRY(begin());
    FLEXI_TRY(fence_ ? fence_->check(home_) : core::ok());
    FLEXI_TRY(finished && cursor_ ? cursor_->advance(home_, {finished, 1}) : core::ok());
    migration_ = std::async(std::launch::async, &ChangeDestination::migrate, this, std::move(work));
    return core::ok();
  }

  Result<Findings> migrate(const Work& work) {
    DdlSession session(*home_.connection);
    FLEXI_TRY(home_.connection->run(DdlSession::kSettings, kTimeLimit));
    FLEXI_TRY(context_.ignores_foreign_keys,
              session.is_true("current_setting('session_replication_role') = 'replica'"));
    FLEXI_TRY(auto registry, TableRegistry::open(session, context_.schema));
    Migrator migrator(session, std::move(registry), context_);
    FLEXI_TRY(work(migrator));
    FLEXI_TRY(session.run("COMMIT"));
    return std::move(session.findings);
  }

  Result<void> await_migration(std::span<core::Outgoing> records) {
    if (migration_.wait_for(std::chrono::seconds(1)) == std::future_status::timeout) return core::ok();
    auto findings = migration_.get();
    if (!findings) {
      context_.refused_statements.clear();  // they have not been reported
      return about(address_, std::move(findings).error());
    }
    for (const auto& finding : findings.value()) diagnostics().report(finding);
    if (const auto finished =
            std::ranges::find_if(records, [this](auto& each) { return each.offset == migrated_offset_; });
        finished != records.end())
      mark_stored(*finished);
    return core::ok();
  }

  /// Checks the cursor row every time, because a dump can be restored while the connection stays open.
  Result<void> begin() {
    // A deferred constraint would otherwise fail at the commit, and name no change. A row security policy would skip
    // rows without an error.
    std::string sql =
        "BEGIN ISOLATION LEVEL READ COMMITTED; SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL TimeZone = "
        "'UTC'; SET LOCAL row_security = off;"
        "SET LOCAL extra_float_digits = 3; SET LOCAL jit = off;";
    sql.append(triggers_.statement()).append("SELECT ").append(kDurableCommit);
    const auto cursors = cursor_ ? cursor_->table() : "", writer = quoted_literal(applied_.writer),
               offset = std::to_string(applied_.offset);
    if (cursor_ && !applied_.writer.empty())
      sql += " FROM " + cursors + " WHERE writer = " + writer + " AND last_offset >= " + offset;
    FLEXI_TRY(const auto rows, home_.connection->run(sql, kTimeLimit));
    if (rows.size() > 0) return core::ok();
    const auto accept = "INSERT INTO " + cursors + " VALUES (" + writer + ", " + offset +
                        ", 0) ON CONFLICT (writer) DO UPDATE SET last_offset = " + offset;
    return core::unavailable(tables::MirrorCheckpoint::lost_changes_message(
        "it was restored, or failed over to a standby that was behind", accept));
  }

  Result<std::size_t> apply_in_transaction(std::span<const core::Outgoing> records) {
    auto& connection = *home_.connection;
    FLEXI_TRY(begin());
    FLEXI_TRY(fence_ ? fence_->check(home_) : core::ok());
    auto applied = applier_->apply(records);
    if (!applied) applier_->note_rollback();
    if (applied && applied.value() > 0 && cursor_) {
      FLEXI_TRY(cursor_->advance(home_, records.first(applied.value())));
    }
    if (!connection.is_broken()) {
      FLEXI_TRY(connection.run(applied ? "COMMIT" : "ROLLBACK", kTimeLimit));
    }
    if (applied) divergence_.samples().commit();
    return applied;
  }

  const TableAddress address_;
  const WriteOptions options_;
  drivers::changes::DivergenceDetector divergence_{diagnostics()};
  TriggerPolicy triggers_;
  tables::MirrorCheckpoint applied_;
  bool suspects_record_ = false;
  SharedConnection shared_{address_, [this] { return is_closing_.load(); }};
  Table home_;  ///< the connection, and the schema of the cursor row
  std::optional<Fence> fence_;
  std::optional<CursorRow> cursor_;
  tables::RestoreGuard restore_guard_{[this](auto& writer) {
    return tables::RestoreGuard::sql_override(cursor_->table(), writer);
  }};
  std::optional<ChangeApplier> applier_;
  std::size_t transaction_records_ = 1024;
  WriterRegistration registration_;

  Migrator::Context context_{.table = address_.plain, .clear = options_.clear};
  std::optional<std::uint64_t> migrated_offset_;
  std::atomic<bool> is_closing_ = false;
  std::future<Result<Findings>> migration_;  ///< while it is valid, its thread has the connection and the context
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_change_destination(const drivers::Endpoint& to,
                                                                   const WriteOptions& options) {
  for (const auto& [name, value] : to.options)
    if (name == "id" || name == "payload" || name == "upsert" || name == "envelope" || name == "dates" ||
        name == "decimal" || name == "null" || name == "empty")
      return to.wrong("option " + name + " has no effect with apply=changes, where each event has its key and columns");
  const auto slash = to.path.find('/');
  const bool names_table = slash != to.path.npos && slash + 1 < to.path.size();
  FLEXI_TRY(auto address, names_table ? TableAddress::of(to, options.tls) : TableAddress::of_database(to, options.tls));
  return std::unique_ptr<core::Destination>(std::make_unique<ChangeDestination>(std::move(address), options));
}

}  // namespace flexi::connectors::postgres
