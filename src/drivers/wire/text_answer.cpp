// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/text_answer.hpp"

#include <simdjson.h>

#include <algorithm>
#include <array>
#include <string>

#include "runtime/text/base64.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/unicode.hpp"

namespace flexi::drivers::wire {

namespace {

std::string_view after_space(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

/// What follows the first `mark` and any space; empty if there is no `mark`.
std::string_view after_mark(std::string_view text, std::string_view mark) {
  const auto at = text.find(mark);
  return at == std::string_view::npos ? std::string_view() : after_space(text.substr(at + mark.size()));
}

bool is_html_document(std::string_view text) {
  constexpr std::array<std::string_view, 4> kOpenings{"<!doctype html", "<html", "<head", "<body"};
  text = after_space(text);
  if (text.starts_with("<?xml")) text = after_mark(text, "?>");
  while (text.starts_with("<!--")) text = after_mark(text, "-->");
  return std::ranges::any_of(kOpenings, [text](std::string_view opening) {
    return runtime::without_case(text.substr(0, opening.size())) == opening &&
           text.find_first_of("> \t\r\n", opening.size()) == opening.size();
  });
}

/// An envelope is no longer JSON if it has a NaN, or follows a warning that its program has printed.
bool reports_error(std::string_view text) {
  while (!text.empty()) {
    text = after_mark(text, R"("error")");
    if (text.starts_with(':') && after_space(text.substr(1)).starts_with("true")) return true;
  }
  return false;
}

}  // namespace

core::Result<core::Reply> read_text_answer(std::string_view body, std::string_view content_type) {
  if (is_html_document(body) || reports_error(body)) {
    constexpr std::size_t kLoggedBytes = 200;
    auto error = core::internal(std::string(kTextAnswer), std::string(body.substr(0, kLoggedBytes)));
    error.sent = core::Sent::maybe;
    return error;
  }
  if (!simdjson::validate_utf8(body)) return binary_answer(body, content_type);
  return core::Reply{
      .message = "done", .data = runtime::JsonWriter().value(body).take(), .remarks = std::string(kTextAnswer)};
}

bool is_binary_type(std::string_view content_type, std::string_view body) {
  constexpr std::array<std::string_view, 6> kTextEndings{"json", "/xml", "+xml", "yaml", "javascript", "urlencoded"};
  const auto type = runtime::without_case(content_type.substr(0, content_type.find_first_of("; ")));
  // Servers also send this one if the program has named no type.
  if (type == "application/octet-stream") return !simdjson::validate_utf8(body) || body.contains('\0');
  const auto ends_type = [&type](std::string_view ending) { return type.ends_with(ending); };
  return type.contains('/') && !type.starts_with("text/") && std::ranges::none_of(kTextEndings, ends_type);
}

core::Reply binary_answer(std::string_view body, std::string_view content_type) {
  runtime::JsonWriter json;
  json.begin_object().field("content_type", content_type).field("base64", runtime::base64_encode(body));
  return {.message = "done", .data = json.end_object().take(), .remarks = std::string(kTextAnswer)};
}

}  // namespace flexi::drivers::wire
