// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/json_fault.hpp"

#include <boost/json/stream_parser.hpp>

#include "runtime/text/text_file.hpp"

namespace flexi::runtime {

namespace {

namespace json = boost::json;

constexpr std::size_t kMaxDepth = 1024;  // simdjson's
constexpr std::string_view kJsonBlanks = " \t\r\n";

/// The character at the front, all bytes of it.
std::string_view character(std::string_view text) {
  std::size_t size = std::min<std::size_t>(text.size(), 1);
  while (size < text.size() && (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80) ++size;
  return text.substr(0, size);
}

std::string cause(std::string_view text, std::size_t at, const boost::system::error_code& error) {
  const auto found = character(text.substr(at));
  const auto last = text.substr(0, at).find_last_not_of(kJsonBlanks);
  if (found.empty() || error == json::error::incomplete) return "the text ends too soon";
  if (!error) return "unexpected data after the value";
  if (kJsonBlanks.find(found.front()) != kJsonBlanks.npos)
    return "a line break or tab in a string must be written as \\n or \\t";
  if ((found == "}" || found == "]") && last != text.npos && text[last] == ',')
    return "a comma before " + std::string(found) + " is not allowed";
  for (std::string_view quote : {"'", "\xE2\x80\x9C", "\xE2\x80\x9D", "\xE2\x80\x9E", "\xE2\x80\x98", "\xE2\x80\x99"})
    if (found == quote) return "strings must be quoted with \", not with " + std::string(found);
  for (std::string_view word : {"NaN", "Infinity"})
    if (text.substr(at).starts_with(word)) return "JSON has no " + std::string(word) + ": write null, or a string";
  return "unexpected " + std::string(found);
}

}  // namespace

std::string json_fault(std::string_view text) {
  if (start_of_text(text).encoding != Encoding::utf8) return "it is UTF-16: save or send it as UTF-8";
  if (auto decoded = decode_text(std::string(text)); !decoded) return decoded.error().message;
  json::parse_options options;
  options.max_depth = kMaxDepth;
  json::stream_parser parser({}, options);
  boost::system::error_code error;
  auto at = parser.write_some(text.data(), text.size(), error);
  if (!error && at == text.size()) {
    parser.finish(error);
    if (!error) return "";
  }
  return place_in(text, at) + ": " + cause(text, at, error);
}

std::string with_json_fault(std::string message, std::string_view text) {
  const auto fault = json_fault(text);
  return fault.empty() ? message : message + ": " + fault;
}

std::string with_json_line_fault(std::string message, std::string_view line) {
  constexpr std::string_view kFirstLine = "line 1, ";
  auto fault = json_fault(line);
  if (fault.starts_with(kFirstLine)) fault.erase(0, kFirstLine.size());
  return fault.empty() ? message : message + ": " + fault;
}

}  // namespace flexi::runtime
