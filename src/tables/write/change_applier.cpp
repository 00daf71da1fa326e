// SPDX-License-Identifier: Apache-2.0
// Format: for a table without a key or control events, a row of `flexiconnect_cursors` records that it was empty when a
// snapshot began. Its name is "snapshot:WRITER:" and TableStore::short_name() of "LSN:TABLE".

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tables/write/applier.hpp"
#include "tables/write/change_row.hpp"
#include "tables/write/fit_to_source.hpp"

namespace flexi::tables {

using core::Result;
using drivers::changes::ChangeEvent;
using drivers::changes::SourceMark;

namespace {

Operation operation_of(const ChangeEvent& event) {
  if (event.kind == ChangeEvent::Kind::remove) return Operation::remove;
  if (event.is_document) return Operation::replace;
  return event.unchanged.empty() ? Operation::upsert : Operation::upsert_partial;
}

class ChangeApplier final : public Applier {
 public:
  ChangeApplier(TableStore& store, const WriteOptions& options, const core::Delivery& delivery,
                drivers::changes::DivergenceDetector& divergence)
      : store_(store), traits_(store.traits()), options_(options), delivery_(delivery), divergence_(divergence),
        parser_(options.events), row_(store, options, divergence) {}

  Result<void> probe() override {
    if (options_.create || options_.table.empty()) return core::ok();
    FLEXI_TRY(open_existing(options_.table, nullptr));
    return core::ok();
  }

  Result<std::size_t> prepare(std::span<const core::Outgoing> records) override {
    mirrors_.clear();  // another flow may have changed who owns or writes them
    divergence_.samples().begin(!delivery_.writer.empty() && !traits_.fires_triggers && options_.clear.own != "no");
    return records.size();
  }

  Result<Outcome> apply(const core::Outgoing& outgoing, bool is_first) override {
    may_run_ddl_ = is_first || !traits_.ddl_commits;
    if (outgoing.is_control && !may_run_ddl_) return Outcome::postponed;
    table_name_.clear();
    auto outcome = outgoing.is_control ? apply_control(outgoing) : apply_change(outgoing);
    if (!outcome && !table_name_.empty() && outcome.error().code != kUnknownRow)
      outcome.error().message.insert(0, "table " + table_name_ + ": ");
    return outcome;
  }

  Result<void> flush() override {
    FLEXI_TRY(flush_tables());
    for (const auto* outgoing : divergence_.samples().last_changes()) {
      FLEXI_TRY(take_sample(*outgoing));
    }
    return core::ok();
  }

  /// A mirror with `create=yes` never skips a change.
  bool rejects(const core::Error& error) const override {
    return error.kind == core::ErrorKind::invalid_argument && (!options_.create || table_name_.empty());
  }

 private:
  struct Mirror {
    RegistryEntry entry{};
    std::unique_ptr<TargetTable> table{};
    std::string checked_snapshot{};
    std::set<SourceMark> checked_sources{};
  };

  Outcome outcome_of_ddl() const { return traits_.ddl_commits ? Outcome::committed : Outcome::written; }

  Result<void> flush_tables() {
    for (auto& [name, mirror] : mirrors_) {
      FLEXI_TRY(mirror->table->flush());
    }
    return core::ok();
  }

  Result<void> name_table(std::string_view schema, std::string_view table) {
    table_name_ = options_.table.empty() ? display_name(schema, table) : options_.table;
    if (table_name_.empty()) return core::invalid_argument("the change names no table: add it to the address");
    if (store_.canonical_name(table_name_).starts_with("flexiconnect_"))
      return core::invalid_argument("the name is reserved");
    return core::ok();
  }

  Result<std::unique_ptr<TargetTable>> open_existing(const std::string& name, const Schema* source) {
    FLEXI_TRY(auto table, store_.open(name, source));
    if (table->definition().exists()) return table;
    return core::not_found("it is missing. Create it with the source's columns and key, or restart from the source "
                           "database with ?create=yes");
  }

  Result<Mirror*> mirror_of(const ChangeEvent& event) {
    FLEXI_TRY(name_table(event.schema, event.table));
    if (const auto found = mirrors_.find(table_name_); found != mirrors_.end()) return found->second.get();
    auto mirror = std::make_unique<Mirror>();
    FLEXI_TRY(mirror->entry, store_.load_entry(table_name_));
    FLEXI_TRY(mirror->table, open_existing(table_name_, &mirror->entry.definition));
    if (!options_.create) {
      FLEXI_TRY(store_.note_other_writer(table_name_, delivery_.label));
    }
    return mirrors_.emplace(table_name_, std::move(mirror)).first->second.get();
  }

  Result<const Row*> convert(const ChangeEvent& event, const Mirror& mirror, const core::Outgoing& outgoing) {
    return row_.convert(event, mirror.table->definition(), mirror.entry.definition, outgoing.schema);
  }

  Result<Outcome> apply_control(const core::Outgoing& outgoing) {
    FLEXI_TRY(const auto event, ControlEvent::of(outgoing));
    if (event.kind == ControlEvent::Kind::settled) return Outcome::written;
    FLEXI_TRY(name_table(event.definition.schema, event.definition.table));
    FLEXI_TRY(flush_tables());
    mirrors_.clear();
    divergence_.samples().forget(table_name_);
    FLEXI_TRY(fit_table_to_source(store_, options_, table_name_, event, delivery_.action, divergence_));
    return outcome_of_ddl();
  }

  Result<Outcome> apply_change(const core::Outgoing& outgoing) {
    FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing.record));
    if (parsed.keyless) return apply_keyless(*parsed.keyless, outgoing);
    const auto& event = *parsed.event;
    if (event.kind == ChangeEvent::Kind::none) return Outcome::written;
    FLEXI_TRY(auto* mirror, mirror_of(event));
    FLEXI_TRY(check_source(*mirror, event.mark));
    if (event.kind == ChangeEvent::Kind::truncate) return truncate(*mirror);
    FLEXI_TRY(const auto* row, convert(event, *mirror, outgoing));
    FLEXI_TRY(check_samples(*mirror, event, outgoing));
    FLEXI_TRY(mirror->table->write(*row, operation_of(event)));
    return Outcome::written;
  }

  Result<Outcome> truncate(Mirror& mirror) {
    if (options_.clear.never_clears()) return Outcome::written;
    if (!may_run_ddl_) return Outcome::postponed;
    divergence_.samples().forget(table_name_);
    FLEXI_TRY(mirror.table->flush());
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
    FLEXI_TRY(check_samples(*mirror, change, outgoing));
    if (delivery_.writer.empty())
      return core::invalid_argument("it has no key, so its changes need a journal: set journal.url");
    FLEXI_TRY(check_keyless_snapshot(*mirror, change.snapshot_lsn));
    if (change.has_before()) {
      FLEXI_TRY(const auto* before, convert(change.before, *mirror, outgoing));
      FLEXI_TRY(const bool was_there, mirror->table->remove_one(*before));
      if (!was_there)
        return core::invalid_argument(drivers::changes::with_restart_advice(
            "it has no key, and no row equals the one that was changed: restore the row, or"));
    }
    if (change.has_after()) {
      FLEXI_TRY(const auto* after, convert(change.after, *mirror, outgoing));
      FLEXI_TRY(mirror->table->write(*after, Operation::insert));
    }
    return Outcome::written;
  }

  Result<bool> has_rows(Mirror& mirror) {
    FLEXI_TRY(mirror.table->flush());
    return store_.has_rows(table_name_);
  }

  /// @param lsn empty unless the change is a row of a snapshot
  Result<void> check_keyless_snapshot(Mirror& mirror, std::string_view lsn) {
    const bool is_defined = options_.create && !mirror.entry.definition.columns.empty();
    if (lsn.empty() || is_defined || mirror.checked_snapshot == lsn) return core::ok();
    mirror.checked_snapshot = lsn;
    const auto name =
        "snapshot:" + std::string(delivery_.writer) + ":" + store_.short_name(std::string(lsn) + ":" + table_name_);
    FLEXI_TRY(const auto marks, store_.load_cursors(name));
    if (marks.contains(name)) return core::ok();
    FLEXI_TRY(const bool would_repeat, has_rows(mirror));
    if (!would_repeat) return store_.save_cursor(name, {});
    return core::unavailable("it has no key, so a snapshot would repeat its rows. To fix it: " +
                             store_.clear_statement(table_name_));
  }

  Result<void> check_source(Mirror& mirror, SourceMark mark) {
    if (options_.create || delivery_.writer.empty() || mirror.checked_sources.contains(mark)) return core::ok();
    mirror.checked_sources.insert(mark);
    if (options_.clear.never_clears()) return core::ok();
    const auto name = drivers::changes::mark_name(store_.canonical_name(table_name_));
    FLEXI_TRY(auto marks, store_.load_cursors(name));
    const auto& row = marks[name];
    const SourceMark stored{.source = std::max<std::int64_t>(row.last_offset, 0), .snapshot = row.accepted_until};
    FLEXI_TRY(const auto next, divergence_.check_source(table_name_, stored, mark, [&] { return has_rows(mirror); }));
    if (!next) return core::ok();
    return store_.save_cursor(name, {.last_offset = next->source, .accepted_until = next->snapshot});
  }

  Result<void> check_samples(Mirror& mirror, const auto& change, const core::Outgoing& outgoing) {
    const bool is_due = divergence_.samples().note(table_name_, change, outgoing);
    if (!is_due) return core::ok();
    FLEXI_TRY(const auto reader, mirror.table->sample_reader());
    return divergence_.samples().check(table_name_, reader);
  }

  Result<void> take_sample(const core::Outgoing& outgoing) {
    FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing.record));
    FLEXI_TRY(auto* mirror, mirror_of(parsed.any_event()));
    std::string query;
    if (parsed.keyless) {
      query = drivers::changes::RowSamples::count_query(store_.quote(table_name_));
    } else {
      FLEXI_TRY(const auto* row, convert(*parsed.event, *mirror, outgoing));
      FLEXI_TRY(query, mirror->table->sample_query(*row));
    }
    FLEXI_TRY(const auto reader, mirror->table->sample_reader());
    return divergence_.samples().take(table_name_, reader, std::move(query));
  }

  TableStore& store_;
  const TableStore::Traits traits_;
  const WriteOptions& options_;
  const core::Delivery delivery_;
  drivers::changes::DivergenceDetector& divergence_;
  drivers::changes::ChangeParser parser_;
  ChangeRow row_;
  std::map<std::string, std::unique_ptr<Mirror>> mirrors_;
  // Of the last record.
  std::string table_name_;  ///< empty: it was no change
  bool may_run_ddl_ = false;
};

}  // namespace

std::unique_ptr<Applier> make_change_applier(TableStore& store, const WriteOptions& options,
                                             const core::Delivery& delivery,
                                             drivers::changes::DivergenceDetector& divergence) {
  return std::make_unique<ChangeApplier>(store, options, delivery, divergence);
}

}  // namespace flexi::tables
