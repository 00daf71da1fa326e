// SPDX-License-Identifier: Apache-2.0
#include "tables/write/row_cells.hpp"

#include <algorithm>
#include <utility>

#include "tables/write/cell_run.hpp"
#include "tables/write/roles.hpp"

namespace flexi::tables {

using core::Result;

namespace {

class RowCellsApplier final : public Applier {
 public:
  RowCellsApplier(TableStore& store, const WriteOptions& options, const core::Delivery& delivery, std::string schema,
                  const core::Diagnostics& diagnostics)
      : store_(store), options_(options), label_(delivery.label), schema_(std::move(schema)),
        rows_(make_row_applier(store, options, delivery, diagnostics)) {}

  Result<std::string> probe() override { return rows_->probe(); }
  Result<Deduplication> deduplication() override { return rows_->deduplication(); }

  Result<TableFit> prepare(std::span<const core::Outgoing> records) override {
    layout_ = records.front().schema;
    const auto layout = drivers::changes::CellLayout::parse(layout_);
    if (!layout || !layout->is_plain_row() || layout->event.source != schema_) return needs_json();
    FLEXI_TRY(table_, store_.open(options_.table, nullptr));
    if (!table_->definition().exists() || follows_values(*layout)) return needs_json();
    FLEXI_TRY(const auto roles, find_roles(store_, *table_, options_));
    if (roles.id || roles.payload || !roles.key.empty()) return needs_json();
    FLEXI_TRY(table_->set_roles(roles));
    FLEXI_TRY(store_.note_other_writer({&options_.table, 1}, label_));
    FLEXI_TRY(const bool is_taken, table_->begin_cells(*layout));
    if (!is_taken) return needs_json();
    return TableFit{.count = records.size()};
  }

  Result<Outcome> apply(const core::Outgoing& outgoing, bool /*is_first*/) override {
    if (outgoing.schema.data() != layout_.data() && outgoing.schema != layout_) return Outcome::postponed;
    layout_ = outgoing.schema;
    FLEXI_TRY(write_cells(*table_, outgoing));
    return Outcome::written;
  }

  Result<void> flush() override {
    FLEXI_TRY(table_->flush());
    return table_->check_deferred();
  }

  bool rejects(const core::Error&) const override { return false; }

 private:
  static core::Error needs_json() { return core::unimplemented("the table does not take these cells"); }

  /// Whether a value might widen a column.
  bool follows_values(const drivers::changes::CellLayout& layout) const {
    return std::ranges::any_of(layout.event.fields, [this](const auto& field) {
      const auto* column = table_->definition().find(field.column.name);
      return !column || column->inferred || column->nearest;
    });
  }

  TableStore& store_;
  const WriteOptions& options_;
  const std::string_view label_;
  const std::string schema_;
  const std::unique_ptr<Applier> rows_;
  std::unique_ptr<TargetTable> table_;
  std::string_view layout_;  ///< of the transaction
};

}  // namespace

void RowCellsGate::note_stored(std::span<const core::Outgoing> records) {
  const auto end = std::ranges::partition_point(records, &core::Outgoing::finished);
  if (end == records.begin() || !end[-1].stored) return;
  schema_ = end[-1].schema;
  rows_before_opening_ -= std::min(rows_before_opening_, static_cast<std::size_t>(end - records.begin()));
  is_open_ = rows_before_opening_ == 0 && !schema_.empty();
}

void RowCellsGate::close() {
  constexpr std::size_t kMaxPauseRows = 1 << 24;
  is_open_ = false;
  rows_before_opening_ = next_pause_rows_;
  next_pause_rows_ = std::min(4 * next_pause_rows_, kMaxPauseRows);
}

std::span<core::Outgoing> first_of_one_form(std::span<core::Outgoing> records) {
  return {records.begin(), std::ranges::find(records, !records.front().has_cells, &core::Outgoing::has_cells)};
}

std::unique_ptr<Applier> make_row_cells_applier(TableStore& store, const WriteOptions& options,
                                                const core::Delivery& delivery, std::string schema,
                                                const core::Diagnostics& diagnostics) {
  return std::make_unique<RowCellsApplier>(store, options, delivery, std::move(schema), diagnostics);
}

}  // namespace flexi::tables
