// SPDX-License-Identifier: Apache-2.0
// Format: for a table without a key or control events, the row "snapshot:WRITER:LSN:TABLE" of `flexiconnect_cursors`
// records that it was empty when that snapshot began.

#include <algorithm>
#include <map>
#include <set>

#include "connectors/sqlite/converter.hpp"
#include "connectors/sqlite/destination.hpp"
#include "connectors/sqlite/migration.hpp"
#include "connectors/sqlite/sample_reader.hpp"
#include "connectors/sqlite/table_writer.hpp"
#include "drivers/changes/change_event.hpp"
#include "drivers/changes/foreign_values.hpp"
#include "drivers/changes/row_object.hpp"
#include "tables/document_key.hpp"
#include "tables/parsed_schemas.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

using drivers::changes::ChangeEvent;
using drivers::changes::SourceMark;
using runtime::JsonMember;

namespace {

class ChangeApplier final : public Applier {
 public:
  ChangeApplier(Session& session, const WriteOptions& options, drivers::changes::DivergenceDetector& divergence)
      : session_(session), options_(options), divergence_(divergence), converter_(options.round),
        parser_(options.events) {}

  Result<void> begin(const core::Delivery& delivery) override {
    action_ = delivery.action;
    label_ = delivery.label;
    writer_name_ = delivery.writer;
    mirrors_.clear();  // another flow may have changed who owns or writes them
    divergence_.samples().begin(!writer_name_.empty() && options_.clear.own != "no");
    return core::ok();
  }

  Result<Outcome> apply(const core::Outgoing& outgoing) override {
    table_name_.clear();
    auto applied = outgoing.is_control ? apply_control(outgoing) : apply_change(outgoing);
    if (applied) return Outcome::written;
    auto& error = applied.error();
    if (table_name_.empty()) return error;  // it is not a change
    error.message.insert(0, "table " + table_name_ + ": ");
    if (options_.create) error.kind = core::ErrorKind::unavailable;
    return error;
  }

  Result<void> finish() override {
    for (const auto* outgoing : divergence_.samples().last_changes()) {
      FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing->record));
      FLEXI_TRY(auto* mirror, mirror_of(parsed.any_event(), *outgoing));
      FLEXI_TRY(auto query, sample_query(parsed, *mirror));
      FLEXI_TRY(divergence_.samples().take(table_name_, sample_reader(session_, mirror->writer.table()),
                                           std::move(query)));
    }
    return core::ok();
  }

 private:
  struct Mirror {
    Mirror(Session& session, Table table, CatalogEntry stored)
        : writer(session, std::move(table), TableWriter::Purpose::mirror), entry(std::move(stored)) {}
    TableWriter writer;
    CatalogEntry entry;
    tables::ParsedSchemas schemas;
    std::set<SourceMark> checked_sources;
    const tables::Schema* source = nullptr;  ///< of the current change
  };

  Result<void> name_table(std::string_view schema, std::string_view table) {
    table_name_ = options_.table.empty() ? tables::display_name(schema, table) : options_.table;
    if (table_name_.empty()) return core::invalid_argument("the change names no table: add ?table=NAME");
    if (runtime::in_lower_case(table_name_).starts_with("flexiconnect_"))
      return core::invalid_argument("the name is reserved");
    return core::ok();
  }

  Result<void> apply_control(const core::Outgoing& outgoing) {
    FLEXI_TRY(const auto event, tables::ControlEvent::of(outgoing));
    if (event.kind == tables::ControlEvent::Kind::settled) return core::ok();
    FLEXI_TRY(name_table(event.definition.schema, event.definition.table));
    divergence_.samples().forget(table_name_);
    mirrors_.clear();
    return fit_table_to_source(session_, options_, table_name_, event, action_, divergence_);
  }

  Result<Mirror*> mirror_of(const ChangeEvent& event, const core::Outgoing& outgoing) {
    FLEXI_TRY(name_table(event.schema, event.table));
    auto found = mirrors_.find(table_name_);
    if (found == mirrors_.end()) {
      FLEXI_TRY(auto table, Table::describe(session_, table_name_));
      if (!table.exists())
        return core::not_found("it is missing. Create it with the source's columns and key, or restart from the source "
                               "database with ?create=yes");
      FLEXI_TRY(auto entry, CatalogEntry::load(session_, table));
      if (!options_.create && !entry.ownership.owner.empty() && entry.ownership.other_writer.empty()) {
        entry.ownership.other_writer = label_;
        FLEXI_TRY(entry.save(session_, table_name_));
      }
      found = mirrors_.try_emplace(table_name_, session_, std::move(table), std::move(entry)).first;
    }
    auto& mirror = found->second;
    FLEXI_TRY(mirror.source, mirror.schemas.get(outgoing.schema));
    if (!mirror.source) mirror.source = &mirror.entry.definition;
    return &mirror;
  }

  Result<std::string> sample_query(const drivers::changes::ParsedChange& parsed, Mirror& mirror) {
    if (parsed.keyless) return drivers::changes::RowSamples::count_query(quoted_name(table_name_));
    FLEXI_TRY(convert(*parsed.event, mirror));
    return mirror.writer.sample_query(key_);
  }

  Result<void> check_samples(const Mirror& mirror, const auto& change, const core::Outgoing& outgoing) {
    if (!divergence_.samples().note(table_name_, change, outgoing)) return core::ok();
    return divergence_.samples().check(table_name_, sample_reader(session_, mirror.writer.table()));
  }

  Result<void> apply_change(const core::Outgoing& outgoing) {
    FLEXI_TRY(const auto parsed, parser_.parse_any(outgoing.record));
    if (parsed.keyless) return apply_keyless(*parsed.keyless, outgoing);
    const auto& event = *parsed.event;
    if (event.kind == ChangeEvent::Kind::none) return core::ok();
    FLEXI_TRY(auto* mirror, mirror_of(event, outgoing));
    FLEXI_TRY(check_source(*mirror, event.mark));
    if (event.kind == ChangeEvent::Kind::truncate) return truncate(*mirror);
    FLEXI_TRY(convert(event, *mirror));
    FLEXI_TRY(check_samples(*mirror, event, outgoing));
    if (event.kind == ChangeEvent::Kind::remove) return mirror->writer.remove(key_);
    if (!event.is_document) return mirror->writer.upsert(key_);
    FLEXI_TRY(mirror->writer.remove(key_));  // a field that the document lacks resets its column
    return mirror->writer.insert();
  }

  Result<void> check_source(Mirror& mirror, SourceMark mark) {
    if (options_.create || writer_name_.empty() || !mirror.checked_sources.insert(mark).second ||
        options_.clear.never_clears())
      return core::ok();
    const auto name = drivers::changes::mark_name(runtime::in_lower_case(table_name_));
    SourceMark stored;
    FLEXI_TRY(stored.source,
              session_.run("SELECT last_offset FROM flexiconnect_cursors WHERE writer = ?", {text_value(name)}));
    FLEXI_TRY(stored.snapshot,
              session_.run("SELECT accepted_until FROM flexiconnect_cursors WHERE writer = ?", {text_value(name)}));
    FLEXI_TRY(const auto next,
              divergence_.check_source(table_name_, stored, mark, [this] { return has_rows(session_, table_name_); }));
    if (!next) return core::ok();
    FLEXI_TRY(session_.run("REPLACE INTO flexiconnect_cursors VALUES (?, ?, ?)",
                           {text_value(name), integer_value(next->source), integer_value(next->snapshot)}));
    return core::ok();
  }

  Result<void> truncate(Mirror& mirror) {
    if (options_.clear.never_clears()) return core::ok();
    divergence_.samples().forget(table_name_);
    if (options_.create) {
      FLEXI_TRY(const bool is_filled, has_rows(session_, table_name_));
      FLEXI_TRY(tables::claim_table("it", tables::owner_name(action_, mirror.entry.definition), !is_filled,
                                    options_.clear, mirror.entry.ownership));
      FLEXI_TRY(mirror.entry.save(session_, table_name_));
    }
    return session_.execute("DELETE FROM " + quoted_name(table_name_));
  }

  Result<void> apply_keyless(const drivers::changes::KeylessChange& change, const core::Outgoing& outgoing) {
    FLEXI_TRY(auto* mirror, mirror_of(change.any_event(), outgoing));
    FLEXI_TRY(check_samples(*mirror, change, outgoing));
    if (writer_name_.empty())
      return core::invalid_argument("it has no key, so its changes need a journal: set journal.url");
    if (!change.snapshot_lsn.empty() && (!options_.create || mirror->entry.definition.columns.empty())) {
      FLEXI_TRY(check_first_snapshot(change.snapshot_lsn));
    }
    if (change.has_before()) {
      FLEXI_TRY(convert(change.before, *mirror));
      FLEXI_TRY(const bool was_there, mirror->writer.remove_one());
      if (!was_there)
        return core::invalid_argument(drivers::changes::with_restart_advice(
            "it has no key, and no row equals the one that was changed: restore the row, or"));
    }
    if (!change.has_after()) return core::ok();
    FLEXI_TRY(convert(change.after, *mirror));
    return mirror->writer.insert();
  }

  Result<void> check_first_snapshot(std::string_view lsn) {
    const auto marker = "snapshot:" + writer_name_ + ":" + std::string(lsn) + ":" + table_name_;
    FLEXI_TRY(session_.run("INSERT OR IGNORE INTO flexiconnect_cursors VALUES (?, 0, 0)", {text_value(marker)}));
    FLEXI_TRY(const bool would_repeat, session_.changed_rows() > 0 ? has_rows(session_, table_name_) : false);
    if (would_repeat)
      return core::unavailable("it has no key, so a snapshot would repeat its rows. To fix it: DELETE FROM " +
                               quoted_name(table_name_));
    return core::ok();
  }

  core::Error missing_column(std::string_view name) const {
    return core::not_found("it has no column " + quoted_name(name) + drivers::changes::kIfRestored +
                           ". Changes wait until you repeat the source's RENAME COLUMN, or run: ALTER TABLE " +
                           quoted_name(table_name_) + " ADD COLUMN " + quoted_name(name));
  }

  /// Fills `key_` and the writer's row.
  Result<void> convert(const ChangeEvent& event, Mirror& mirror) {
    const auto& table = mirror.writer.table();
    const bool has_document_key = event.is_document && !mirror.entry.definition.document.empty();
    converter_.begin_row({.schema = mirror.source, .is_document = event.is_document});
    mirror.writer.begin_row();
    key_.clear();
    divergence_.note(event);
    for (auto field : event.key) {
      const auto* column = table.find_similar(field.name);
      if (!column && field.name == "_id" && table.key.size() == 1) column = table.find(table.key.front());
      if (!column) return missing_column(field.name);
      if (has_document_key)
        field = {.name = field.name,
                 .kind = JsonMember::Kind::string,
                 .text = converter_.keep(tables::document_key(field))};
      else if (event.is_document && event.key.size() == 1 && column->affinity != Affinity::none)
        divergence_.note_id(table_name_, field);
      FLEXI_TRY(set_field(event, field, *column, mirror.writer));
      key_.push_back(column);
    }
    if (event.kind == ChangeEvent::Kind::remove) return core::ok();
    return convert_after(event, options_.document.empty() ? mirror.entry.definition.document : options_.document,
                         mirror.writer);
  }

  Result<void> convert_after(const ChangeEvent& event, const std::string& document, TableWriter& writer) {
    if (!document.empty()) {
      const auto* column = writer.table().find(document);
      if (!column) return missing_column(document);
      if (!event.unchanged.empty())
        return core::invalid_argument("the change lacks the unchanged column " + event.unchanged.front() +
                                      ": give the source table REPLICA IDENTITY FULL");
      FLEXI_TRY(writer.set(*column, text_value(converter_.keep(drivers::changes::object_of(event.after)))));
    }
    for (const auto& field : event.after) {
      if (std::ranges::count(event.key, field.name, &JsonMember::name) > 0) continue;
      const auto* column = writer.table().find_similar(field.name);
      if (!column && document.empty()) return missing_column(field.name);
      if (!column || column->is_generated || (!document.empty() && writer.has(*column))) continue;
      FLEXI_TRY(set_field(event, field, *column, writer));
    }
    return core::ok();
  }

  Result<void> set_field(const ChangeEvent& event, JsonMember field, const Column& column, TableWriter& writer) {
    if (std::ranges::count(event.json_nulls, field.name) > 0) return writer.set(column, text_value("null"));
    if (event.foreign) {
      const auto type = runtime::in_lower_case(column.declared);
      FLEXI_TRY(field, foreign_values_.fit(*event.foreign, field, {.base = type, .declared = type}));
      if (field.kind == JsonMember::Kind::scalar && field.text == "null") return writer.set(column, text_value("null"));
      field.text = converter_.keep(std::string(field.text));
    }
    FLEXI_TRY(const auto value, converter_.convert(field, column));
    return writer.set(column, value);
  }

  Session& session_;
  const WriteOptions& options_;
  drivers::changes::DivergenceDetector& divergence_;
  Converter converter_;
  drivers::changes::ChangeParser parser_;
  drivers::changes::ForeignValues foreign_values_;
  std::map<std::string, Mirror> mirrors_;
  std::string action_, label_, writer_name_, table_name_;
  TableWriter::Columns key_;
};

}  // namespace

std::unique_ptr<Applier> make_change_applier(Session& session, const WriteOptions& options,
                                             drivers::changes::DivergenceDetector& divergence) {
  return std::make_unique<ChangeApplier>(session, options, divergence);
}

}  // namespace flexi::connectors::sqlite
