// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include "drivers/endpoint/lasting_error.hpp"
#include "tables/structure/sequence.hpp"
#include "tables/write/applier.hpp"
#include "tables/write/cascade_applier.hpp"
#include "tables/write/cell_run.hpp"
#include "tables/write/change_row.hpp"
#include "tables/write/fit_to_events.hpp"
#include "tables/write/fit_to_source.hpp"
#include "tables/write/look_ahead.hpp"
#include "tables/write/mirror_names.hpp"
#include "tables/write/mirror_structure.hpp"
#include "tables/write/narrow_columns.hpp"
#include "tables/write/sample_reads.hpp"
#include "tables/write/seals.hpp"
#include "tables/write/snapshot_guard.hpp"
#include "tables/write/time_columns.hpp"

namespace flexi::tables {

using core::Result;

namespace {

using drivers::changes::ChangeEvent;

Operation operation_of(const ChangeEvent& event) {
  if (event.kind == ChangeEvent::Kind::remove) return Operation::remove;
  if (event.is_document) return Operation::replace;
  return event.unchanged.empty() ? Operation::upsert : Operation::upsert_partial;
}

std::string_view schema_of(const core::Outgoing& outgoing) { return outgoing.has_cells ? "" : outgoing.schema; }

class ChangeApplier final : public Applier {
 public:
  ChangeApplier(TableStore& store, const WriteOptions& options, const core::Delivery& delivery,
                drivers::changes::DivergenceDetector& divergence, const core::Diagnostics& diagnostics)
      : store_(store), options_(options), delivery_(delivery), divergence_(divergence), diagnostics_(diagnostics) {}

  Result<std::string> probe() override {
    if (options_.create || options_.table.empty()) return std::string();
    FLEXI_TRY(const auto table, store_.open(options_.table, nullptr));
    if (!table->definition().exists()) return store_.missing_table(options_.table);
    return std::string();
  }

  Result<Deduplication> deduplication() override { return Deduplication::cursor; }

  Result<TableFit> prepare(std::span<const core::Outgoing> records) override {
    traits_ = store_.traits();
    close_mirrors();  // another flow may have changed who owns or writes them
    cells_.begin_transaction(records);
    snapshots_.begin_transaction();
    cascades_.clear();
    divergence_.samples().begin(!delivery_.writer.empty() && !traits_.fires_triggers && options_.clear.own != "no");
    const auto fetched = look_ahead(records);
    if (!fetched) return drivers::as_unavailable(fetched.error());
    return TableFit{.count = records.size()};
  }

  Result<Outcome> apply(const core::Outgoing& outgoing, bool is_first) override {
    if (cells_.continues_with(outgoing)) {
      FLEXI_TRY(cells_.add(outgoing));
      return Outcome::written;
    }
    cells_.end();
    is_first_ = is_first;
    names_table_ = false;
    auto outcome = outgoing.is_control ? apply_control(outgoing) : apply_change(outgoing);
    if (outcome && outcome.value() != Outcome::postponed && outgoing.is_run() && !cells_.continues_with(outgoing))
      return core::unavailable("the rows of the snapshot must be converted one by one");

    if (!outcome && names_table_ && outcome.error().code != kUnknownRow)
      outcome.error().message.insert(0, "table " + table_name_ + ": ");
    return outcome;
  }

  Result<void> flush() override {
    FLEXI_TRY(flush_tables());
    std::vector<SampleReads::Sampled> sampled;
    for (const auto* outgoing : divergence_.samples().last_changes()) {
      FLEXI_TRY(auto sample, sample_of(*outgoing));
      sampled.push_back(std::move(sample));
    }
    return samples_.take(sampled);
  }

  bool can_relax(const core::Error& error) const override {
    const bool concerns_row =
        error.kind == core::ErrorKind::invalid_argument || error.kind == core::ErrorKind::conflict;
    return concerns_row && options_.create && recent_.mirror && MirrorStructure::has_constraints(recent_.mirror->entry);
  }

  Result<void> relax(const core::Error& error) override {
    close_mirrors();
    return MirrorStructure(store_, diagnostics_).relax(table_name_, error);
  }

  /// A mirror with `create=yes` never skips a change.
  bool rejects(const core::Error& error) const override {
    return error.kind == core::ErrorKind::invalid_argument && !options_.create;
  }

 private:
  struct Mirror {
    RegistryEntry entry{};
    std::unique_ptr<TargetTable> table{};
    TableNames names{};
    SnapshotGuard::Checked checked{};
    NarrowColumns narrow{};

    SampleReads::Sampled sampled(SampleKind kind) const { return {names.full, table->sample_definition(kind)}; }
  };

  /// The table of the last change.
  struct Recent {
    std::string schema{}, table{};
    Mirror* mirror = nullptr;
  };

  bool may_run_ddl() const { return is_first_ || !traits_.ddl_commits; }
  Outcome outcome_of_ddl() const { return traits_.ddl_commits ? Outcome::committed : Outcome::written; }

  void close_mirrors() {
    recent_.mirror = nullptr;
    mirrors_.clear();
  }

  Result<void> flush_tables() {
    FLEXI_TRY(cascades_.flush());
    for (auto& [name, mirror] : mirrors_) {
      FLEXI_TRY(mirror->table->flush());
    }
    return core::ok();
  }

  Outcome schedule(NativeMigrations& native, ControlEvent event) {
    if (is_first_) native.schedule(std::move(event), delivery_.action);
    else native.schedule_further(std::move(event));
    if (ungrouped_tables_ > 0) --ungrouped_tables_;
    return ungrouped_tables_ > 0 ? Outcome::grouping : Outcome::migrating;
  }

  /// Asks for the definitions and samples of all tables at once, so that round trips do not grow with their number.
  Result<void> look_ahead(std::span<const core::Outgoing> records) {
    announced_.clear();
    if (!seals_) {
      FLEXI_TRY(seals_, Seals::load(store_));
    }
    if (!options_.table.empty()) return samples_.prefetch_checks({});
    if (auto* native = store_.migrations()) {
      FLEXI_TRY(native->load_names(delivery_.action));
    }
    FLEXI_TRY(ungrouped_tables_, count_new_tables(records, store_));
    const auto tables = tables_of(records, store_, names_, parser_);
    for (const auto& [name, kind] : tables) announced_.push_back(name);
    for (const auto& name : announced_) {
      FLEXI_TRY(seals_->check_table(name));
    }
    FLEXI_TRY(store_.prefetch(announced_));
    FLEXI_TRY(note_other_writer(announced_));
    std::vector<SampleReads::Sampled> sampled;
    for (const auto& [name, kind] : tables) {
      if (!kind) continue;
      const auto mirror = open_mirror(name);  // an error recurs at the table's first change
      if (mirror) sampled.push_back(mirror.value()->sampled(*kind));
    }
    return samples_.prefetch_checks(sampled);
  }

  Result<void> note_other_writer(std::span<const std::string> tables) {
    if (options_.create || tables.empty()) return core::ok();
    return store_.note_other_writer(tables, delivery_.label);
  }

  Result<void> name_table(std::string_view schema, std::string_view table) {
    recent_.mirror = nullptr;
    if (options_.table.empty() && table.empty())
      return core::invalid_argument("the change names no table: add it to the address");
    FLEXI_TRY(table_name_, names_.find(schema, table));
    names_table_ = true;
    if (store_.canonical_name(table_name_).starts_with("flexiconnect_"))
      return core::invalid_argument("the name is reserved");
    return seals_->check_table(table_name_);
  }

  Result<std::unique_ptr<TargetTable>> open_existing(const std::string& name, const Schema* source) {
    FLEXI_TRY(auto table, store_.open(name, source));
    if (table->definition().exists()) return table;
    const auto problem = "there is no table " + store_.names_of(name).sql;
    if (options_.create)
      return core::not_found(problem + ". Tables are created at their snapshot, and only if this flow reads the "
                                       "source database itself, or its events have Kafka Connect schemas. Changes wait "
                                       "until you create it, or use --restart");
    return core::not_found(problem + ". Changes wait until you create it, with the columns and the key of their "
                                     "source. If it was renamed, give it this name until they are applied");
  }

  Result<Mirror*> open_mirror(const std::string& name) {
    if (const auto found = mirrors_.find(name); found != mirrors_.end()) return found->second.get();
    auto mirror = std::make_unique<Mirror>();
    FLEXI_TRY(mirror->entry, store_.load_entry(name));
    FLEXI_TRY(mirror->table, open_existing(name, &mirror->entry.definition));
    mirror->names = store_.names_of(name);
    if (options_.create && !store_.migrations())
      mirror->narrow = NarrowColumns(mirror->table->definition(), mirror->entry.definition);
    if (!std::ranges::binary_search(announced_, name)) {
      FLEXI_TRY(note_other_writer({&name, 1}));
    }
    return mirrors_.emplace(name, std::move(mirror)).first->second.get();
  }

  Result<Mirror*> mirror_of(const ChangeEvent& event) {
    if (!recent_.mirror || recent_.table != event.table || recent_.schema != event.schema) {
      FLEXI_TRY(name_table(event.schema, event.table));
      FLEXI_TRY(auto* mirror, open_mirror(table_name_));
      recent_ = {.schema = event.schema, .table = event.table, .mirror = mirror};
    }
    names_table_ = true;
    return recent_.mirror;
  }

  Result<CascadeApplier::Table> open_for_cascade(const std::string& table) {
    FLEXI_TRY(auto* mirror, mirror_of({.table = table}));
    FLEXI_TRY(mirror->table->flush());
    divergence_.samples().forget(mirror->names.full);
    return CascadeApplier::Table{.scope = mirror->names.scope,
                                 .definition = &mirror->table->definition(),
                                 .source = &mirror->entry.definition};
  }

  static Result<const Row*> convert(ChangeRow& into, const ChangeEvent& event, const Mirror& mirror,
                                    const core::Outgoing& outgoing) {
    return into.convert(event, mirror.table->definition(), mirror.entry.definition, schema_of(outgoing));
  }

  /// A flow whose earlier tables are sealed may have selected others since. PostgreSQL's event names no table, but
  /// a cut-over drops its slot.
  Result<void> check_settlement(const Schema& settled) {
    if (seals_->empty()) return core::ok();
    bool has_tables = false, has_sequences = false;
    for (const auto& object : settled.objects) {
      has_sequences |= object.kind == kSequenceStateKind;
      if (object.kind != kStatementKind && object.kind != kNextKeyKind) continue;
      has_tables = true;
      FLEXI_TRY(const auto name, names_.find({}, object.name));
      FLEXI_TRY(seals_->check_table(name));
    }
    return has_sequences && !has_tables ? seals_->check_action(delivery_.action) : core::ok();
  }

  Result<Outcome> apply_control(const core::Outgoing& outgoing) {
    if (CascadeEvent::is_one(outgoing.record.value_bytes())) {
      FLEXI_TRY(cascades_.add(outgoing));
      return Outcome::written;
    }
    if (!is_migration(outgoing, store_)) return Outcome::written;
    auto* native = store_.migrations();
    if (!may_run_ddl() || (native && !is_first_ && ungrouped_tables_ == 0)) return Outcome::postponed;
    FLEXI_TRY(cascades_.flush());
    FLEXI_TRY(auto event, ControlEvent::of(outgoing));
    if (event.kind != ControlEvent::Kind::settled) {
      FLEXI_TRY(name_table(event.definition.schema, event.definition.table));
      divergence_.samples().forget(store_.names_of(table_name_).full);
    } else {
      FLEXI_TRY(check_settlement(event.definition));
    }
    FLEXI_TRY(flush_tables());
    close_mirrors();
    if (event.kind != ControlEvent::Kind::settled) {
      FLEXI_TRY(TimeColumns(store_, options_, diagnostics_).retype_all(event.definition, table_name_));
    }
    // A native migration widens another engine's column only once a value needs it.
    if (!native || event.definition.engine == traits_.engine)
      widen_masked_columns(event.definition, options_.masked, native ? MaskRoom::unlimited : MaskRoom::indexable);
    if (native) return schedule(*native, std::move(event));
    if (event.kind == ControlEvent::Kind::settled) {
      FLEXI_TRY(MirrorStructure(store_, diagnostics_).settle(event.definition));
      return outcome_of_ddl();
    }
    FLEXI_TRY(fit_table_to_source(store_, options_, table_name_, event, delivery_.action, divergence_));
    return outcome_of_ddl();
  }

  /// Creates or extends a table for an event with a schema.
  /// @return none: the event can be applied now
  Result<std::optional<Outcome>> fit_to_event(const ChangeEvent& event, const EventTables::RowType& row) {
    if (event_tables_.is_known(event, row)) return std::nullopt;
    FLEXI_TRY(name_table(event.schema, event.table));
    if (event.kind == ChangeEvent::Kind::truncate) {
      FLEXI_TRY(const bool exists, event_tables_.exists(table_name_));
      return exists ? std::nullopt : std::optional(Outcome::written);
    }
    FLEXI_TRY(auto migration, event_tables_.plan(table_name_, event, row));
    if (!migration) {
      event_tables_.remember(event, row);
      return std::nullopt;
    }
    if (!is_first_) return Outcome::postponed;
    if (migration->kind == ControlEvent::Kind::alter) divergence_.samples().forget(store_.names_of(table_name_).full);
    close_mirrors();
    auto* native = store_.migrations();
    if (native) {
      native->schedule(std::move(*migration), delivery_.action);
    } else {
      FLEXI_TRY(fit_table_to_source(store_, options_, table_name_, *migration, delivery_.action, divergence_));
    }
    event_tables_.remember(event, row);
    return native ? Outcome::preparing : Outcome::postponed;
  }

  Result<Outcome> apply_change(const core::Outgoing& outgoing) {
    FLEXI_TRY(const auto record, cells_.event_of(outgoing));
    FLEXI_TRY(const auto parsed, parser_.parse_any(record));
    if (cascades_.affects(parsed.any_event().table) || parsed.any_event().kind == ChangeEvent::Kind::truncate) {
      FLEXI_TRY(cascades_.flush());
    }
    if (const auto* row =
            options_.create ? event_tables_.row_type_of(parsed.any_event(), schema_of(outgoing)) : nullptr) {
      FLEXI_TRY(const auto outcome, fit_to_event(parsed.any_event(), *row));
      if (outcome) return *outcome;
    }
    if (parsed.keyless) return apply_keyless(*parsed.keyless, outgoing);
    const auto& event = *parsed.event;
    const bool is_truncate = event.kind == ChangeEvent::Kind::truncate;
    if (event.kind == ChangeEvent::Kind::none || (is_truncate && options_.clear.never_clears()))
      return Outcome::written;
    FLEXI_TRY(auto* mirror, mirror_of(event));
    if (!is_cleared_at_snapshots(*mirror) && !options_.clear.never_clears()) {
      FLEXI_TRY(snapshots_.check_keyed(guarded(*mirror), event.mark));
    }
    if (is_truncate) return truncate(*mirror);
    FLEXI_TRY(const auto* row, convert(row_, event, *mirror, outgoing));
    if (const auto* column = mirror->narrow.find_misfit(*row)) return widen(*column);
    FLEXI_TRY(check_samples(*mirror, event, outgoing, SampleKind::row));
    return write(*mirror, outgoing, *row, operation_of(event));
  }

  Result<Outcome> write(Mirror& mirror, const core::Outgoing& outgoing, const Row& row, Operation operation) {
    FLEXI_TRY(const bool is_written, cells_.try_begin(outgoing, *mirror.table));
    if (is_written) return Outcome::written;
    if (outgoing.is_run() && !is_first_) return Outcome::postponed;  // splitting it rolls the transaction back

    FLEXI_TRY(mirror.table->write(row, operation));
    return Outcome::written;
  }

  /// @param column a copy, because its table is closed
  Result<Outcome> widen(TargetColumn column) {
    if (!is_first_) return Outcome::postponed;
    divergence_.samples().forget(store_.names_of(table_name_).full);
    const bool was_settled = store_.structure() && MirrorStructure::is_settled(recent_.mirror->entry);
    const Schema source{.origin = recent_.mirror->entry.definition.origin};
    close_mirrors();
    FLEXI_TRY(const auto type, widen_mirror_column(store_, table_name_, column.name));
    // Its indexes must not wait for the source's next migration.
    FLEXI_TRY(was_settled ? MirrorStructure(store_, diagnostics_).settle(source) : core::ok());
    diagnostics_.report("column-widened"_code,
                        "the column " + store_.quote(column.name) + " of " + table_name_ + " is now " + type +
                            ", because a value does not fit " + column.declared_type);
    return Outcome::postponed;
  }

  Result<Outcome> truncate(Mirror& mirror) {
    const bool is_native = store_.migrations() && store_.migrations()->takes_truncate(table_name_);
    if (!may_run_ddl() || (is_native && !is_first_)) return Outcome::postponed;
    divergence_.samples().forget(mirror.names.full);
    if (is_native) {
      store_.migrations()->schedule_truncate(table_name_, delivery_.action);
      return Outcome::migrating;
    }
    FLEXI_TRY(flush_tables());
    if (options_.create) {
      FLEXI_TRY(const bool is_filled, store_.has_rows(table_name_));
      const auto flow = owner_name(delivery_.action, mirror.entry.definition);
      FLEXI_TRY(claim_table("it", flow, !is_filled, options_.clear, mirror.entry.ownership));
      FLEXI_TRY(store_.save_entry(table_name_, mirror.entry));
    }
    FLEXI_TRY(store_.clear(table_name_));
    return outcome_of_ddl();
  }

  Result<Outcome> apply_keyless(const drivers::changes::KeylessChange& change, const core::Outgoing& outgoing) {
    FLEXI_TRY(auto* mirror, mirror_of(change.any_event()));
    FLEXI_TRY(check_samples(*mirror, change, outgoing, SampleKind::count));
    if (delivery_.writer.empty())
      return core::invalid_argument("it has no key, so its changes need a journal: set journal.url");
    if (!is_cleared_at_snapshots(*mirror) || mirror->entry.definition.columns.empty()) {
      FLEXI_TRY(snapshots_.check_keyless(guarded(*mirror), change.snapshot_lsn, outgoing));
    }
    const Row* after = nullptr;
    if (change.has_after()) {
      FLEXI_TRY(after, convert(row_, change.after, *mirror, outgoing));
      if (const auto* column = mirror->narrow.find_misfit(*after)) return widen(*column);
    }
    if (!change.has_before()) return write(*mirror, outgoing, *after, Operation::insert);
    FLEXI_TRY(const auto* before, convert(former_row_, change.before, *mirror, outgoing));
    const auto was_there = after ? mirror->table->update_one(*before, *after) : mirror->table->remove_one(*before);
    if (!was_there) return was_there.error();
    if (was_there.value()) return Outcome::written;
    const std::string problem = "it has no key, and lacks the row that was changed: restore the row, or";
    return core::invalid_argument(options_.create ? drivers::changes::with_restart_advice(problem)
                                                  : problem + " empty the table and reset the source");
  }

  bool is_cleared_at_snapshots(const Mirror& mirror) const {
    return options_.create && mirror.entry.definition.engine != kConnectEngine;
  }

  SnapshotGuard::Table guarded(Mirror& mirror) const { return {table_name_, *mirror.table, mirror.checked}; }

  Result<void> check_samples(Mirror& mirror, const auto& change, const core::Outgoing& outgoing, SampleKind kind) {
    const bool is_due = divergence_.samples().note(mirror.names.full, change, outgoing);
    if (!is_due) return core::ok();
    return samples_.check(mirror.sampled(kind));
  }

  Result<SampleReads::Sampled> sample_of(const core::Outgoing& outgoing) {
    FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing.record));
    FLEXI_TRY(auto* mirror, mirror_of(parsed.any_event()));
    auto sample = mirror->sampled(parsed.keyless ? SampleKind::count : SampleKind::row);
    if (parsed.keyless) {
      sample.query = drivers::changes::RowSamples::count_query(mirror->names.scope);
      return sample;
    }
    FLEXI_TRY(const auto* row, convert(row_, *parsed.event, *mirror, outgoing));
    FLEXI_TRY(sample.query, mirror->table->sample_query(*row));
    return sample;
  }

  TableStore& store_;
  const WriteOptions& options_;
  const core::Delivery delivery_;
  drivers::changes::DivergenceDetector& divergence_;
  const core::Diagnostics& diagnostics_;
  drivers::changes::ChangeParser parser_{options_.events};
  ChangeRow row_{store_, options_, divergence_}, former_row_{store_, options_, divergence_};
  CellRun cells_;
  SnapshotGuard snapshots_{store_, delivery_.writer, divergence_};
  MirrorNames names_{store_, options_};
  SampleReads samples_{store_, divergence_.samples()};
  CascadeApplier cascades_{store_, [this](const std::string& table) { return open_for_cascade(table); }};
  EventTables event_tables_{store_, divergence_.diagnostics()};
  std::optional<Seals> seals_;

  // Of the current transaction.
  TableStore::Traits traits_;
  std::vector<std::string> announced_;  ///< the sorted tables of look_ahead()
  std::map<std::string, std::unique_ptr<Mirror>> mirrors_;
  std::size_t ungrouped_tables_ = 0;  ///< of count_new_tables(), those that are not scheduled yet

  // Of the last record.
  Recent recent_;
  std::string table_name_;
  bool is_first_ = false, names_table_ = false;
};

}  // namespace

std::unique_ptr<Applier> make_change_applier(TableStore& store, const WriteOptions& options,
                                             const core::Delivery& delivery,
                                             drivers::changes::DivergenceDetector& divergence,
                                             const core::Diagnostics& diagnostics) {
  return std::make_unique<ChangeApplier>(store, options, delivery, divergence, diagnostics);
}

}  // namespace flexi::tables
