// SPDX-License-Identifier: Apache-2.0
#include "formats/objects/object_tables.hpp"

#include <algorithm>
#include <utility>

#include "runtime/staging_folder.hpp"

namespace flexi::formats {

void ObjectTables::begin_range() {
  for (auto& [name, table] : tables_) table.open.reset();
  if (tables_.size() == kMaxTables) std::erase_if(tables_, [](auto& entry) { return entry.second.is_idle; });
}

core::Result<std::string> ObjectTables::stored_schema(const TableName& name, std::string_view target) {
  // Objects with names of their own may be many, and unrelated.
  if (name.names_objects && target.find('/', name.folder.size()) == target.npos) return std::string();
  FLEXI_TRY(const auto file, store_.newest(name));
  if (!file) return std::string();
  return format_->read_schema(*file);
}

core::Result<std::shared_ptr<FileTable>> ObjectTables::table_of(std::string_view target) {
  if (!format_) return std::shared_ptr<FileTable>();
  const std::string_view key = target.empty() ? std::string_view(layout_.key) : target;
  auto name = TableName::of(key, layout_.extension, !target.empty());
  auto found = tables_.find(name);
  if (found == tables_.end()) {
    if (tables_.size() == kMaxTables) return std::shared_ptr<FileTable>();
    FLEXI_TRY(auto schema, stored_schema(name, key));
    found = tables_.emplace(std::move(name), Table{.schema = std::move(schema)}).first;
  }
  auto& table = found->second;
  if (!table.open) {
    FLEXI_TRY(table.open, format_->make_table(layout_.encoding));
    if (!table.schema.empty()) table.open->inherit(table.schema);
  }
  return table.open;
}

bool ObjectTables::depend_on_values() const {
  return std::ranges::any_of(tables_, [](auto& entry) {
    return entry.second.open && entry.second.open->depends_on_values();
  });
}

void ObjectTables::seal(const core::Diagnostics& diagnostics) {
  for (auto& [name, table] : tables_) {
    table.is_idle = !table.open;
    if (!table.open) continue;
    if (const auto loss = table.open->loss()) diagnostics.report(*loss);
    table.schema = table.open->schema();
    std::string changed;
    for (const auto& [column, from, to, is_cast] : table.open->changes())
      changed.append("the column \"")
          .append(column)
          .append("\" changes from ")
          .append(from)
          .append(" to ")
          .append(to)
          .append("; ");
    if (changed.empty()) continue;
    diagnostics.about(runtime::shown_path(name.folder))
        .report("column-types-vary"_code, changed + "some readers cast all files to the types of the first",
                "Read the files with union_by_name, or copy all rows to a new folder. The option cast fixes a type");
  }
}

}  // namespace flexi::formats
