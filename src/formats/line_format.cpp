// SPDX-License-Identifier: Apache-2.0
#include "formats/line_format.hpp"

#include "formats/foreign_formats.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/byte_search.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::formats {

namespace {

/// Excludes ordinary lines by their first few bytes.
bool may_be_envelope(std::string_view line) {
  for (const char c : line)
    if (c != '{' && c != '"' && c != ' ' && c != '\t' && c != '\r') return c == '$' || c == '\\';
  return false;
}

/// One pass decides most lines. Any that it accepts is valid UTF-8, and survives as a line unless it is the first.
bool is_ordinary_line(std::string_view value) {
  return !value.empty() && !runtime::has_byte(value, [](auto bytes) { return (bytes < ' ') | (bytes > 0x7f); }) &&
         !may_be_envelope(value);
}

bool survives_as_line(std::string_view value, bool starts_file) {
  if (value.empty() || value.front() == '\0' || value.back() == '\r' || value.contains('\n')) return false;
  if (starts_file) {
    if (is_binary_content(value)) return false;
    const auto start = runtime::start_of_text(value);
    if (start.mark_bytes > 0 || start.encoding != runtime::Encoding::utf8) return false;
  }
  return !unwrap(value);
}

}  // namespace

std::optional<drivers::wire::Content> unwrap(std::string_view line) {
  if (!may_be_envelope(line)) return std::nullopt;
  auto content = drivers::wire::content_of(core::Json{std::string(line)});
  if (!content || content.value().bytes == line) return std::nullopt;
  return std::move(content).value();
}

core::Result<void> LineEncoder::append(std::string& out, std::string_view value, bool starts_file) {
  if (is_table(format)) return table.append(out, {.value = value});
  if (!row_refusal.empty() && value.starts_with('{') && runtime::is_json(value))
    return core::invalid_argument(row_refusal);
  const bool in_array = format == Format::json;
  if (in_array) out += starts_file ? "[\n" : ",\n";
  if (!in_array && !starts_file && is_ordinary_line(value)) {
    out += value;
  } else if (!runtime::is_utf8(value)) {
    out += R"({"$message":{"base64":")";
    runtime::append_base64(out, value);
    out += "\"}}";
  } else if (survives_as_line(value, starts_file) && (!in_array || runtime::is_json(value))) {
    out += value;
  } else if (format != Format::lines && runtime::is_json(value) && !value.contains("$message")) {
    runtime::append_without_whitespace(out, value);
  } else {
    out += R"({"$message":{"text":)";
    runtime::append_json_string(out, value);
    out += "}}";
  }
  if (!in_array) out += '\n';
  return core::ok();
}

std::string LineEncoder::header() {
  return (has_bom ? "\xEF\xBB\xBF" : "") + (is_table(format) && has_header ? table.header() : "");
}

}  // namespace flexi::formats
