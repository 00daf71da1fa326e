// SPDX-License-Identifier: Apache-2.0
#include "apps/mirror/masked_database.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "apps/flows/mirrors/copied_tables.hpp"
#include "apps/flows/mirrors/mask_rules.hpp"
#include "apps/flows/mirrors/masked_steps.hpp"
#include "drivers/changes/event_json.hpp"
#include "drivers/changes/row_object.hpp"
#include "runtime/text/json.hpp"
#include "steps/chain.hpp"
#include "tables/verify/column_mapping.hpp"

namespace flexi::apps {

using core::Result;

namespace {

/// Passes the rows of one table through the steps, as the events of a snapshot.
class MaskedRead final : private core::Steps::Sink {
 public:
  MaskedRead(core::Steps& chain, const rows::Schema& table, const tables::Database::RowHandler& handle)
      : chain_(chain), table_(table), handle_(handle) {}

  const Result<void>& result() const { return result_; }

  /// @return whether to continue
  bool add(std::string_view row) {
    if (!row_.parse(row)) return handle_(row);  // the comparison reports it
    const auto event = event_of_row();
    const core::Entry entry{.record = {.value = event}};
    if (auto ran = chain_.run({&entry, 1}, *this); !ran) result_ = std::move(ran);
    return continues_ && result_.has_value();
  }

 private:
  using Member = runtime::JsonMember;

  std::string event_of_row() const {
    auto members = row_.members();
    if (!tables::is_collection(table_))
      for (const auto& column : table_.columns)
        if (!drivers::changes::find_member(members, column.name))
          members.push_back({.name = column.name, .text = "null"});
    runtime::JsonWriter json;
    json.begin_object().field("op", "r").key("after").raw(drivers::changes::object_of(members));
    json.key("source").begin_object().field("schema", table_.schema).field("table", table_.table);
    return json.end_object().end_object().take();
  }

  /// A row leaves out SQL's NULL, and keeps JSON's.
  bool is_sql_null(const Member& member) const {
    if (member.kind != Member::Kind::null || tables::is_collection(table_)) return false;
    const auto* original = drivers::changes::find_member(row_.members(), member.name);
    return !original || original->kind != Member::Kind::null;
  }

  bool finish(const core::Entry& input, std::span<const core::Steps::Output> outputs) override {
    if (outputs.empty()) return true;
    if (!output_.parse(outputs.front().record.value_bytes())) {
      reject(input, core::invalid_argument("a masked row cannot be expressed as JSON"));
      return true;
    }
    auto members = output_.after.fields;
    std::erase_if(members, [this](const Member& member) { return is_sql_null(member); });
    continues_ = handle_(drivers::changes::object_of(members));
    return true;
  }

  void reject(const core::Entry&, core::Error error) override { result_ = std::move(error); }

  core::Steps& chain_;
  const rows::Schema& table_;
  const tables::Database::RowHandler& handle_;
  runtime::JsonMembers row_;
  drivers::changes::EventJson output_;
  Result<void> result_ = core::ok();
  bool continues_ = true;
};

/// What a mirror has left out is a difference.
struct WholeAdmission final : TableAdmission {
  explicit WholeAdmission(tables::Ancestors all) : ancestors(std::move(all)) {}

  Result<Verdict> judge(const rows::Schema& table) override {
    return Verdict{.ancestors = outline_of(table, ancestors).objects};
  }

  const tables::Ancestors ancestors;
};

class MaskedDatabase final : public tables::Database {
 public:
  MaskedDatabase(std::unique_ptr<Database> source, std::unique_ptr<core::Steps> chain, const TableRules& rules,
                 tables::Ancestors ancestors)
      : source_(std::move(source)), chain_(std::move(chain)), rules_(rules.steps()), uses_(rules.uses()),
        ancestors_(std::move(ancestors)) {}

  Result<std::string> identity() override { return source_->identity(); }
  bool names_table() const override { return source_->names_table(); }
  Result<std::optional<rows::Schema>> mirror_of(const rows::Schema& table) override {
    return source_->mirror_of(table);
  }
  Result<std::string> write_marker() override { return source_->write_marker(); }
  tables::RawRows* raw_rows() override { return source_->raw_rows(); }

  Result<std::vector<rows::Schema>> tables() override {
    FLEXI_TRY(auto definitions, source_->tables());
    for (auto& table : definitions) {
      const auto name = tables::display_name(table.schema, table.table);
      const auto use = use_of(table);
      if (use.masked.empty() && !use.filters) continue;
      originals_[name] = table;
      mark_computed_columns(table, use);
    }
    return definitions;
  }

  Result<void> read(const rows::Schema& table, std::span<const std::string> keys, const RowHandler& handle) override {
    const auto name = tables::display_name(table.schema, table.table);
    if (!originals_.contains(name)) return source_->read(table, keys, handle);
    const auto& original = originals_.at(name);
    const auto masked = use_of(original).masked;
    if (std::ranges::any_of(original.key, [&masked](auto& column) { return masked.contains(column); })) keys = {};
    MaskedRead rows(*chain_, original, handle);
    auto read = source_->read(original, keys, [&rows](std::string_view row) { return rows.add(row); });
    return rows.result() ? read : rows.result();
  }

 private:
  steps::TableUse use_of(const rows::Schema& table) const {
    auto outline = outline_of(table, ancestors_);
    std::erase_if(outline.columns, [](const rows::Column& column) { return !column.generated.empty(); });
    const auto masks = rules_.hiding_masks(outline);
    if (masks == rules_.literal_masks(outline)) return steps::use_of_table(uses_, outline.table, table);
    return TableRules::of_steps(rules_.steps_of(outline.table, masks)).uses()[outline.table];
  }

  static void mark_computed_columns(rows::Schema& table, const steps::TableUse& use) {
    table.objects.push_back({.kind = tables::kComputedKind, .name = {}, .definition = {}});
    for (const auto& name : use.masked)
      table.objects.push_back({.kind = tables::kComputedKind, .name = name, .definition = {}});
    std::erase_if(table.columns, [&use](const rows::Column& column) {
      // The mirror generates such a column from the masked values.
      const auto is_input = [&column](auto& name) { return column.generated.contains(name); };
      return use.unrepeatable.contains(column.name) || std::ranges::any_of(use.masked, is_input);
    });
  }

  const std::unique_ptr<Database> source_;
  const std::unique_ptr<core::Steps> chain_;
  const MaskRules rules_;
  const steps::TableUses uses_;
  const tables::Ancestors ancestors_;
  std::map<std::string, rows::Schema> originals_;  ///< of the tables that have rules
};

}  // namespace

Result<std::unique_ptr<tables::Database>> with_table_rules(std::unique_ptr<tables::Database> source,
                                                           const TableRules& rules, tables::Ancestors ancestors,
                                                           const core::Diagnostics& diagnostics) {
  if (rules.empty()) return source;
  FLEXI_TRY(auto chain, make_masked_steps(rules.steps(), {}, std::make_shared<WholeAdmission>(ancestors)));
  for (const auto& [table, use] : rules.uses())
    for (const auto& column : use.unrepeatable)
      diagnostics.report("mask-not-verified"_code,
                         table + "." + column + " is not compared, because its mask gives another value each time");
  return std::unique_ptr<tables::Database>(std::make_unique<MaskedDatabase>(std::move(source), std::move(chain), rules,
                                                                            std::move(ancestors)));
}

}  // namespace flexi::apps
