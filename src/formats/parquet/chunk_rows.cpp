// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/chunk_rows.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "rows/parsed_schemas.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::parquet {

namespace {

/// So many bytes of a label are copied at once.
constexpr std::size_t kLabelStride = 32;

}  // namespace

ChunkRows::ChunkRows(std::span<const DataType> types, Nulls nulls, std::span<const std::string> constants)
    : nulls_(nulls), ending_(constants.empty() ? "" : constants.back()) {
  for (const auto& type : types) {
    auto label = (constants.empty() ? "" : constants[members_.size()]) + ",";
    runtime::append_json_string(label, type.name);
    label += ':';
    const auto label_bytes = label.size();
    label.append(kLabelStride, '\0');
    usual_row_bytes_ += label.size() + VectorReader::kMaxUsualBytes;
    members_.push_back({.values = VectorReader(type), .label = std::move(label), .label_bytes = label_bytes});
  }
  usual_row_bytes_ += ending_.size() + sizeof "{}";
}

void ChunkRows::attach(duck::Chunk* chunk) {
  for (duck::Index index = 0; auto& member : members_)
    member.values.attach(duck::data_chunk_get_vector(chunk, index++));
}

std::string_view ChunkRows::read(duck::Index row) {
  json_nulls_.clear();
  invalid_column_ = nullptr;
  json_.clear();
  char* to = json_.room(usual_row_bytes_);
  *to++ = '{';
  const bool omits_nulls = nulls_ == Nulls::omitted;
  for (std::size_t unwanted_commas = 1; const auto& member : members_) {
    const bool is_null = member.values.is_null(row);
    if (omits_nulls && is_null) continue;
    const std::string_view label(member.label.data() + unwanted_commas, member.label_bytes - unwanted_commas);
    unwanted_commas = 0;
    std::memcpy(to, label.data(), kLabelStride);
    if (label.size() > kLabelStride) [[unlikely]]
      std::ranges::copy(label, to);
    to += label.size();
    if (is_null) to = std::copy_n("null", 4, to);
    else if (char* const end = member.values.write_usual(to, row)) [[likely]] to = end;
    else to = append_any(member, row, to);
  }
  json_.end_at(to);
  json_ += ending_;
  json_ += '}';
  return json_.view();
}

[[gnu::noinline]] char* ChunkRows::append_any(const Member& member, duck::Index row, char* to) {
  const auto& type = member.values.type();
  json_.end_at(to);
  if (!member.values.append(json_, row)) invalid_column_ = &type;
  if (type.kind == Kind::json && member.values.text(row) == "null")
    json_nulls_.push_back({.kind = std::string(rows::kJsonNullKind), .name = type.name});
  return json_.room(usual_row_bytes_);
}

}  // namespace flexi::formats::parquet
