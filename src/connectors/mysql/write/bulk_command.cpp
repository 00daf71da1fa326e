// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/write/bulk_command.hpp"

#include <algorithm>
#include <bit>
#include <charconv>

#include "runtime/text/byte_search.hpp"

namespace flexi::connectors::mysql {

namespace {

static_assert(std::endian::native == std::endian::little, "as the protocol is");

/// The protocol's field type, and in the high byte whether it is unsigned.
enum class ParameterType : std::uint16_t {
  real = 0x05,
  integer = 0x08,
  unsigned_integer = 0x8008,
  decimal = 0xF6,
  blob = 0xFC,
  string = 0xFE,
};

ParameterType parameter_type_of(const Column& column) {
  switch (column.family) {
    case Family::integer: return column.is_unsigned ? ParameterType::unsigned_integer : ParameterType::integer;
    case Family::bit: return ParameterType::unsigned_integer;
    case Family::decimal: return ParameterType::decimal;
    case Family::float32:
    case Family::float64: return ParameterType::real;
    case Family::bytes: return ParameterType::blob;
    default: return ParameterType::string;
  }
}

/// @param bytes fewer than 65,536
void append_length_encoded(runtime::ByteBuffer& out, std::string_view bytes) {
  constexpr std::size_t kMaxInOneByte = 250;
  if (bytes.size() <= kMaxInOneByte) {
    out.push_back(static_cast<char>(bytes.size()));
  } else {
    out.push_back('\xFC');
    out.append_bits(static_cast<std::uint16_t>(bytes.size()));
  }
  out.append(bytes);
}

template <class Number>
bool append_number_parameter(runtime::ByteBuffer& out, std::string_view sql) {
  Number number = 0;
  const auto [end, error] = std::from_chars(sql.data(), sql.data() + sql.size(), number);
  out.append_bits(number);
  return error == std::errc() && end == sql.data() + sql.size();
}

bool append_decimal_parameter(runtime::ByteBuffer& out, std::string_view sql) {
  append_length_encoded(out, sql);
  return !runtime::has_byte(sql, [](auto bytes) { return (bytes < '-') | (bytes > '9') | (bytes == '/'); });
}

bool append_string_parameter(runtime::ByteBuffer& out, std::string_view sql) {
  if (!sql.starts_with('\'')) return false;
  const auto text = sql.substr(1, sql.size() - 2);
  if (!runtime::has_byte(text, [](auto bytes) { return (bytes == '\'') | (bytes == '\\'); })) {
    append_length_encoded(out, text);
    return true;
  }
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    plain += text[at];
    if (text[at] == '\'' || text[at] == '\\') ++at;  // append_literal() has doubled it
  }
  append_length_encoded(out, plain);
  return true;
}

bool append_blob_parameter(runtime::ByteBuffer& out, std::string_view sql) {
  if (!sql.starts_with("x'")) return append_string_parameter(out, sql);  // a message id
  std::string bytes;
  for (std::size_t at = 2; at + 2 < sql.size(); at += 2) {
    unsigned char byte = 0;
    std::from_chars(sql.data() + at, sql.data() + at + 2, byte, 16);
    bytes += static_cast<char>(byte);
  }
  append_length_encoded(out, bytes);
  return true;
}

bool append_parameter(runtime::ByteBuffer& out, std::string_view sql, const Column& column) {
  constexpr char kValueFollows = 0, kIsNull = 1;
  if (sql == "NULL") {
    out.push_back(kIsNull);
    return !column.is_auto_increment;
  }
  out.push_back(kValueFollows);
  switch (parameter_type_of(column)) {
    case ParameterType::real: return append_number_parameter<double>(out, sql);
    case ParameterType::integer: return append_number_parameter<std::int64_t>(out, sql);
    case ParameterType::unsigned_integer: return append_number_parameter<std::uint64_t>(out, sql);
    case ParameterType::decimal: return append_decimal_parameter(out, sql);
    case ParameterType::blob: return append_blob_parameter(out, sql);
    case ParameterType::string: break;
  }
  return append_string_parameter(out, sql);
}

}  // namespace

BulkCommand::BulkCommand(std::uint32_t statement, std::span<const Column* const> columns) {
  constexpr std::uint16_t kSendsTypes = 128;
  runtime::ByteBuffer header;
  header.append_bits(statement);
  header.append_bits(kSendsTypes);
  for (const auto* column : columns) header.append_bits(parameter_type_of(*column));
  payload_ = header.view();
  header_bytes_ = header.size();
}

bool BulkCommand::add(const LiteralRow& row) {
  constexpr std::size_t kMaxRowBytes = 65'535;
  if (row.values.size() > kMaxRowBytes || row.invalid_enums > 0) return false;
  row_.clear();
  std::size_t start = 0;
  for (std::size_t i = 0; i < row.columns.size(); ++i) {
    const auto sql = std::string_view(row.values).substr(start, row.ends[i] - start);
    if (!append_parameter(row_, sql, *row.columns[i])) return false;
    start = row.ends[i] + 1;
  }
  payload_ += row_.view();
  ++rows_;
  return true;
}

void BulkCommand::start_next() {
  payload_.resize(header_bytes_);
  rows_ = 0;
  full_bytes_ = std::min(2 * full_bytes_, kMaxBytes / 2);
}

}  // namespace flexi::connectors::mysql
