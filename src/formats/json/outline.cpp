// SPDX-License-Identifier: Apache-2.0
#include "formats/json/outline.hpp"

#include <algorithm>
#include <utility>

#include "runtime/text/json_scanner.hpp"

namespace flexi::formats::json {

Path parse_path(std::string_view text) {
  if (text == "$") return {};
  if (text.starts_with("$.")) text.remove_prefix(2);
  if (text.ends_with("[*]")) text.remove_suffix(3);
  Path path(1);
  for (bool is_quoted = false; const char c : text) {
    if (c == '"') is_quoted = !is_quoted;
    else if (c == '.' && !is_quoted) path.emplace_back();
    else path.back() += c;
  }
  return path;
}

std::string path_text(const Path& path) {
  std::string text = "$";
  for (const auto& name : path) text += !name.contains('.') ? "." + name : ".\"" + name + '"';
  return text;
}

void Outline::resume_in(const Path& array) {
  path_ = array;
  brackets_ = std::string(array.size(), '{') + '[';
  open_arrays_ = 1;
  enter_array();
}

Outline::Place Outline::take_scanned() {
  string_begin_ = string_end_ = 0;
  return std::exchange(position_, {});
}

Outline::Event Outline::next(std::string_view text) {
  while (position_.offset + unit_ <= text.size()) {
    if (is_in_string_) {
      skip_string(text);
      continue;
    }
    const auto c = form_.unit_at(text, position_.offset);
    const bool is_space = runtime::is_json_space(c);
    if (is_in_scalar_item_ && (is_space || c == ',' || c == ']' || c == '[' || c == '{')) {
      is_in_scalar_item_ = false;
      return Event::item;
    }
    if (has_new_array_ && !is_space) {
      has_new_array_ = false;
      return Event::array;
    }
    const auto event = is_space ? Event::none : scan_token(c, text);
    position_.offset += unit_;
    position_.line_ends += c == static_cast<unsigned>(form_.line_end);
    if (event != Event::none) return event;
  }
  return Event::none;
}

/// After a last backslash, the position is beyond the text.
void Outline::skip_string(std::string_view text) {
  auto at = position_.offset;
  if (unit_ == 1) at = runtime::closing_quote(text, at);
  while (at + unit_ <= text.size() && form_.unit_at(text, at) != '"')
    at += form_.unit_at(text, at) == '\\' ? 2 * unit_ : unit_;
  is_in_string_ = at + unit_ > text.size();
  string_end_ = at;
  position_.offset = is_in_string_ ? at : at + unit_;
}

Outline::Event Outline::scan_token(unsigned c, std::string_view text) {
  constexpr std::size_t kMaxDepth = 1024;
  if ((brackets_.empty() && c != '{') || brackets_.size() > kMaxDepth) return Event::damage;
  if (c == '}' || c == ']') return close_bracket(c);
  const bool opens = c == '{' || c == '[';
  if (is_between_items() && !is_in_scalar_item_ && c != ',') {
    item_begin_ = position_;
    is_in_scalar_item_ = !opens;
  }
  if (opens) {
    if (c == '{' && open_arrays_ == 0) path_.emplace_back();
    has_new_array_ = c == '[' && open_arrays_ == 0;
    open_arrays_ += c == '[';
    brackets_ += static_cast<char>(c);
  } else if (c == '"') {
    is_in_string_ = true;
    string_begin_ = position_.offset + unit_;
  } else if (c == ':' && open_arrays_ == 0) {
    std::string buffer;
    const auto name = form_.decode(text.substr(string_begin_, string_end_ - string_begin_), buffer);
    string_begin_ = string_end_;
    runtime::append_unescaped(path_.back().erase(), name.value_or(""));
    return Event::name;
  }
  return Event::none;
}

Outline::Event Outline::close_bracket(unsigned c) {
  if ((brackets_.back() == '{') != (c == '}')) return Event::damage;
  if (is_between_items()) items_depth_ = 0;
  if (c == ']') --open_arrays_;
  else if (open_arrays_ == 0) path_.pop_back();
  brackets_.pop_back();
  if (brackets_.empty()) return Event::document_end;
  return is_between_items() ? Event::item : Event::none;
}

}  // namespace flexi::formats::json
