// SPDX-License-Identifier: Apache-2.0
// Format: for a table without a key or control events, the row "snapshot:WRITER:HASH" of `flexiconnect_cursors` records
// that it was empty when that snapshot began.

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "connectors/mysql/write/applier.hpp"
#include "connectors/mysql/write/cursor_table.hpp"
#include "connectors/mysql/write/registry.hpp"
#include "connectors/mysql/write/sample_reader.hpp"
#include "connectors/mysql/write/table_writer.hpp"
#include "drivers/changes/foreign_values.hpp"
#include "drivers/changes/row_object.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/document_key.hpp"
#include "tables/extended_json.hpp"

namespace flexi::connectors::mysql {

using core::Result;

using drivers::changes::ChangeEvent;
using drivers::changes::SourceMark;
using runtime::JsonMember;

namespace {

class ChangeApplier final : public Applier {
 public:
  ChangeApplier(WriteSession& session, const WriteOptions& options, const core::Delivery& delivery,
                drivers::changes::DivergenceDetector& divergence)
      : session_(session), options_(options), delivery_(delivery), divergence_(divergence),
        converter_{.may_round = options.round, .has_binary_json = !session.connection().is_mariadb()},
        parser_(options.events) {}

  Result<void> open() override {
    if (options_.create || options_.address.table.empty()) return core::ok();
    FLEXI_TRY(describe(options_.address.table));
    return core::ok();
  }

  Result<std::size_t> prepare(std::span<const core::Outgoing> records) override {
    mirrors_.clear();
    divergence_.samples().begin(!delivery_.writer.empty() && options_.triggers != "all" && options_.clear.own != "no");
    return records.size();
  }

  Result<Outcome> apply(const core::Outgoing& outgoing, bool is_first) override {
    if (outgoing.is_control && !is_first) return Outcome::postponed;
    table_name_.clear();
    auto outcome = outgoing.is_control ? apply_control(outgoing) : apply_change(outgoing, is_first);
    if (!outcome && !table_name_.empty() && !session_.has_refused_row())
      outcome.error().message.insert(0, "table " + table_name_ + ": ");
    return outcome;
  }

  Result<void> flush() override {
    for (auto& entry : mirrors_) {
      FLEXI_TRY(entry.second.writer.flush());
    }
    FLEXI_TRY(session_.finish_write());
    return take_samples();
  }

  bool rejects(const core::Error& error) const override {
    return error.kind == core::ErrorKind::invalid_argument && (!options_.create || table_name_.empty());
  }

 private:
  struct Mirror {
    Mirror(WriteSession& session, Table described, RegistryEntry stored)
        : table(std::move(described)), entry(std::move(stored)), writer(session, table, &entry.definition) {}
    const Table table;
    RegistryEntry entry;
    TableWriter writer;
    std::string checked_snapshot;
    std::set<SourceMark> checked_sources;
  };

  Result<void> name_table(std::string_view schema, std::string_view table) {
    table_name_ = options_.address.table.empty() ? tables::display_name(schema, table) : options_.address.table;
    if (table_name_.empty()) return core::invalid_argument("the change names no table: add it to the address");
    if (table_name_.starts_with("flexiconnect_")) return core::invalid_argument("the name is reserved");
    return core::ok();
  }

  Result<Outcome> apply_control(const core::Outgoing& outgoing) {
    FLEXI_TRY(const auto event, tables::ControlEvent::of(outgoing));
    if (event.kind == tables::ControlEvent::Kind::settled) return Outcome::queued;
    FLEXI_TRY(name_table(event.definition.schema, event.definition.table));
    divergence_.samples().forget(table_name_);
    FLEXI_TRY(fit_table_to_source(session_, options_, table_name_, event, delivery_.action, divergence_));
    return Outcome::committed;
  }

  Result<Table> describe(const std::string& name) {
    FLEXI_TRY(auto table, session_.describe(name));
    if (table.columns.empty())
      return core::not_found("it is missing. Create it with the source's columns and key, or restart from the source "
                             "database with ?create=yes");
    if (options_.triggers == "all") return table;
    FLEXI_TRY(const auto triggers, session_.query("SELECT trigger_name FROM information_schema.triggers WHERE "
                                                  "event_object_schema = DATABASE() AND event_object_table = " +
                                                  literal(name)));
    if (triggers.empty()) return table;
    return core::conflict(
        "a trigger could repeat effects that arrive as changes. Add ?triggers=all, or run: DROP TRIGGER " +
        quoted_name(triggers[0][0]));
  }

  Result<Mirror*> mirror_of(const ChangeEvent& event) {
    FLEXI_TRY(name_table(event.schema, event.table));
    if (const auto found = mirrors_.find(table_name_); found != mirrors_.end()) return &found->second;
    FLEXI_TRY(auto table, describe(table_name_));
    FLEXI_TRY(options_.create ? core::ok() : register_other_writer(session_, table_name_, delivery_.label));
    FLEXI_TRY(auto entry, options_.create ? RegistryEntry::load(session_, table_name_) : RegistryEntry());
    return &mirrors_.try_emplace(table_name_, session_, std::move(table), std::move(entry)).first->second;
  }

  Result<Outcome> apply_change(const core::Outgoing& outgoing, bool is_first) {
    FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing.record));
    if (parsed.keyless) return apply_keyless(*parsed.keyless, outgoing);
    const auto& event = *parsed.event;
    if (event.kind == ChangeEvent::Kind::none) return Outcome::queued;
    FLEXI_TRY(auto* mirror, mirror_of(event));
    FLEXI_TRY(check_source(*mirror, event.mark));
    if (event.kind == ChangeEvent::Kind::truncate) return is_first ? truncate(*mirror) : Outcome::postponed;
    FLEXI_TRY(convert(event, *mirror));
    FLEXI_TRY(check_samples(*mirror, event, outgoing));
    auto& writer = mirror->writer;
    FLEXI_TRY(event.kind == ChangeEvent::Kind::remove ? writer.remove(row_)
              : event.unchanged.empty()               ? writer.write(row_)
                                                      : writer.write_partial(row_));
    return Outcome::queued;
  }

  Result<void> check_samples(const Mirror& mirror, const auto& change, const core::Outgoing& outgoing) {
    if (!divergence_.samples().note(table_name_, change, outgoing)) return core::ok();
    FLEXI_TRY(session_.finish_write());
    return divergence_.samples().check(table_name_, sample_reader(session_, mirror.table));
  }

  Result<void> take_samples() {
    for (const auto* outgoing : divergence_.samples().last_changes()) {
      FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing->record));
      FLEXI_TRY(auto* mirror, mirror_of(parsed.any_event()));
      FLEXI_TRY(parsed.keyless ? core::ok() : convert(*parsed.event, *mirror));
      auto query = parsed.keyless ? drivers::changes::RowSamples::count_query(quoted_name(table_name_))
                                  : mirror->writer.sample_query(row_);
      FLEXI_TRY(divergence_.samples().take(table_name_, sample_reader(session_, mirror->table), std::move(query)));
    }
    return core::ok();
  }

  Result<void> check_source(Mirror& mirror, SourceMark mark) {
    if (options_.create || delivery_.writer.empty() || !mirror.checked_sources.insert(mark).second ||
        options_.clear.never_clears())
      return core::ok();
    const auto name = drivers::changes::mark_name(table_name_);
    FLEXI_TRY(session_.finish_write());  // load_cursor() would take its error for its own
    FLEXI_TRY(const auto row, load_cursor(session_, name));
    const SourceMark stored{.source = std::max<std::int64_t>(row.last_offset, 0), .snapshot = row.accepted_until};
    const auto has_rows = [&]() -> Result<bool> {
      FLEXI_TRY(mirror.writer.flush());
      return session_.has_rows(table_name_);
    };
    FLEXI_TRY(const auto next, divergence_.check_source(table_name_, stored, mark, has_rows));
    return next ? save_cursor(session_, name, {.last_offset = next->source, .accepted_until = next->snapshot})
                : core::ok();
  }

  Result<Outcome> truncate(Mirror& mirror) {
    if (options_.clear.never_clears()) return Outcome::queued;
    divergence_.samples().forget(table_name_);
    if (options_.create) {
      FLEXI_TRY(const bool is_filled, session_.has_rows(table_name_));
      FLEXI_TRY(tables::claim_table("it", tables::owner_name(delivery_.action, mirror.entry.definition), !is_filled,
                                    options_.clear, mirror.entry.ownership));
      FLEXI_TRY(mirror.entry.save(session_, table_name_));
    }
    FLEXI_TRY(session_.run_ddl("TRUNCATE " + quoted_name(table_name_)));
    return Outcome::committed;
  }

  Result<Outcome> apply_keyless(const drivers::changes::KeylessChange& change, const core::Outgoing& outgoing) {
    FLEXI_TRY(auto* mirror, mirror_of(change.any_event()));
    FLEXI_TRY(check_samples(*mirror, change, outgoing));
    if (delivery_.writer.empty())
      return core::invalid_argument("it has no key, so its changes need a journal: set journal.url");
    if (!change.snapshot_lsn.empty() && mirror->entry.definition.columns.empty() &&
        mirror->checked_snapshot != change.snapshot_lsn) {
      FLEXI_TRY(mirror->writer.flush());
      FLEXI_TRY(check_first_snapshot(mirror->checked_snapshot = change.snapshot_lsn));
    }
    if (change.has_before()) {
      FLEXI_TRY(convert(change.before, *mirror));
      FLEXI_TRY(const bool was_there, mirror->writer.remove_one(row_));
      if (!was_there)
        return core::invalid_argument(drivers::changes::with_restart_advice(
            "it has no key, and no row equals the one that was changed: restore the row, or"));
    }
    if (!change.has_after()) return Outcome::queued;
    FLEXI_TRY(convert(change.after, *mirror));
    FLEXI_TRY(mirror->writer.write(row_));
    return Outcome::queued;
  }

  Result<void> check_first_snapshot(const std::string& lsn) {
    const auto marker =
        "snapshot:" + std::string(delivery_.writer) + ":" + std::to_string(runtime::murmur64(lsn + ":" + table_name_));
    FLEXI_TRY(const bool has_begun, session_.has_rows("flexiconnect_cursors", "writer = " + literal(marker)));
    FLEXI_TRY(const bool would_repeat, has_begun ? false : session_.has_rows(table_name_));
    if (would_repeat)
      return core::unavailable("it has no key, so a snapshot would repeat its rows. To fix it: TRUNCATE " +
                               quoted_name(table_name_));
    return save_cursor(session_, marker, {});
  }

  static core::Error missing_column(std::string_view name) {
    return core::not_found("it has no column " + quoted_name(name) + drivers::changes::kIfRestored +
                           ". Changes wait until you add it, or repeat the source's RENAME COLUMN");
  }

  /// Fills `row_`, and sets the writer's key.
  Result<void> convert(const ChangeEvent& event, Mirror& mirror) {
    const auto& table = mirror.table;
    const auto& source = mirror.entry.definition;
    converter_.schema = &source;
    row_.clear();
    divergence_.note(event);
    for (const auto& field : event.key) {
      const auto* column = table.find_similar(field.name);
      if (!column && field.name == "_id" && table.key.size() == 1) column = table.find(table.key.front());
      if (!column) return missing_column(field.name);
      if (event.is_document && !source.document.empty()) {
        row_.add(*column, literal(tables::document_key(field)));
      } else {
        if (event.is_document && event.key.size() == 1) divergence_.note_id(table_name_, field);
        FLEXI_TRY(add_field(event, field, *column));
      }
    }
    FLEXI_TRY(mirror.writer.set_key(row_.columns,
                                    event.key.empty() ? TableWriter::OnKey::fail : TableWriter::OnKey::update));
    if (event.kind == ChangeEvent::Kind::remove) return core::ok();
    return convert_after(event, options_.document.empty() ? source.document : options_.document, table);
  }

  Result<void> convert_after(const ChangeEvent& event, const std::string& document, const Table& table) {
    if (!document.empty()) {
      const auto* column = table.find(document);
      if (!column) return missing_column(document);
      if (!event.unchanged.empty())
        return core::invalid_argument("the change lacks the unchanged column " + event.unchanged.front() +
                                      ": give the source table REPLICA IDENTITY FULL");
      FLEXI_TRY(converter_.add(row_,
                               {.name = {},
                                .kind = JsonMember::Kind::object,
                                .text = drivers::changes::object_of(event.after)},
                               *column));
    }
    for (const auto& field : event.after) {
      if (std::ranges::count(event.key, field.name, &JsonMember::name) > 0) continue;
      const auto* column = table.find_similar(field.name);
      if (!column && document.empty()) return missing_column(field.name);
      if (!column || column->is_generated || (!document.empty() && !row_.value_of(column).empty())) continue;
      FLEXI_TRY(add_field(event, field, *column));
    }
    for (const auto& column : table.columns)
      if (event.is_document && !column.is_generated && !column.is_auto_increment && row_.value_of(&column).empty())
        row_.add(column, "DEFAULT");
    return core::ok();
  }

  Result<void> add_field(const ChangeEvent& event, JsonMember field, const Column& column) {
    if (std::ranges::count(event.json_nulls, field.name) > 0) {
      field = {.name = field.name, .kind = JsonMember::Kind::scalar, .text = "null"};
    } else if (event.foreign) {
      const auto base = column.family == Family::bytes ? "blob" : std::string_view(column.data_type);
      FLEXI_TRY(field, foreign_values_.fit(*event.foreign, field, {.base = base, .declared = column.declared}));
    }
    const auto unwrapped = event.is_document ? extended_json_.convert(field, column.data_type, false) : std::nullopt;
    if (unwrapped) field = {.name = field.name, .kind = JsonMember::Kind::string, .text = *unwrapped};
    return converter_.add(row_, field, column);
  }

  WriteSession& session_;
  const WriteOptions& options_;
  const core::Delivery delivery_;
  drivers::changes::DivergenceDetector& divergence_;
  Converter converter_;
  drivers::changes::ChangeParser parser_;
  drivers::changes::ForeignValues foreign_values_;
  tables::ExtendedJson extended_json_;
  std::map<std::string, Mirror> mirrors_;
  std::string table_name_;  ///< of the last record; empty: it was no change
  LiteralRow row_;
};

}  // namespace

std::unique_ptr<Applier> make_change_applier(WriteSession& session, const WriteOptions& options,
                                             const core::Delivery& delivery,
                                             drivers::changes::DivergenceDetector& divergence) {
  return std::make_unique<ChangeApplier>(session, options, delivery, divergence);
}

}  // namespace flexi::connectors::mysql
