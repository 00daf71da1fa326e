// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/csv.hpp"

#include <simdjson.h>

#include <algorithm>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/charset.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::file {

using core::Result;
namespace ondemand = simdjson::ondemand;

namespace {

char separator_of(std::string_view header) {
  char best = ',';
  for (char c : {',', ';', '\t'})
    if (std::count(header.begin(), header.end(), c) > std::count(header.begin(), header.end(), best)) best = c;
  return best;
}

bool is_blank(std::string_view text) { return text.find_first_not_of(" \t") == text.npos; }

std::vector<std::string> fields_of(std::string_view row, char separator) {
  std::vector<std::string> fields(1);
  bool quoted = false;
  for (std::size_t i = 0; i < row.size(); ++i) {
    const char c = row[i];
    if (c == '"' && quoted && i + 1 < row.size() && row[i + 1] == '"') fields.back() += row[++i];
    else if (c == '"' && quoted) quoted = false;
    else if (c == '"' && is_blank(fields.back())) quoted = true, fields.back().clear();
    else if (c == separator && !quoted) fields.emplace_back();
    else fields.back() += c;
  }
  return fields;
}

/// Each with a name of its own.
std::vector<std::string> names_of(std::vector<std::string> fields) {
  while (is_blank(fields.back())) fields.pop_back();
  std::vector<std::string> names;
  for (auto& field : fields) {
    const std::string name(runtime::trimmed(field));
    const bool new_one = !name.empty() && std::find(names.begin(), names.end(), name) == names.end();
    names.push_back(new_one ? name : "column " + std::to_string(names.size() + 1));
  }
  return names;
}

void append_field(std::string& out, std::string_view text, char separator) {
  const bool plain = text.find_first_of("\"\r\n") == text.npos && text.find(separator) == text.npos && !text.starts_with(' ') && !text.ends_with(' ');
  if (plain) return void(out.append(text));
  out += '"';
  for (char c : text) out.append(c == '"' ? 2 : 1, c);
  out += '"';
}

void append_row(std::string& out, const std::vector<std::string>& fields, char separator) {
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (i > 0) out += separator;
    append_field(out, fields[i], separator);
  }
  out += "\r\n";
}

/// A string's text; of anything else what stands there; nothing for null.
std::string text_of(ondemand::value value) {
  std::string_view text;
  ondemand::json_type type;
  if (value.type().get(type) || type == ondemand::json_type::null) return {};
  if (type == ondemand::json_type::string) return value.get_string().get(text) ? std::string() : std::string(text);
  ondemand::object object;
  ondemand::array array;
  if (type == ondemand::json_type::object) return value.get_object().get(object) || object.raw_json().get(text) ? std::string() : std::string(text);
  if (type == ondemand::json_type::array) return value.get_array().get(array) || array.raw_json().get(text) ? std::string() : std::string(text);
  text = value.raw_json_token();
  return std::string(text.substr(0, text.find_last_not_of(" \t\r\n") + 1));
}

}  // namespace

Result<void> CsvReader::read_header(std::string_view head, TextForm form, const std::string& charset) {
  LineCutter lines(form, 0);
  lines.add(head);
  std::string converted;
  for (std::string_view line; !has_header();) {
    FLEXI_TRY(const bool more, lines.next(line, true));
    if (!more) break;
    if (!charset.empty()) {
      FLEXI_TRY(converted, runtime::to_utf8(line, charset));
      line = converted;
    }
    if (!add(line)) continue;
    FLEXI_TRY(take());
  }
  return core::ok();
}

bool CsvReader::add(std::string_view line) {
  if (begun_) row_ += '\n';
  begun_ = true;
  row_ += line;
  quoted_ ^= std::count(line.begin(), line.end(), '"') % 2 == 1;
  return !quoted_;
}

Result<std::optional<std::string>> CsvReader::take() {
  const auto row = std::exchange(row_, {});
  begun_ = quoted_ = false;
  if (!runtime::is_utf8(row)) return core::invalid_argument("is no UTF-8: save it as UTF-8, or name its charset, as in ?charset=windows-1252");
  const bool header = names_.empty();
  if (header && row.size() == 5 && row.starts_with("sep=")) return separator_ = named_ = row[4], std::optional<std::string>();  // Excel's own
  if (header && !named_) separator_ = separator_of(row);
  auto fields = fields_of(row, separator_);
  if (std::all_of(fields.begin(), fields.end(), is_blank)) return std::optional<std::string>();
  if (header) return names_ = names_of(std::move(fields)), std::optional<std::string>();
  while (fields.size() > names_.size() && fields.back().empty()) fields.pop_back();
  runtime::JsonWriter json;
  json.begin_object();
  for (std::size_t i = 0; i < fields.size(); ++i) json.field(i < names_.size() ? names_[i] : "column " + std::to_string(i + 1), fields[i]);
  return std::optional(json.end_object().take());
}

std::string CsvWriter::header() const {
  std::string row;
  append_row(row, names_, separator_);
  return row;
}

Result<void> CsvWriter::append(std::string& out, std::string_view json) {
  if (!runtime::is_json(json)) return core::invalid_argument("a row of a table is made of a JSON object, and this is no JSON");
  std::vector<std::string> row(names_.size());
  const bool first = names_.empty();
  ondemand::parser parser;
  const simdjson::padded_string padded(json);
  ondemand::document document;
  ondemand::object object;
  if (parser.iterate(padded).get(document) || document.get_object().get(object)) return core::invalid_argument("a row of a table is made of a JSON object");
  std::vector<std::string> names = names_;
  for (auto field : object) {
    std::string_view key;
    ondemand::value value;
    if (field.unescaped_key().get(key) || field.value().get(value)) return core::invalid_argument("a row of a table is made of a JSON object");
    auto place = static_cast<std::size_t>(std::find(names.begin(), names.end(), key) - names.begin());
    if (place == names.size()) {
      if (!first)
        return core::invalid_argument("the table has no column \"" + std::string(key) + "\": its header is " + header().substr(0, header().size() - 2));
      names.emplace_back(key);
      row.emplace_back();
    }
    row[place] = text_of(value);
  }
  if (names.empty()) return core::invalid_argument("a row of a table wants a field at least");
  names_ = std::move(names);
  append_row(out, row, separator_);
  return core::ok();
}

}  // namespace flexi::connectors::file
