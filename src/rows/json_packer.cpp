// SPDX-License-Identifier: Apache-2.0
#include "rows/json_packer.hpp"

#include <set>

#include "rows/packed_row.hpp"
#include "rows/row_renderer.hpp"
#include "rows/short_text.hpp"

namespace flexi::rows {

namespace {

/// @param text as JsonReader::read() gives it for that JSON
PackedKind packed_kind_of(std::string_view json, std::string_view text) {
  if (json.front() != '"') return static_cast<PackedKind>(runtime::JsonReader::kind_at(json.data()));
  return text.data() == json.data() + 1 ? PackedKind::quoted_text : PackedKind::other_json;
}

}  // namespace

Row JsonPacker::pack(Row row) {
  constexpr std::uint64_t kTrialRows = 100;
  constexpr std::size_t kMaxBytes = 64 << 10;  // in a longer row, the names hardly count
  if (row.is_packed() || row.value.size() > kMaxBytes || other_rows_ > kTrialRows + packed_rows_) return row;
  if (labels_.empty()) adopt_names(row.value);
  if (!pack_values(row.value)) {
    ++other_rows_;
    return row;
  }
  ++packed_rows_;
  count_json_rows(1);
  row.value = value_.view();
  row.names = names_;
  return row;
}

void JsonPacker::adopt_names(std::string_view json) {
  std::vector<runtime::JsonMember> members;
  if (!reader_.read_members(reader_.start(json), members) || members.empty()) return;
  std::set<std::string_view> distinct;
  for (const auto& member : members)
    if (!distinct.insert(member.name).second) return;
  const bool is_spaced = json.starts_with(json_label(members.front().name, {.is_first = true, .is_spaced = true}));
  for (const auto& member : members)
    labels_.push_back(json_label(member.name, {.is_first = labels_.empty(), .is_spaced = is_spaced}));
  pack_names(names_, members, &runtime::JsonMember::name);
  if (is_spaced) names_ += kSpacedNames;
}

bool JsonPacker::pack_values(std::string_view json) {
  const char* at = json.starts_with('{') && !labels_.empty() ? reader_.start(json) : nullptr;
  if (!at) return false;
  const char* const end = at + json.size();
  auto label = labels_.cbegin();
  value_.clear();
  const auto add = [&](const char*) __attribute__((always_inline)) -> const char* {
    if (label == labels_.cend() || end - at < std::ssize(*label) || !is_same_text({at, label->size()}, *label))
      return nullptr;
    const char* const value = at + label->size();
    ++label;
    std::string_view text;
    at = reader_.read(value, text);
    if (at) PackedValue{packed_kind_of({value, at}, text), {value, at}}.append_to(value_);
    return at;
  };
  if (reader_.for_each_name(at, add) != end) return false;
  value_.room(kRowPadding);
  return label == labels_.cend() && at + 1 == end;
}

}  // namespace flexi::rows
