// SPDX-License-Identifier: Apache-2.0
#include "steps/table_step.hpp"

#include <utility>
#include <vector>

#include "expressions/change_view.hpp"
#include "expressions/mask_calls.hpp"
#include "tables/masks/column_patterns.hpp"

namespace flexi::steps {

extern const Verb kWhere;

namespace {

/// Unlike `set`, it computes all values from the source's row, and adds no column.
class Mask final : public EditStep {
 public:
  /// @param overriding for the masks of every table, those of single tables; otherwise null
  explicit Mask(const TableUses* overriding) : overriding_(overriding) {}

  Parsed<void> parse(StepParser& parser, TableUse& use) {
    do {
      FLEXI_TRY(auto target, parser.path());
      FLEXI_TRY(parser.expect("="));
      FLEXI_TRY(auto value, parser.argument());
      const std::string column(expressions::EventField::of(target).column);
      use.named.insert(column);
      use.masked.insert(column);
      if (value.expression().is_volatile()) use.unrepeatable.insert(column);
      if (expressions::is_repeating_fake(value.expression().plain().text())) use.repeating.insert(column);
      masks_.push_back({.column = column, .target = std::move(target), .value = std::move(value)});
    } while (parser.accept(","));
    return core::ok();
  }

  void add_effects(expressions::RowEffects& effects, const expressions::EventUse&) const override {
    effects.edits = true;
    for (const auto& mask : masks_) {
      if (!effects.written_columns.insert(mask.column).second && overriding_) continue;
      effects.needs_whole_rows |= !mask.value.expression().reads_only_column(mask.column);
      if (mask.value.expression().is_constant()) effects.constant_columns.insert(mask.column);
    }
  }

 private:
  struct ColumnMask {
    std::string column;
    Path target;
    Argument value;
  };

  bool is_overridden(const ColumnMask& mask, Document& event) const {
    if (!overriding_ || overriding_->size() == 1) return false;
    const auto change = expressions::ChangeView::of(event);
    const auto own = change ? overriding_->find(change->table()) : overriding_->end();
    return own != overriding_->end() && own->first != kEveryTable && own->second.masked.contains(mask.column);
  }

  core::Result<void> edit(Document& document) override {
    auto input = document;
    const auto row = expressions::event_member(input, "after");
    for (const auto& mask : masks_) {
      if (!row.find(mask.column) || is_overridden(mask, input)) continue;
      FLEXI_TRY(const auto value, mask.value.evaluate_or_unknown(input));
      FLEXI_TRY(document.set_field(mask.target, value));
    }
    // MongoDB repeats the new values there.
    if (!expressions::event_member(input, "updateDescription").is_null())
      expressions::set_event_member(document, "updateDescription", expressions::kUnknown);
    return core::ok();
  }

  const TableUses* overriding_;
  std::vector<ColumnMask> masks_;
};

class RowMask final : public EditStep {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    do {
      FLEXI_TRY(auto target, parser.path());
      FLEXI_TRY(parser.expect("="));
      FLEXI_TRY(auto value, parser.argument());
      std::erase_if(parser.read_fields, [&target](auto& path) { return path.segments == target.segments; });
      columns_.push_back(target.segments.size() == 1 ? target.segments.front().name : "");
      masks_.emplace_back(std::move(target), std::move(value));
    } while (parser.accept(","));
    return core::ok();
  }

 private:
  core::Result<void> edit(Document& document) override {
    FLEXI_TRY(const auto row, document.root());
    auto input = document;
    for (const auto& [target, argument] : masks_) {
      if (!target.find(row)) continue;
      FLEXI_TRY(const auto value, argument.evaluate(input));
      FLEXI_TRY(document.set_field(target, value));
    }
    if (std::ranges::none_of(columns_, tables::is_column_pattern)) return core::ok();
    for (const auto& field : row.members()) {
      const auto* rule = tables::find_column_rule(columns_, field.name);
      if (!rule || *rule == field.name) continue;
      // The expression reads the field under the name of its pattern.
      const auto& [target, argument] = masks_[static_cast<std::size_t>(rule - columns_.data())];
      auto renamed = input;
      FLEXI_TRY(renamed.set_field(target, field.value));
      FLEXI_TRY(const auto value, argument.evaluate(renamed));
      document.set_root(expressions::with_member(document.root().value(), field.name, value, document.arena()));
    }
    return core::ok();
  }

  std::vector<std::pair<Path, Argument>> masks_;
  std::vector<std::string> columns_;  ///< of `masks_`
};

}  // namespace

const Verb kRowMask{"mask", "mask $.name = EXPRESSION, …", make_step<RowMask>};

TableUse use_of_table(const TableUses& uses, const std::string& name, const rows::Schema& table) {
  auto use = uses.contains(name) ? uses.at(name) : TableUse();
  if (!uses.contains(kEveryTable)) return use;
  const auto& common = uses.at(kEveryTable);
  for (const auto& masked : common.masked) {
    const auto* column = table.find(masked);
    const bool may_be_sent = !table.document.empty() || (column && column->generated.empty());
    if (!may_be_sent || use.masked.contains(masked)) continue;
    use.named.insert(masked);
    use.masked.insert(masked);
    if (common.unrepeatable.contains(masked)) use.unrepeatable.insert(masked);
    if (common.repeating.contains(masked)) use.repeating.insert(masked);
  }
  return use;
}

Parsed<std::unique_ptr<Step>> make_table_step(StepParser& parser, const Environment& environment,
                                              const std::string& table, TableUses& uses) {
  auto& use = uses[table];
  std::unique_ptr<Step> step;
  if (parser.accept("where")) {
    FLEXI_TRY(step, kWhere.make(parser, environment));
    use.filters = true;
  } else {
    FLEXI_TRY(parser.expect("mask"));
    auto mask = std::make_unique<Mask>(table == kEveryTable ? &uses : nullptr);
    FLEXI_TRY(mask->parse(parser, use));
    step = std::move(mask);
  }
  for (const auto& path : parser.read_fields) use.named.emplace(expressions::EventField::of(path).column);
  std::erase_if(use.named, tables::is_column_pattern);  // no table needs to match one
  return step;
}

}  // namespace flexi::steps
