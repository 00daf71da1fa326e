// SPDX-License-Identifier: Apache-2.0
#include "connectors/tcp/splitter.hpp"

#include <algorithm>

#include "runtime/text/json.hpp"

namespace flexi::connectors::tcp {

namespace {

constexpr std::string_view kTooLong =
    "the message is longer than the source's option max_message_bytes, and may be divided";
constexpr std::string_view kNotJson =
    "the text is not a complete JSON object or array (to accept any line, use format=lines)";
constexpr std::string_view kBetweenValues(" \t\r\n\0", 5);  // GELF ends its messages with NUL

}  // namespace

void Splitter::split(std::string_view& input, bool has_ended) {
  while (!input.empty()) {
    const auto used = format_ == Format::json ? take_json(input, has_ended) : take_line(input, has_ended);
    if (used == 0) return;
    input.remove_prefix(used);
    searched_ -= std::min(searched_, used);
    frames_ = {};
  }
}

std::size_t Splitter::find(std::string_view input, std::string_view separator) {
  const auto found = input.find(separator, searched_);
  searched_ = std::min(found, input.size() - 1);
  return found;
}

std::size_t Splitter::take_excess(std::string_view input) {
  constexpr std::size_t kSeparatorBytes = 2;
  if (input.size() <= max_bytes_ + kSeparatorBytes) return 0;
  is_in_excess_ = true;
  emit_(input.substr(0, max_bytes_), kTooLong);
  return max_bytes_;
}

std::size_t Splitter::take_line(std::string_view input, bool has_ended) {
  const auto end = find(input, "\n");
  if (end == input.npos && !has_ended) return take_excess(input);
  auto line = input.substr(0, end);
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (!line.empty()) emit_(line, is_in_excess_ || line.size() > max_bytes_ ? kTooLong : std::string_view());
  is_in_excess_ = false;
  return end == input.npos ? input.size() : end + 1;
}

/// Outside an array, a brace at the start of a line begins a message, so a truncated one does not swallow the next.
std::size_t Splitter::take_json(std::string_view input, bool has_ended) {
  const auto blanks = std::min(input.find_first_not_of(kBetweenValues), input.size());
  if (blanks > 0 && !is_in_excess_) return blanks;
  const bool is_array = !is_in_excess_ && input.front() == '[';
  const bool is_object = !is_in_excess_ && input.front() == '{';
  const auto next = is_array ? input.npos : find(input, "\n{");
  auto text = input.substr(0, next == input.npos ? next : next + 1);
  const auto size = is_array || is_object ? frames_.measure(text) : text.find('\0') + 1;
  if (size > 0) text = text.substr(0, size);
  else if (next == input.npos && !has_ended) return take_excess(input);

  if (is_in_excess_ || text.size() > max_bytes_) emit_(text, kTooLong);
  else if ((is_array || is_object) && runtime::is_json(text)) emit_json(text);
  else emit_(runtime::without_trailing_space(text), kNotJson);
  is_in_excess_ = false;
  return text.size();
}

void Splitter::emit_json(std::string_view text) {
  if (text.front() == '{' && !text.contains('\n')) return emit_(text, {});
  compact_.clear();
  runtime::append_without_whitespace(compact_, text);
  if (text.front() == '{') return emit_(compact_, {});
  for (std::size_t at = 1; at + 1 < compact_.size();) {
    const auto element = runtime::json_value_at(compact_, at);
    emit_(element, {});
    at += element.size() + 1;
  }
}

}  // namespace flexi::connectors::tcp
