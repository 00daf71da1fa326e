// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/postgres/row_text.hpp"

#include <boost/endian/conversion.hpp>
#include <optional>
#include <utility>

#include "drivers/changes/postgres/float_text.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/values/value_text.hpp"

namespace flexi::drivers::changes {

namespace {

/// @return false: it is cut short
[[gnu::always_inline]] inline bool take_copy_field(std::string_view& fields, std::optional<std::string_view>& field) {
  constexpr std::size_t kLengthBytes = 4;
  if (fields.size() < kLengthBytes) return false;
  const auto length = boost::endian::load_big_s32(reinterpret_cast<const unsigned char*>(fields.data()));
  fields.remove_prefix(kLengthBytes);
  field.reset();
  if (length < 0) return true;
  if (fields.size() < static_cast<std::size_t>(length)) return false;
  field = fields.substr(0, static_cast<std::size_t>(length));
  fields.remove_prefix(field->size());
  return true;
}

/// Of json or jsonb.
bool is_null_document(std::string_view bytes) { return bytes == "\1null" || runtime::trimmed(bytes) == "null"; }

}  // namespace

RowText::Field RowText::field_of(std::uint32_t type) {
  constexpr std::uint32_t kTextType = 25;
  switch (type) {
    case 16: return {.print = printer_of(type), .form = Form::boolean};
    case 17: return {.print = printer_of(type), .form = Form::bytes};
    case 20:    // bigint
    case 21:    // smallint
    case 23:    // integer
    case 1700:  // numeric
      return {.print = printer_of(type), .form = Form::number};
    case 700: return {.print = print_float<float>, .form = Form::number};
    case 701: return {.print = print_float<double>, .form = Form::number};
    case kTextType:
    case 1042:  // character
    case 1043:  // character varying
      return {.print = printer_of(type), .form = Form::text};
    case 1082:  // date
    case 2950:  // uuid
      return {.print = printer_of(type), .form = Form::quoted};
    case 1114: return {.print = print_iso_timestamp, .form = Form::quoted};
    case 1184: return {.print = print_iso_timestamptz, .form = Form::quoted};
    case kJsonType: return {.print = printer_of(kTextType)};
    case 3802: return {.print = printer_of(type)};  // jsonb
    default: return {};
  }
}

bool RowText::can_print(std::uint32_t type) { return field_of(type).print != nullptr; }

void RowText::add_column(std::string_view name, std::uint32_t type, bool is_json) {
  auto field = field_of(type);
  field.label = fields_.empty() ? "{" : ",";
  runtime::append_json_string(field.label, name);
  field.label += ':';
  field.is_json = is_json;
  has_json_ |= is_json;
  fields_.push_back(std::move(field));
}

[[gnu::always_inline]] inline bool RowText::append_value(const Field& field, std::string_view bytes) {
  if (field.form == Form::number) {
    const auto start = text_.size();
    if (!field.print(text_, bytes)) return false;
    if (text_.back() <= '9') return true;
    text_.truncate(start);  // NaN and the infinities are strings
  } else if (field.form == Form::text) {
    runtime::append_json_string(text_, bytes);
    return true;
  } else if (field.form == Form::boolean) {
    text_.append(bytes == "\1" ? "true" : "false");
    return true;
  } else if (field.form == Form::json) {
    return field.print && field.print(text_, bytes);
  }
  text_.push_back('"');
  if (field.form == Form::bytes) text_.push_back('\\');  // escapes that of \x
  if (!field.print(text_, bytes)) return false;
  text_.push_back('"');
  return true;
}

bool RowText::read(std::string_view& fields) {
  text_.clear();
  json_nulls_.clear();
  auto rest = fields;
  std::optional<std::string_view> bytes;
  for (const auto& field : fields_) {
    if (!take_copy_field(rest, bytes)) return false;
    text_.append(field.label);
    if (field.is_json) json_nulls_ += bytes && is_null_document(*bytes) ? '1' : '0';
    if (!bytes) text_.append("null");
    else if (!append_value(field, *bytes)) return false;
  }
  text_.push_back('}');
  fields = rest;
  return true;
}

bool RowText::has_json_null(std::string_view fields) const {
  if (!has_json_) return false;
  std::optional<std::string_view> bytes;
  for (const auto& field : fields_)
    if (take_copy_field(fields, bytes) && field.is_json && bytes && is_null_document(*bytes)) return true;
  return false;
}

}  // namespace flexi::drivers::changes
