// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/staging.hpp"

#include <algorithm>
#include <thread>

#include "connectors/adbc/batch_queue.hpp"
#include "formats/table_layout.hpp"

namespace flexi::connectors::adbc {

using core::Result;

namespace {

class Stager {
 public:
  Stager(Session& session, const StagingTask& task, rows::RowSpool& rows, const tables::LoadContext& context,
         const formats::LayoutRules& rules)
      : session_(session), task_(task), rows_(rows), context_(context), layout_(rules) {}

  Result<StagedRows> run() {
    FLEXI_TRY(rows_.visit_first(std::bind_front(&Stager::observe_all, this)));
    if (planned().empty()) return StagedRows();
    FLEXI_TRY(load());
    if (is_outdated_) {
      FLEXI_TRY(task_.table ? drop_table(session_, *task_.table) : core::ok());
      task_.on_table(false);
      FLEXI_TRY(load());
    }
    if (refusal_) return *refusal_;
    FLEXI_TRY(staged_.count, rows_.wait());
    FLEXI_TRY(const auto stored, task_.table ? session_.count(task_.table->sql(session_.vendor())) : staged_.count);
    if (stored != staged_.count)
      return core::conflict("the driver has stored " + std::to_string(stored) + " of " + std::to_string(staged_.count) +
                            " rows, so nothing was published");
    for (std::size_t i = 0; i < builders_.size(); ++i) staged_.columns[i].has_values = builders_[i].has_values();
    const auto loss = layout_.loss();
    const bool has_unused_cast = loss && loss->code == "cast-not-applied"_code && staged_.count > 0;
    if (loss && (task_.old_columns.empty() || has_unused_cast)) context_.diagnostics.report(*loss);
    return staged_;
  }

 private:
  using Records = std::span<const rows::Row>;
  static constexpr std::size_t kBatchBytes = 4 << 20, kBatchValues = 1 << 19;

  LoadColumns planned() const { return plan_columns(task_.old_columns, layout_, task_.keeps_rows); }

  Result<void> plan() {
    staged_ = {.columns = planned()};
    field_types_ = layout_.types();
    column_of_field_.resize(field_types_.size());
    builders_.clear();
    key_fields_.clear();
    for (const auto& column : staged_.columns) {
      if (column.field) column_of_field_[*column.field] = builders_.size();
      builders_.emplace_back(column.type, session_.vendor());
    }
    for (const auto& name : task_.key) {
      const auto* column = column_of_field(staged_.columns, name);
      if (!column) return core::invalid_argument("it has no column for the key \"" + name + "\"");
      staged_.key.push_back(column->type.name);
      key_fields_.push_back(column->field.value_or(SIZE_MAX));
    }
    refusal_.reset();
    is_outdated_ = false;
    batch_rows_ = batch_bytes_ = 0;
    return core::ok();
  }

  Result<void> load() {
    FLEXI_TRY(plan());
    BatchQueue queue(builders_);
    if (!task_.table) {
      queue.close();
      return encode_all(queue, {});
    }
    FLEXI_TRY(create_table(session_, *task_.table, staged_.columns, staged_.key));
    task_.on_table(true);
    Result<void> encoded = core::ok();
    std::jthread encoder([&](const std::stop_token& stop) {
      encoded = encode_all(queue, stop);
      queue.close();
    });
    auto stream = queue.stream();
    const auto ingested = session_.ingest(*task_.table, stream);
    queue.close();
    FLEXI_TRY(ingested);
    encoder.join();
    return encoded;
  }

  /// After a value that does not fit, it only finds the types of the remaining rows.
  Result<void> encode_all(BatchQueue& queue, const std::stop_token& stop) {
    const auto flush = [&] {
      is_outdated_ = is_outdated_ || layout_.types() != field_types_;
      if (is_outdated_ || refusal_) queue.close();
      else if (batch_rows_ > 0) queue.push(export_batch(builders_, batch_rows_));
      batch_rows_ = batch_bytes_ = 0;
    };
    FLEXI_TRY(rows_.replay([&](Records records) -> Result<void> {
      for (const auto& input : records) {
        FLEXI_TRY(observe(input));
        FLEXI_TRY(check_key(input));
        if (!is_outdated_ && !refusal_) encode(input);
        if (batch_bytes_ >= kBatchBytes || batch_rows_ * builders_.size() >= kBatchValues) flush();
      }
      return stop.stop_requested() ? core::cancelled("the load has failed") : context_.may_continue();
    }));
    flush();
    return core::ok();
  }

  Result<void> observe_all(Records records) {
    for (const auto& input : records) {
      FLEXI_TRY(observe(input));
    }
    return core::ok();
  }

  Result<void> observe(const rows::Row& input) {
    auto added = layout_.add(input, row_);
    if (added) return added;
    return at_row(input, added.error().message);
  }

  Result<void> check_key(const rows::Row& input) const {
    for (std::size_t i = 0; i < key_fields_.size(); ++i) {
      const auto field = std::ranges::find(row_, key_fields_[i], &rows::Field::column);
      const auto value =
          field == row_.end() ? rows::Token() : rows::stored_value(*field, field_types_[field->column].kind);
      // In a database, or as a part of a longer key, an empty text is a value like any other.
      const bool allows_empty_text = key_fields_.size() > 1 || !input.schema.empty();
      if (value.is == rows::Token::Is::null || (value.text.empty() && !allows_empty_text))
        return at_row(input, "the key \"" + staged_.key[i] +
                                 "\" is empty (correct or filter that row, or choose another --key)");
    }
    return core::ok();
  }

  void encode(const rows::Row& input) {
    for (const auto& field : row_) {
      is_outdated_ = field.column >= column_of_field_.size();
      if (is_outdated_) return;
      const auto index = column_of_field_[field.column];
      staged_.columns[index].is_given = true;
      if (builders_[index].set(batch_rows_, field)) continue;
      const auto& name = staged_.columns[index].type.name;
      const auto problem =
          "cannot be loaded exactly as " + builders_[index].sql_type() + " (add --cast '*." + name + "=text')";
      refusal_ = at_row(input, runtime::cell_problem(name, field.value.text, problem));
      return;
    }
    ++batch_rows_;
    batch_bytes_ += input.value.size();
  }

  core::Error at_row(const rows::Row& input, const std::string& problem) const {
    return core::invalid_argument(rows_.locate(input.number) + ": " + problem);
  }

  Session& session_;
  const StagingTask& task_;
  rows::RowSpool& rows_;
  const tables::LoadContext& context_;
  formats::TableLayout layout_;
  std::vector<rows::Field> row_;

  // Of one attempt.
  StagedRows staged_;
  std::vector<DataType> field_types_;
  std::vector<std::size_t> column_of_field_, key_fields_;
  std::vector<ColumnBuilder> builders_;
  std::size_t batch_rows_ = 0, batch_bytes_ = 0;
  bool is_outdated_ = false;  ///< the layout no longer has `field_types_`
  std::optional<core::Error> refusal_;
};

}  // namespace

Result<StagedRows> stage_rows(Session& session, const StagingTask& task, rows::RowSpool& rows,
                              const tables::LoadContext& context) {
  formats::LayoutRules rules{.noun = "a table"};
  FLEXI_TRY(rules.casts, formats::ColumnCasts::parse(task.cast, rows::can_store));
  for (const auto& column : task.old_columns)
    if (!column.was_empty) rules.inherited.push_back(column.type);
  return Stager(session, task, rows, context, rules).run();
}

}  // namespace flexi::connectors::adbc
