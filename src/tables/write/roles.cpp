// SPDX-License-Identifier: Apache-2.0
#include "tables/write/roles.hpp"

#include <algorithm>
#include <set>

#include "runtime/config/typed_values.hpp"
#include "tables/known_names.hpp"

namespace flexi::tables {

using core::Result;

namespace {

const TargetColumn* unless_created(const TargetColumn* column) {
  return column && !column->is_created ? column : nullptr;
}

class RoleFinder {
 public:
  RoleFinder(const TableStore& store, TargetTable& table, const WriteOptions& options)
      : store_(store), table_(table), definition_(table.definition()), options_(options) {}

  Result<Roles> for_upserts() const {
    Roles roles;
    for (const auto& name : runtime::parse_list(options_.upsert)) {
      FLEXI_TRY(const auto* column, column_of_option("upsert", name));
      roles.key.push_back(column);
    }
    FLEXI_TRY(table_.check_key(roles.key));
    const auto* id = id_column();
    if (id && id->holds_ids && std::ranges::count(roles.key, id) == 0) roles.id = id;
    return roles;
  }

  Result<Roles> for_inserts() const {
    FLEXI_TRY(const auto* payload, payload_column());
    if (payload && payload->is_generated)
      return core::not_found("the column " + store_.quote(payload->name) +
                             " is GENERATED ALWAYS: name another with ?payload=");
    const auto* id = id_column();
    const bool is_default = options_.id == WriteOptions::kDefaultId;
    if (options_.id == WriteOptions::kNoId || (!id && is_default)) return Roles{.payload = payload};
    const auto checked = check_id(id);
    if (checked) return Roles{.id = id, .payload = payload};
    const bool has_cursor = !store_.traits().keys_replace_cursor;
    if (is_default && has_cursor && checked.error().kind == core::ErrorKind::not_found)
      return Roles{.payload = payload};
    return checked.error();
  }

 private:
  Result<const TargetColumn*> column_of_option(const std::string& option, const std::string& name) const {
    if (const auto* column = definition_.column_of(name, false)) return column;
    std::set<std::string> names;
    for (const auto& column : definition_.columns) names.insert(column.name);
    auto error = core::not_found("the option " + option + " names the column " + store_.quote(name) +
                                 ", which the table does not have" + known_columns(name, names));
    error.code = kUnknownColumn;
    return error;
  }

  Result<const TargetColumn*> payload_column() const {
    if (options_.implied_payload.empty() && !options_.payload.empty())
      return column_of_option("payload", options_.payload);
    return find_implied_payload(definition_, options_);
  }

  const TargetColumn* id_column() const {
    if (options_.id == WriteOptions::kNoId) return nullptr;
    if (options_.id == WriteOptions::kDefaultId) return unless_created(definition_.find(options_.id));
    return definition_.find_similar(options_.id);
  }

  Result<void> check_id(const TargetColumn* id) const {
    const auto name = store_.quote(options_.id);
    if (!id)
      return core::not_found("the table has no column for the messages' ids. To fix it: ALTER TABLE " +
                             store_.names_of(options_.table).sql + " ADD COLUMN " + name + " " + store_.id_type() +
                             " UNIQUE");
    if (id->holds_ids) return table_.check_key({id});
    return core::not_found("the column " + name + " is " + id->declared_type +
                           ", which cannot hold ids of 32 or more characters: change it to text, or add ?id=none");
  }

  const TableStore& store_;
  TargetTable& table_;
  const TableDefinition& definition_;
  const WriteOptions& options_;
};

}  // namespace

Result<Roles> find_roles(const TableStore& store, TargetTable& table, const WriteOptions& options) {
  const RoleFinder finder(store, table, options);
  return options.upsert.empty() ? finder.for_inserts() : finder.for_upserts();
}

const TargetColumn* find_implied_payload(const TableDefinition& table, const WriteOptions& options) {
  return options.implied_payload.empty() ? nullptr : unless_created(table.find(options.implied_payload));
}

Result<void> check_upsert_key(const Row& row, bool has_cells, const WriteOptions& options) {
  const auto refusal = [](const TargetColumn& column, const std::string& remedy) {
    return core::invalid_argument("column \"" + column.name + "\": the upsert key has no value" + remedy);
  };
  std::size_t empty_cells = 0;
  for (const auto* column : row.key) {
    const auto cell = std::ranges::find(row.cells, column, &Row::Cell::column);
    if (cell == row.cells.end()) return refusal(*column, "");
    const bool is_empty_text = has_cells && cell->field.text.empty() && column->rules.type == Type::text;
    const auto* remedy = is_empty_text ? " (to take an empty cell as a key, add ?empty=text)" : "";
    if (cell->value.kind == Value::Kind::null) return refusal(*column, remedy);
    if (!has_cells || !cell->value.text.empty() || options.empty.name == "text") continue;
    // In a table of the user's own, an empty text may be a part of a longer key.
    ++empty_cells;
    if (options.create || empty_cells == row.key.size()) return refusal(*column, remedy);
  }
  return core::ok();
}

const TargetColumn* payload_column_of(const TableDefinition& table, const WriteOptions& options) {
  if (!options.upsert.empty()) return nullptr;
  if (options.implied_payload.empty() && !options.payload.empty()) return table.column_of(options.payload, false);
  return find_implied_payload(table, options);
}

}  // namespace flexi::tables
