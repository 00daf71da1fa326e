// SPDX-License-Identifier: Apache-2.0
#include "formats/sinks/rows_digest.hpp"

#include "rows/row_parser.hpp"
#include "runtime/config/config.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::formats {

using runtime::murmur64;

/// The stamp is the last field of each row, and the same in all.
std::string_view RowsDigest::without_stamp(const rows::Row& row) {
  if (rows_ == 0 && !stamp_field_.empty()) {
    rows::RowParser parser;
    if (parser.parse(row) && !parser.members().empty() && parser.members().back().name == stamp_field_)
      stamp_ = parser.members().back().text;
  }
  return row.value.substr(0, row.value.rfind(stamp_));
}

void RowsDigest::add(const rows::Row& row) {
  const auto is_same_view = [](std::string_view one, std::string_view other) {
    return one.data() == other.data() && one.size() == other.size();
  };
  const bool has_same_form = is_same_view(row.names, form_.names) && is_same_view(row.schema, form_.schema) &&
                             is_same_view(row.cell_format, form_.cell_format) && row.is_csv_row == form_.is_csv_row;
  if (rows_ == 0 || !has_same_form) {
    form_ = {.schema = row.schema, .is_csv_row = row.is_csv_row, .cell_format = row.cell_format, .names = row.names};
    form_hash_ = murmur64(row.names, murmur64(row.schema, murmur64(row.cell_format, row.is_csv_row)));
  }
  const auto value = without_stamp(row);
  hash_ = order_ == Order::matters ? murmur64(value, form_hash_ ^ hash_) : hash_ + murmur64(value, form_hash_);
  ++rows_;
}

std::string RowsDigest::str(std::string_view context) const {
  return std::to_string(murmur64(context, murmur64(std::to_string(rows_), hash_)));
}

std::string text_of_encoding(EncodeOptions options) {
  std::string text = FLEXI_VERSION;
  for (const auto& option : runtime::list_settings([&options](runtime::OptionVisitor& v) { options.describe(v); }))
    text += "\n" + option.key + "=" + option.value;
  for (const auto& column : options.known_columns) text += "\n" + column;
  return text;
}

}  // namespace flexi::formats
