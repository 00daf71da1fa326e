// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/text_answer.hpp"

#include <simdjson.h>

#include <algorithm>
#include <array>
#include <string>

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

core::Result<core::Reply> read_text_answer(std::string_view body) {
  if (is_html_document(body) || reports_error(body)) {
    constexpr std::size_t kLoggedBytes = 200;
    auto error = core::internal(std::string(kTextAnswer), std::string(body.substr(0, kLoggedBytes)));
    error.sent = core::Sent::maybe;
    return error;
  }
  core::Reply reply{.message = "done", .remarks = std::string(kTextAnswer)};
  if (simdjson::validate_utf8(body)) reply.data = runtime::JsonWriter().value(body).take();
  return reply;
}

}  // namespace flexi::drivers::wire
