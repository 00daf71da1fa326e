// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/protocol.hpp"

#include <algorithm>
#include <array>

#include "drivers/tcp/decimal.hpp"

namespace flexi::connectors::nats {

using drivers::tcp::append_decimal;
using drivers::tcp::parse_decimal;

namespace {

constexpr std::size_t kMaxLineBytes = std::size_t{1} << 20, kMaxMessageBytes = std::size_t{1} << 30;

std::string_view take_token(std::string_view& text, char separator) {
  const auto token = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(token.size() + 1, text.size()));
  return token;
}

/// Skips empty tokens, and those that do not fit.
/// @return their number
template <std::size_t kSize>
std::size_t split_tokens(std::string_view text, char separator, std::array<std::string_view, kSize>& tokens) {
  std::size_t count = 0;
  while (!text.empty() && count < kSize)
    if (const auto token = take_token(text, separator); !token.empty()) tokens[count++] = token;
  return count;
}

/// @param arguments "subject sid [reply] [header-bytes] total-bytes"
Parse parse_message(std::string_view arguments, bool has_headers, std::string_view& input, Frame& frame) {
  std::array<std::string_view, 6> words;
  const std::size_t count = split_tokens(arguments, ' ', words), required = has_headers ? 4 : 3;
  if (count != required && count != required + 1) return Parse::invalid;
  const auto subscription = parse_decimal(words[1]), total = parse_decimal(words[count - 1]);
  const auto header_bytes = has_headers ? parse_decimal(words[count - 2]) : 0;
  if (!subscription || !total || !header_bytes || *header_bytes > *total || *total > kMaxMessageBytes)
    return Parse::invalid;
  if (input.size() < *total + 2) return Parse::incomplete;
  if (input.substr(*total, 2) != "\r\n") return Parse::invalid;
  frame = {.type = Frame::Type::message,
           .subscription = *subscription,
           .subject = words[0],
           .reply = count > required ? words[2] : std::string_view(),
           .headers = input.substr(0, *header_bytes),
           .payload = input.substr(*header_bytes, *total - *header_bytes)};
  input.remove_prefix(*total + 2);
  return Parse::complete;
}

std::optional<Frame::Type> control_type(std::string_view operation) {
  if (operation == "PING") return Frame::Type::ping;
  if (operation == "PONG") return Frame::Type::pong;
  if (operation == "INFO") return Frame::Type::info;
  if (operation == "-ERR") return Frame::Type::error;
  if (operation == "+OK") return Frame::Type::ok;
  return std::nullopt;
}

}  // namespace

std::string_view Frame::status() const {
  constexpr std::string_view kPrefix = "NATS/1.0 ";
  return headers.starts_with(kPrefix) ? headers.substr(0, headers.find('\r')).substr(kPrefix.size())
                                      : std::string_view();
}

Parse parse_frame(std::string_view& input, Frame& frame) {
  const auto end = input.find('\n');
  if (end == input.npos) return input.size() > kMaxLineBytes ? Parse::invalid : Parse::incomplete;
  if (end == 0 || input[end - 1] != '\r') return Parse::invalid;
  auto arguments = input.substr(0, end - 1), rest = input.substr(end + 1);
  const auto operation = take_token(arguments, ' ');
  if (operation == "MSG" || operation == "HMSG") {
    if (const auto result = parse_message(arguments, operation == "HMSG", rest, frame); result != Parse::complete)
      return result;
  } else if (const auto type = control_type(operation)) {
    frame = {.type = *type, .payload = arguments};
  } else {
    return Parse::invalid;
  }
  input = rest;
  return Parse::complete;
}

void append_publish(std::string& out, std::string_view subject, std::string_view reply, std::string_view headers,
                    std::string_view payload) {
  out.append(headers.empty() ? "PUB " : "HPUB ").append(subject) += ' ';
  if (!reply.empty()) out.append(reply) += ' ';
  if (!headers.empty()) {
    append_decimal(out, headers.size());
    out += ' ';
  }
  append_decimal(out, headers.size() + payload.size());
  out.append("\r\n").append(headers).append(payload).append("\r\n");
}

/// "$JS.ACK.[domain.account.]stream.consumer.deliveries.stream-sequence.consumer-sequence.time.remaining[.more]"
std::optional<DeliveryInfo> DeliveryInfo::parse(std::string_view reply) {
  std::array<std::string_view, 11> tokens;
  const auto count = split_tokens(reply, '.', tokens);
  if (!reply.starts_with("$JS.ACK.") || (count != 9 && count != 11)) return std::nullopt;
  const auto deliveries = parse_decimal(tokens[count - 5]), stream = parse_decimal(tokens[count - 4]),
             consumer = parse_decimal(tokens[count - 3]);
  if (!deliveries || !stream || !consumer) return std::nullopt;
  return DeliveryInfo{*deliveries, *stream, *consumer, parse_decimal(tokens[count - 1]).value_or(0)};
}

bool subject_covers(std::string_view filter, std::string_view subject) {
  while (!filter.empty() && !subject.empty()) {
    const auto wanted = take_token(filter, '.'), token = take_token(subject, '.');
    if (wanted == ">") return true;
    if (token == ">" || (wanted != "*" && wanted != token)) return false;
  }
  return filter.empty() && subject.empty();
}

}  // namespace flexi::connectors::nats
