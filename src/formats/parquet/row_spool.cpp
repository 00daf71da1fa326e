// SPDX-License-Identifier: Apache-2.0
// Format, which no other process reads: a SpooledRow, and for each field a SpooledField, its text, its cell if that
// differs, and a SpooledToken for each value that it contains.
#include "formats/parquet/row_spool.hpp"

#include <cstring>
#include <functional>

#include "runtime/prefetch.hpp"

namespace flexi::formats::parquet {

namespace {

constexpr std::size_t kSpoolBlockBytes = std::size_t{128} << 10, kUsualMaxRowBytes = 4 << 10;

struct SpooledRow {
  std::uint32_t fields, nested_tokens;
};

struct SpooledField {
  /// For the last two, a length follows the text.
  enum class Extra : std::uint8_t { none, same_cell, other_cell, tokens };
  std::uint32_t text_bytes;
  std::uint16_t column;
  Token::Is is;
  Extra extra;
};

/// A part of the field's text. An unescaped string is none, and follows its token.
struct SpooledText {
  static constexpr std::uint32_t kFollows = UINT32_MAX;
  std::uint32_t offset, size;
};

struct SpooledToken {
  std::uint32_t is : 8, size : 24;
  SpooledText name, text;
};

std::uint32_t length_of(std::string_view text) { return static_cast<std::uint32_t>(text.size()); }

SpooledText locate_in(std::string_view whole, std::string_view part) {
  const std::less_equal<const char*> precedes;
  if (part.empty()) return {};
  if (!precedes(whole.begin(), part.begin()) || !precedes(part.end(), whole.end()))
    return {SpooledText::kFollows, length_of(part)};
  return {static_cast<std::uint32_t>(part.begin() - whole.begin()), length_of(part)};
}

void spool_nested(runtime::ByteBuffer& out, const Token& value) {
  out.append_bits(value.size);
  for (const auto* token = value.first(); token != value.next(); ++token) {
    const auto name = locate_in(value.text, token->name), text = locate_in(value.text, token->text);
    out.append_bits(SpooledToken{static_cast<std::uint8_t>(token->is), token->size, name, text});
    if (name.offset == SpooledText::kFollows) out.append(token->name);
    if (text.offset == SpooledText::kFollows) out.append(token->text);
  }
}

void spool_field(runtime::ByteBuffer& out, const Field& field) {
  using Extra = SpooledField::Extra;
  const auto text = field.value.text, cell = field.cell.value_or("");
  auto extra = field.nested ? Extra::tokens : Extra::none;
  if (field.cell)
    extra = cell.data() == text.data() && cell.size() == text.size() ? Extra::same_cell : Extra::other_cell;
  out.append_bits(SpooledField{length_of(text), static_cast<std::uint16_t>(field.column), field.value.is, extra});
  out.append(text);
  if (field.nested) spool_nested(out, *field.nested);
  if (extra != Extra::other_cell) return;
  out.append_bits(length_of(cell));
  out.append(cell);
}

std::string_view take_text(std::string_view& bytes, std::size_t size) {
  const std::string_view text(bytes.data(), size);
  bytes.remove_prefix(size);
  return text;
}

template <class Plain>
Plain take_bits(std::string_view& bytes) {
  Plain value;
  std::memcpy(&value, take_text(bytes, sizeof value).data(), sizeof value);
  return value;
}

/// A group is larger than a core's cache. Asks for the memory of a later row, whose size is probably similar.
void prefetch_later_row(std::string_view rest_of_block, std::size_t row_bytes) {
  constexpr std::size_t kDistance = 2048;
  if (rest_of_block.size() > kDistance) runtime::prefetch_start(rest_of_block.substr(kDistance, row_bytes));
}

}  // namespace

std::size_t RowSpool::bytes_of(const std::vector<Field>& row) {
  auto bytes = sizeof(SpooledRow) + row.size() * sizeof(SpooledField);
  for (const auto& field : row)
    bytes += field.value.text.size() + (field.nested ? field.nested->size * sizeof(SpooledToken) : 0);
  return bytes;
}

core::Result<void> RowSpool::append(const std::vector<Field>& row) {
  if (blocks_.empty() || blocks_.back().bytes->view().size() >= kSpoolBlockBytes - kUsualMaxRowBytes) {
    FLEXI_TRY(flush());
    blocks_.push_back({.bytes = std::make_shared<runtime::ByteBuffer>()});
    blocks_.back().bytes->reserve(kSpoolBlockBytes);
  }
  auto& out = *blocks_.back().bytes;
  const auto size_before = out.view().size();
  SpooledRow header{static_cast<std::uint32_t>(row.size()), 0};
  for (const auto& field : row) header.nested_tokens += field.nested ? field.nested->size : 0;
  out.append_bits(header);
  for (const auto& field : row) spool_field(out, field);
  bytes_ += out.view().size() - size_before;
  prefetch_later_row({out.view().data() + size_before, kSpoolBlockBytes - size_before}, out.size() - size_before);
  ++rows_;
  return core::ok();
}

core::Result<void> RowSpool::flush() {
  if (!file_ || blocks_.empty()) return core::ok();
  FLEXI_TRY(blocks_.back().extent, file_->append(blocks_.back().bytes->view()));
  blocks_.back().bytes.reset();
  return core::ok();
}

core::Result<void> RowSpool::read_block() {
  if (blocks_read_ > 0) blocks_[blocks_read_ - 1].bytes.reset();
  const auto& block = blocks_.at(blocks_read_++);
  if (!block.bytes) {
    FLEXI_TRY(file_->read(block.extent, loaded_));
  }
  unread_ = block.bytes ? block.bytes->view() : loaded_;
  return core::ok();
}

[[gnu::always_inline]] inline const Token* RowSpool::read_nested(const Token& value, std::uint32_t size) {
  const auto text_of = [&](SpooledText part) {
    return part.offset == SpooledText::kFollows ? take_text(unread_, part.size)
                                                : value.text.substr(part.offset, part.size);
  };
  auto& first = tokens_.emplace_back();
  first.is = value.is;
  first.text = {value.text.data(), value.text.size()};
  first.size = size;
  for (std::uint32_t i = 1; i < size; ++i) {
    const auto spooled = take_bits<SpooledToken>(unread_);
    auto& token = tokens_.emplace_back();
    token.is = static_cast<Token::Is>(spooled.is);
    token.size = spooled.size;
    token.name = text_of(spooled.name);
    token.text = text_of(spooled.text);
  }
  return &first;
}

core::Result<void> RowSpool::next(std::vector<Field>& row) {
  using Extra = SpooledField::Extra;
  if (unread_.empty()) {
    FLEXI_TRY(read_block());
  }
  const auto from_row = unread_;
  const auto header = take_bits<SpooledRow>(unread_);
  row.resize(header.fields);
  tokens_.clear();
  tokens_.reserve(header.nested_tokens);  // so that none moves
  for (auto& field : row) {
    const auto spooled = take_bits<SpooledField>(unread_);
    field.column = spooled.column;
    field.value.is = spooled.is;
    const auto text = take_text(unread_, spooled.text_bytes);
    field.value.text = text;
    field.nested = nullptr;
    field.cell.reset();
    field.parsed = {};
    if (spooled.extra == Extra::same_cell) field.cell = text;
    if (spooled.extra == Extra::other_cell) field.cell = take_text(unread_, take_bits<std::uint32_t>(unread_));
    if (spooled.extra == Extra::tokens)
      field.nested = read_nested({.is = spooled.is, .text = text}, take_bits<std::uint32_t>(unread_));
  }
  prefetch_later_row(from_row, from_row.size() - unread_.size());
  return core::ok();
}

}  // namespace flexi::formats::parquet
