// SPDX-License-Identifier: Apache-2.0
#include "expressions/document.hpp"

#include <strings.h>

#include "expressions/json_parser.hpp"
#include "expressions/projection.hpp"
#include "expressions/unknown_values.hpp"
#include "runtime/text/gzip.hpp"

namespace flexi::expressions {

namespace {

constexpr std::string_view kEncodingHeader = "content-encoding";

bool equals_in_any_case(std::string_view a, std::string_view b) {
  return a.size() == b.size() && (a.empty() || ::strncasecmp(a.data(), b.data(), a.size()) == 0);
}

}  // namespace

std::optional<std::string_view> find_header(const core::Headers& headers, std::string_view name) {
  for (const auto& header : headers)
    if (equals_in_any_case(header.name, name)) return header.value;
  return std::nullopt;
}

runtime::CellOptions Document::cell_options(const Value& value) const {
  if (value.cell == Value::Cell::plain || entry_->cell_format.empty()) return {};
  const auto option = [format = core::Headers{entry_->cell_format}](std::string_view name) {
    return std::string(format.find(name).value_or(""));
  };
  if (value.cell == Value::Cell::from_source)
    return {.dates = option("dates"), .decimal = option("decimal"), .null = option("null")};
  // Text that was computed from a cell may have either separator by now.
  return {.dates = option("dates"), .decimal = option("decimal").empty() || option("decimal") == "." ? "" : "strict"};
}

bool Document::is_compressed() const {
  if (entry_->record.headers.empty()) return false;
  const auto encoding = find_header(entry_->record.headers, kEncodingHeader).value_or("");
  if (equals_in_any_case(encoding, "deflate")) return true;
  return (equals_in_any_case(encoding, "gzip") || equals_in_any_case(encoding, "x-gzip")) &&
         record_.value_bytes().starts_with("\x1f\x8b");
}

core::Result<std::string_view> Document::bytes() {
  if (bytes_) return *bytes_;
  if (root_) {
    std::string json;
    FLEXI_TRY(append_json(json, *root_));
    return bytes_.emplace(arena_->keep(json));
  }
  if (!is_compressed()) return bytes_.emplace(record_.value_bytes());
  const auto inflated = runtime::gunzip(record_.value_bytes(), kMaxValueBytes);
  if (!inflated) return core::invalid_argument("the compressed message is damaged, or expands to more than 64 MiB");
  return bytes_.emplace(arena_->keep(inflated.value()));
}

core::Result<void> Document::parse() {
  FLEXI_TRY(const auto text, bytes());
  const auto parsed = parse_json(text, *arena_, has_cells_ ? Value::Cell::from_source : Value::Cell::no, projection_);
  if (!parsed)
    return core::invalid_argument("the message " + excerpt(text) + " " + parsed.error().message +
                                  "; give text fields with the step `parse`, or with `select payload as message`");
  root_ = parsed.value();
  return core::ok();
}

void Document::end_projection() {
  if (projection_) root_.reset();
  projection_ = nullptr;
}

core::Result<Value> Document::root() {
  end_projection();
  if (!root_) {
    FLEXI_TRY(parse());
  }
  return *root_;
}

bool Document::tracks_unknown() const { return row_pass_ && !row_pass_->reads_unknown_as_null; }

core::Result<Value> Document::field(const Path& path) {
  if (is_tombstone()) return Value();
  if (projection_ && (row_pass_ || !projection_->covers(path))) end_projection();
  if (!root_) {
    FLEXI_TRY(parse());
  }
  if (tracks_unknown() && is_unknown_at(*root_, path)) {
    row_pass_->has_read_unknown = true;
    return kUnknown;
  }
  if (const auto* value = path.find(*root_)) {
    if (row_pass_ && !path.segments.empty() && contains_unknown(*value)) row_pass_->has_read_unknown = true;
    return *value;
  }
  if (root_->kind == (path.segments.front().index ? Value::Kind::array : Value::Kind::object)) return Value();
  return core::invalid_argument("the message is " + describe(*root_) + ", so it has no " + path.text +
                                (root_->kind == Value::Kind::array
                                     ? " (to process its elements, add the step `split $`)"
                                     : ""));
}

core::Result<core::Record> Document::result(std::string& buffer) const {
  auto record = record_;
  if (!is_changed_) return record;
  record.value = bytes_;
  if (bytes_) return record;
  buffer.clear();
  FLEXI_TRY(append_json(buffer, *root_));
  record.value = buffer;
  return record;
}

void Document::mark_changed() {
  end_projection();
  if (!std::exchange(is_changed_, true) && is_compressed()) set_header(kEncodingHeader, std::nullopt);
}

void Document::set_root(const Value& value) {
  mark_changed();
  root_ = value;
  bytes_.reset();
  const auto type = record_.content_type;
  if (!type.empty() && !type.starts_with("application/json") && !type.contains("+json"))
    record_.content_type = "application/json";
}

core::Result<void> Document::set_field(const Path& path, const Value& value) {
  FLEXI_TRY(const auto old, path.segments.empty() ? Value() : root());
  if (tracks_unknown() && !path.segments.empty() && is_unknown_at(old, path)) {
    const Path parent{.segments = {path.segments.begin(), path.segments.end() - 1}};
    if (is_unknown_at(old, parent)) return core::ok();  // its other parts are still unknown
  }
  FLEXI_TRY(const auto changed, path.assign(old, value, *arena_));
  set_root(changed);
  return core::ok();
}

void Document::set_text(std::string_view text) {
  mark_changed();
  bytes_ = text;
  root_.reset();
  has_cells_ = false;
  record_.content_type = {};  // destinations that need one derive it from the bytes
}

void Document::set_header(std::string_view name, std::optional<std::string_view> value) {
  std::string encoded;
  for (const auto& header : record_.headers)
    if (!equals_in_any_case(header.name, name)) core::append_header(encoded, header);
  if (value) core::append_header(encoded, {.name = name, .value = value});
  record_.headers.encoded = arena_->keep(encoded);
}

}  // namespace flexi::expressions
