// SPDX-License-Identifier: Apache-2.0
// `create=yes` for rows.
//
// Invariant: ALTER TABLE alone must give a column that becomes text its original values. Booleans, timestamps and
// numbers of differing scales would not get them, so they count as rewritten.

#include <algorithm>
#include <deque>
#include <map>

#include "connectors/mysql/write/applier.hpp"
#include "connectors/mysql/write/column_types.hpp"
#include "connectors/mysql/write/exact_values.hpp"
#include "connectors/mysql/write/registry.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "runtime/text/cell_format.hpp"
#include "tables/parsed_schemas.hpp"

namespace flexi::connectors::mysql {

using core::Result;

namespace {

struct InferredColumn {
  static constexpr std::size_t kMaxDigits = 65, kMaxScale = 30;

  tables::InferredType type{};
  std::size_t whole_digits = 20, scale = 0;
  friend bool operator==(const InferredColumn&, const InferredColumn&) = default;

  bool is_number() const { return type.type == tables::Type::integer || type.type == tables::Type::decimal; }

  void widen(tables::InferredType value, std::string_view text) {
    using tables::Type;
    if (value.type == Type::boolean || !value.layout.empty()) value = {.type = value.type, .is_rewritten = true};
    const bool had_numbers = is_number();
    type = tables::widened(type, value);
    if (type.type != Type::decimal) return;
    const auto plain = without_exponent(text);
    const auto point = std::min(plain.find('.'), plain.size()),
               own_scale = plain.size() - std::min(point + 1, plain.size());
    type.is_rewritten |= plain != text || (had_numbers && own_scale != scale);
    whole_digits = std::max(whole_digits, point);
    scale = std::max(scale, own_scale);
    if (plain.empty() || scale > kMaxScale || whole_digits + scale > kMaxDigits) type = {.type = Type::text};
  }
};

bool is_valid_column_name(std::string_view name) {
  const auto characters = std::ranges::count_if(name, [](unsigned char c) { return (c & 0xc0) != 0x80; });
  const bool is_in_bmp = std::ranges::none_of(name, [](unsigned char c) { return c == 0 || c >= 0xf0; });
  return characters > 0 && characters <= 64 && is_in_bmp && static_cast<unsigned char>(name.back()) > ' ';
}

class RowsPlan {
 public:
  RowsPlan(const WriteOptions& options, const std::string& id, const Table& table)
      : options_(options), id_(id), table_(table) {}

  /// @return how many of the first records it covers
  Result<std::size_t> cover(std::span<const core::Outgoing> records) {
    reset();
    for (std::size_t i = 0; i < records.size() && options_.payload.empty(); ++i)
      if (auto added = add(records[i]); !added) return i == 0 ? added.error() : cover(records.first(i));
    return records.size();
  }

  bool has_changes() const { return std::ranges::any_of(columns_, &Planned::has_changed); }

  std::vector<std::string> clauses(const ColumnTypes& types) const {
    std::vector<std::string> list;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
      const auto& column = columns_[i];
      if (!column.has_changed()) continue;
      const auto& [type, whole_digits, scale] = column.wanted;
      auto like = column.copied.value_or(tables::Column{
          .name = {},
          .type = type.type,
          .native_type = "decimal(" + std::to_string(whole_digits + scale) + "," + std::to_string(scale) + ")"});
      like.name = future_.columns[i].name;
      list.push_back((column.stored ? "MODIFY " : "ADD ") + types.definition(like, column.engine, future_.key));
      if (!column.copied) list.back() += " COMMENT " + literal(std::string(kInferredPrefix) + type.str());
    }
    if (table_.columns.empty() && !future_.key.empty())
      list.push_back("ADD PRIMARY KEY (" + quoted_names(future_.key) + ")");
    if (table_.columns.empty() && !id_.empty()) list.push_back("ADD UNIQUE (" + quoted_name(id_) + ")");
    return list;
  }

 private:
  static constexpr std::size_t kMaxColumns = 1'017;

  struct Planned {
    std::optional<InferredColumn> stored{};  ///< none: it is new
    InferredColumn wanted{};
    std::optional<tables::Column> copied{};
    std::string engine{};
    bool is_fixed = false, is_key = false;

    bool has_changed() const { return copied || stored != wanted; }
  };

  void reset() {
    future_ = table_;
    columns_.clear();
    by_field_.clear();
    for (const auto& column : table_.columns) {
      const auto inferred = inferred_type_of(column);
      InferredColumn stored{.type = inferred.value_or(tables::InferredType()), .scale = column.scale};
      if (column.family == Family::decimal) stored.whole_digits = column.length - column.scale;
      columns_.push_back({.stored = stored,
                          .wanted = stored,
                          .is_fixed = !inferred,
                          .is_key = std::ranges::count(table_.key, column.name) > 0});
    }
    for (const auto& [name, type] : {std::pair{id_, "varchar(255)"}, std::pair{options_.payload, "longtext"}}) {
      if (name.empty() || !table_.columns.empty()) continue;
      future_.columns.push_back({.name = name});
      columns_.push_back({.copied = tables::Column{.name = name, .native_type = type},
                          .engine = kEngine,
                          .is_fixed = true});
    }
  }

  Result<Planned*> planned_for(std::string_view field) {
    if (const auto found = by_field_.find(field); found != by_field_.end()) return found->second;
    if (const auto* column = future_.find_similar(field))
      return by_field_[std::string(field)] = &columns_[static_cast<std::size_t>(column - future_.columns.data())];
    if (!is_valid_column_name(field))
      return core::invalid_argument(
          "the field " + quoted_name(field) +
          " must be renamed: a column's name has 1 to 64 characters, no emoji and no trailing space");
    if (columns_.size() >= kMaxColumns)
      return core::invalid_argument("the field " + quoted_name(field) +
                                    " needs a column, but a table has at most 1,017");
    future_.columns.push_back({.name = std::string(field)});
    return by_field_[std::string(field)] = &columns_.emplace_back();
  }

  Result<void> choose_key() {
    for (const auto& field : parser_.members()) {
      FLEXI_TRY(planned_for(field.name));
    }
    for (const auto& name : runtime::parse_list(options_.upsert)) {
      const auto* column = future_.find_similar(name);
      if (!column) return core::invalid_argument(drivers::missing_upsert_field(name, parser_.members()));
      future_.key.push_back(column->name);
      by_field_.at(column->name)->is_key = true;
    }
    return core::ok();
  }

  Result<void> add(const core::Outgoing& outgoing) {
    using tables::Type;
    if (!parser_.parse(outgoing.record.value_bytes()) || parser_.members().empty())
      return core::invalid_argument(
          "a message must be a JSON object with the fields of a row (to store it whole, add ?payload=COLUMN)");
    FLEXI_TRY(table_.columns.empty() && by_field_.empty() ? choose_key() : core::ok());
    const auto cells = runtime::with_cell_format(options_.cells, outgoing.cell_format);
    FLEXI_TRY(const auto* schema, schemas_.get(outgoing.schema));
    for (const auto& field : parser_.members()) {
      FLEXI_TRY(auto* column, planned_for(field.name));
      if (column->is_fixed || column->wanted.type.type == Type::text) continue;
      if (const auto* declared =
              schema && column->wanted.type.type == Type::other ? schema->find(field.name) : nullptr) {
        *column = {.stored = column->stored, .copied = *declared, .engine = schema->engine, .is_fixed = true};
        continue;
      }
      auto value = tables::infer_value(field, outgoing.is_csv_row, cells);
      if (value.type.type == Type::other) continue;
      // As numbers, the cells 1.1 and 1.10 would be the same key, and JSON has no index.
      if (column->is_key &&
          (value.type.type == Type::json || (outgoing.is_csv_row && value.type.type == Type::decimal)))
        value.type = {.type = Type::text};
      column->wanted.widen(value.type, value.type.is_rewritten ? value.rewritten : field.text);
      if (column->stored && !tables::can_widen(column->stored->type, column->wanted.type))
        return core::invalid_argument(runtime::cell_problem(field.name, field.text, tables::kCannotWiden));
    }
    return core::ok();
  }

  const WriteOptions& options_;
  const std::string& id_;
  const Table& table_;
  Table future_;
  std::deque<Planned> columns_;  ///< those of `future_`
  std::map<std::string, Planned*, std::less<>> by_field_;
  tables::ParsedSchemas schemas_;
  runtime::JsonMembers parser_;
};

}  // namespace

Result<std::size_t> fit_table_to_rows(WriteSession& session, const WriteOptions& options, const std::string& id,
                                      Table& table, std::span<const core::Outgoing> records) {
  RowsPlan plan(options, id, table);
  FLEXI_TRY(auto count, plan.cover(records));
  if (!plan.has_changes()) return count;
  // Another flow may have widened it further meanwhile.
  FLEXI_TRY(lock_definition(session, table.name));
  FLEXI_TRY(table, session.describe(options.address.table));
  FLEXI_TRY(count, plan.cover(records));
  if (!plan.has_changes()) return count;
  FLEXI_TRY(const auto types, ColumnTypes::of(session));
  FLEXI_TRY(session.run_ddl(table_statement(table, plan.clauses(types))));
  FLEXI_TRY(table, session.describe(options.address.table));
  return count;
}

}  // namespace flexi::connectors::mysql
