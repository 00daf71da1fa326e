// SPDX-License-Identifier: Apache-2.0
#include "formats/partition_folders.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "core/diagnostics.hpp"
#include "core/source.hpp"
#include "rows/row_parser.hpp"
#include "rows/row_renderer.hpp"
#include "rows/schema.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::formats {

std::optional<Partition> Partition::of(std::string_view folder) {
  const auto equals = folder.find('=');
  if (equals == 0 || equals == folder.npos || folder.find_first_of("+?&*,;()") < equals) return std::nullopt;
  const auto decode = [](std::string_view text) {
    auto decoded = runtime::percent_decode(text);
    return runtime::is_utf8(decoded) ? decoded : std::string(text);
  };
  const auto value = folder.substr(equals + 1);
  return Partition{.name = decode(folder.substr(0, equals)),
                   .value = value == kNullPartition ? std::nullopt : std::optional(decode(value))};
}

std::string_view table_folder(std::string_view path) {
  auto folder = path.substr(0, path.rfind('/') + 1);
  while (folder.size() > 1) {
    const auto begin = folder.rfind('/', folder.size() - 2) + 1;
    if (!Partition::of(folder.substr(begin))) break;
    folder = folder.substr(0, begin);
  }
  return folder;
}

std::vector<Partition> partitions_in(std::string_view path) {
  std::vector<Partition> partitions;
  for (auto end = path.find('/'); end != path.npos; end = path.find('/')) {
    if (auto partition = Partition::of(path.substr(0, end))) {
      std::erase_if(partitions, [&partition](auto& outer) { return outer.name == partition->name; });
      partitions.push_back(std::move(*partition));
    }
    path.remove_prefix(end + 1);
  }
  return partitions;
}

bool RawMember::is_named(std::string_view wanted) const {
  if (!name.contains('\\')) return name == wanted;
  std::string plain;
  runtime::append_unescaped(plain, name);
  return plain == wanted;
}

std::optional<RawMember> RawMember::next(std::string_view object, std::size_t& at) {
  const auto open = object.find_first_not_of("{, \t\r\n", at);
  if (open == object.npos || object[open] != '"') return std::nullopt;
  const auto close = runtime::closing_quote(object, open + 1);
  const auto begin = object.find_first_not_of(": \t\r\n", close + 1);
  if (begin == object.npos) return std::nullopt;
  const RawMember member{.name = object.substr(open + 1, close - open - 1),
                         .value = runtime::json_value_at(object, begin)};
  at = begin + member.value.size();
  return member;
}

void PartitionColumns::add(const Partition& partition, bool is_text) {
  std::string key;
  runtime::append_json_string(key, partition.name);
  key += ':';
  Column column{.name = partition.name,
                .as_cell = key,
                .as_typed = key + partition.value.value_or("null"),
                .value = partition.value,
                .is_text = is_text};
  if (partition.value) runtime::append_json_string(column.as_cell, *partition.value);
  else column.as_cell += "null";
  if (is_text) column.as_typed = column.as_cell;
  columns_.push_back(std::move(column));
}

std::string_view PartitionColumns::append_columns(std::string_view row, Row kind) {
  const auto object = runtime::without_trailing_space(row);
  if (!object.ends_with('}') || (kind == Row::unchecked && !runtime::is_json(object))) return row;
  for (auto& column : columns_) column.is_in_row = false;
  std::size_t at = 0;
  while (const auto member = RawMember::next(object, at))
    for (auto& column : columns_) column.is_in_row |= member->is_named(column.name);
  row_ = object.substr(0, object.size() - 1);
  bool needs_comma = at > 0;
  for (const auto& column : columns_) {
    if (column.is_in_row) continue;
    if (needs_comma) row_ += ',';
    row_ += kind == Row::cells ? column.as_cell : column.as_typed;
    needs_comma = true;
  }
  return row_ += '}';
}

struct PartitionColumns::Packing {
  rows::RowParser parser;
  rows::RowRenderer renderer;
  std::vector<runtime::JsonMember> fields;
};

std::string_view PartitionColumns::append_packed(std::string_view row, std::string_view& names, Row kind) {
  using runtime::JsonMember;
  if (!packing_) packing_ = std::make_shared<Packing>();
  auto& [parser, renderer, fields] = *packing_;
  const rows::Row own{.value = row, .names = names};
  parser.parse(own);
  fields.assign(parser.members().begin(), parser.members().end());
  for (const auto& column : columns_) {
    if (std::ranges::count(parser.members(), column.name, &JsonMember::name) > 0) continue;
    auto& field = fields.emplace_back(JsonMember{.name = column.name});
    if (!column.value) continue;
    field.kind = column.is_text || kind == Row::cells ? JsonMember::Kind::string : JsonMember::Kind::scalar;
    field.text = *column.value;
  }
  const auto extended = renderer.with_fields(own, fields);
  names = extended.names;
  return extended.value;
}

PartitionFolders::Kind PartitionFolders::kind_of(const std::string& value) {
  if (value == "true" || value == "false") return Kind::boolean;
  return std::to_string(std::strtoll(value.c_str(), nullptr, 10)) == value ? Kind::integer : Kind::text;
}

std::vector<Partition> PartitionFolders::partitions_of(std::string_view path) const {
  if (!table_) return {};
  // A rotated file is known by its absolute path.
  return partitions_in(path.substr(path.starts_with(*table_) ? table_->size() : table_folder(path).size()));
}

void PartitionFolders::observe(std::string_view path) {
  for (const auto& [name, value] : partitions_of(path)) {
    if (!value) continue;
    const auto kind = kind_of(*value);
    auto& common = kinds_.try_emplace(name, kind).first->second;
    if (common != kind) common = Kind::text;
  }
}

PartitionColumns PartitionFolders::columns_of(std::string_view path) const {
  PartitionColumns columns;
  for (const auto& partition : partitions_of(path)) {
    const auto kind = kind_of(partition.value.value_or(""));
    const auto common = kinds_.find(partition.name);
    columns.add(partition, kind == Kind::text || common == kinds_.end() || common->second != kind);
  }
  return columns;
}

void PartitionFolders::check(std::string_view path, std::string_view schema, core::Intake& intake) {
  if (table_ || has_found_ || !path.contains('=')) return;
  const auto table = rows::Schema::parse(schema);
  if (!table) return;
  std::string fields;
  for (const auto& folder : std::filesystem::path(path).parent_path()) {
    const auto name = folder.native().substr(0, folder.native().find('='));
    if (name.empty() || name == folder.native() || table.value().find(name)) continue;
    fields.append(fields.empty() ? "$." : ", $.")
        .append(name)
        .append(" = regexp_extract(origin('file'), '\\b")
        .append(name)
        .append("=([^/]*)')");
  }
  has_found_ = !fields.empty();
  if (has_found_)
    intake.diagnostics()
        .about(std::string(path))
        .report("partition-values-missing"_code, "its rows lack the values in its folder names",
                "This step adds them: set " + fields);
}

}  // namespace flexi::formats
