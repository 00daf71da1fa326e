// SPDX-License-Identifier: Apache-2.0
#include "formats/objects/partition_fields.hpp"

#include <algorithm>
#include <functional>

#include "runtime/text/json.hpp"

namespace flexi::formats {

namespace {

using runtime::JsonMember;

bool repeats_partition(const JsonMember& field, const Partition& partition) {
  if (field.name != partition.name) return false;
  return field.kind == JsonMember::Kind::null ? !partition.value : partition.value == field.text;
}

std::string json_of_field(const JsonMember& field) {
  if (field.kind != JsonMember::Kind::string) return std::string(field.text);
  return runtime::JsonWriter().value(field.text).take();
}

}  // namespace

PartitionFields::PartitionFields(std::string_view types) : types_("," + std::string(types)) { std::erase(types_, ' '); }

std::string PartitionFields::signature() const {
  std::string text;
  for (const auto& partition : partitions_) {
    const auto field = std::ranges::find(removed_, partition.name, &OmittedField::name);
    if (field != removed_.end()) text += field->value;
    text += ',';
  }
  return text;
}

void PartitionFields::find_partitions(std::string_view key) {
  key_ = key;
  partitions_ = partitions_in(key.substr(table_folder(key).size()));
  std::erase_if(partitions_, [this](auto& partition) {
    auto entry = "," + partition.name + ":";
    std::erase(entry, ' ');
    return types_.contains(entry);
  });
}

rows::Row PartitionFields::remove(const rows::Row& row, std::string_view key) {
  if (key != key_) find_partitions(key);
  removed_.clear();
  if (partitions_.empty() || !parser_.parse(row)) return row;
  kept_.clear();
  for (std::size_t position = 0; const auto& field : parser_.members()) {
    if (std::ranges::none_of(partitions_, std::bind_front(repeats_partition, field))) kept_.push_back(field);
    else removed_.push_back({.position = position, .name = std::string(field.name), .value = json_of_field(field)});
    ++position;
  }
  if (kept_.empty()) removed_.clear();  // a file needs a column
  return removed_.empty() ? row : renderer_.with_fields(row, kept_);
}

}  // namespace flexi::formats
