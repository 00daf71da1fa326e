// SPDX-License-Identifier: Apache-2.0
#include "connectors/redis/resp.hpp"

#include "drivers/tcp/decimal.hpp"

namespace flexi::connectors::redis {

namespace {

constexpr std::size_t kMaxLineBytes = 64 * 1024, kMaxLength = std::size_t{1} << 30;

Parse parse_token(std::string_view& input, Token& token) {
  const auto end = input.find('\n');
  if (end == input.npos) return input.size() > kMaxLineBytes ? Parse::invalid : Parse::incomplete;
  if (end < 2 || input[end - 1] != '\r') return Parse::invalid;
  const char marker = input.front();
  const auto line = input.substr(1, end - 2);
  input.remove_prefix(end + 1);
  if (marker == '+' || marker == '-' || marker == ':') {
    token = {marker == '+' ? Token::Type::string : marker == '-' ? Token::Type::error : Token::Type::integer, line};
    return Parse::complete;
  }
  if (marker != '$' && marker != '*') return Parse::invalid;
  if (line == "-1") return Parse::complete;
  const auto length = drivers::tcp::parse_decimal(line);
  if (!length || *length > kMaxLength) return Parse::invalid;
  if (marker == '*') {
    token = {.type = Token::Type::array, .elements = *length};
    return Parse::complete;
  }
  if (input.size() < *length + 2) return Parse::incomplete;
  if (input.substr(*length, 2) != "\r\n") return Parse::invalid;
  token = {Token::Type::string, input.substr(0, *length)};
  input.remove_prefix(*length + 2);
  return Parse::complete;
}

void append_length(std::string& out, char marker, std::size_t length) {
  out += marker;
  drivers::tcp::append_decimal(out, length);
  out += "\r\n";
}

}  // namespace

Parse parse_reply(std::string_view& input, Extent extent, Tokens& tokens) {
  tokens.clear();
  auto rest = input;
  for (std::size_t missing = 1; missing > 0; --missing) {
    if (const auto result = parse_token(rest, tokens.emplace_back()); result != Parse::complete) return result;
    if (extent == Extent::value) missing += tokens.back().elements;
  }
  input = rest;
  return Parse::complete;
}

void append_word_count(std::string& out, std::size_t words) { append_length(out, '*', words); }

void append_word(std::string& out, std::string_view word) {
  append_length(out, '$', word.size());
  out.append(word).append("\r\n");
}

}  // namespace flexi::connectors::redis
