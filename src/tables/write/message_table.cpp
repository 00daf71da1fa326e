// SPDX-License-Identifier: Apache-2.0
#include "tables/write/message_table.hpp"

#include "tables/write/roles.hpp"

namespace flexi::tables {

using core::Result;

Operation MessageTable::operation() const {
  if (!roles_.key.empty()) return Operation::upsert;
  return roles_.id ? Operation::insert_new : Operation::insert;
}

std::string MessageTable::new_id_column() const {
  if (options_.id == WriteOptions::kNoId) return {};
  const bool is_named = options_.creates_id_column || options_.id != WriteOptions::kDefaultId;
  return is_named || (options_.upsert.empty() && !has_journal_) ? options_.id : "";
}

Result<RoleNames> MessageTable::wanted_roles() const {
  RoleNames names{.id = new_id_column(), .payload = options_.payload};
  if (options_.implied_payload.empty()) return names;
  FLEXI_TRY(const auto table, store_.describe(options_.table));
  if (table.exists()) names.payload = find_implied_payload(table, options_) ? options_.implied_payload : "";
  return names;
}

Result<void> MessageTable::open() {
  roles_ = {};
  fewest_fields_ = SIZE_MAX;
  FLEXI_TRY(table_, store_.open(options_.table, nullptr));
  const auto& definition = table_->definition();
  if (!definition.exists() && options_.create) return core::ok();
  if (!definition.exists()) return store_.missing_table(options_.table);
  FLEXI_TRY(roles_, find_roles(store_, *table_, options_));
  message_.set_table(definition, roles_);
  return table_->set_roles(roles_);
}

Result<void> MessageTable::write(const rows::Row& input, bool is_first) {
  if (is_first && roles_.payload && options_.payload.empty()) report_unfilled_columns(input);
  if (message_.fields().size() < fewest_fields_) report_absent_columns(input);
  return table_->write(message_.row(), operation());
}

Result<void> MessageTable::flush() {
  FLEXI_TRY(table_->flush());
  return table_->check_deferred();
}

void MessageTable::report_unfilled_columns(const rows::Row& input) const {
  const auto names = message_.unfilled_columns(input);
  if (names.empty()) return;
  diagnostics_.report("columns-left-empty"_code,
                      "the column \"payload\" takes the whole message, so its fields do not fill " + names,
                      "to fill them, add ?payload=none; to accept this, add ?payload=payload");
}

void MessageTable::report_absent_columns(const rows::Row& input) {
  fewest_fields_ = message_.fields().size();
  const bool has_fixed_columns = input.is_csv_row || !input.schema.empty();  // JSON often leaves fields out
  if (!options_.create || roles_.payload || !has_fixed_columns) return;
  if (const auto names = message_.absent_columns(); !names.empty())
    diagnostics_.report("column-missing"_code, "the new rows lack " + names + ", which the table keeps");
}

}  // namespace flexi::tables
