// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/message.hpp"

#include <strings.h>

#include <algorithm>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::nats {

namespace {

constexpr std::string_view kIdHeader = "Nats-Msg-Id", kTypeHeader = "Content-Type", kKeyHeader = "X-Flexi-Key",
                           kBinaryKeyHeader = "X-Flexi-Key-Base64";

bool is_space(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

bool is_server_header(std::string_view name) { return name.size() >= 5 && ::strncasecmp(name.data(), "Nats-", 5) == 0; }

bool is_valid_name(std::string_view name) {
  return !name.empty() &&
         std::all_of(name.begin(), name.end(), [](unsigned char c) { return c > ' ' && c < 0x7f && c != ':'; });
}

bool is_valid_value(std::string_view value) {
  return std::none_of(value.begin(), value.end(), [](char c) { return c == '\r' || c == '\n' || c == '\0'; });
}

void append_line(std::string& block, std::string_view name, std::string_view value) {
  block.append(name).append(": ").append(value).append("\r\n");
}

core::Result<void> append_checked_line(std::string& block, std::string_view name, std::string_view value) {
  if (!is_valid_name(name) || !is_valid_value(value))
    return core::invalid_argument(
        "NATS cannot carry the header \"" + std::string(name) +
        "\": names must be ASCII without spaces or colons, and values must not contain line breaks or NUL");
  append_line(block, name, value);
  return core::ok();
}

/// Calls `visit(name, value)` for each line after the version line.
void for_each_header(std::string_view block, auto visit) {
  for (auto end = block.find("\r\n"); end != block.npos;) {
    block.remove_prefix(end + 2);
    end = block.find("\r\n");
    const auto line = block.substr(0, end);
    if (const auto colon = line.find(':'); colon != line.npos)
      visit(line.substr(0, colon), runtime::trimmed(line.substr(colon + 1)));
  }
}

/// Joins each line that begins with white space to the previous one. Source: RFC 5322, section 2.2.3
std::string_view unfold(std::string_view block, std::string& buffer) {
  if (!block.contains("\n ") && !block.contains("\n\t")) return block;
  buffer.clear();
  for (std::size_t end; (end = block.find("\r\n")) != block.npos; block.remove_prefix(end + 2)) {
    if (!buffer.empty()) buffer += end > 0 && is_space(block.front()) ? " " : "\r\n";
    buffer += runtime::trimmed(block.substr(0, end));
  }
  return buffer;
}

}  // namespace

core::Result<void> encode_headers(std::string& block, const core::Record& record, const ServerHeaders& server_headers) {
  // These come first, because nats-server 2.9 takes the first occurrence of a name anywhere in the block.
  block.assign("NATS/1.0\r\n")
      .append(kIdHeader)
      .append(": ")
      .append(server_headers.id)
      .append(server_headers.id_suffix)
      .append("\r\n");
  if (!server_headers.expected_stream.empty())
    append_line(block, "Nats-Expected-Stream", server_headers.expected_stream);
  for (const auto& header : record.headers) {
    if (is_server_header(header.name)) continue;
    FLEXI_TRY(append_checked_line(block, header.name, header.value.value_or("")));
  }
  if (const auto key = record.key_bytes(); !key.empty()) {
    if (is_valid_value(key) && runtime::trimmed(key).size() == key.size() && runtime::is_utf8(key))
      append_line(block, kKeyHeader, key);
    else append_line(block, kBinaryKeyHeader, runtime::base64_encode(key));
  }
  if (!record.content_type.empty()) {
    FLEXI_TRY(append_checked_line(block, kTypeHeader, record.content_type));
  }
  block += "\r\n";
  return core::ok();
}

std::string_view message_id_of(std::string_view block) {
  std::string_view id;
  for_each_header(block, [&id](std::string_view name, std::string_view value) {
    if (id.empty() && name == kIdHeader) id = value;
  });
  return id;
}

core::Record MessageDecoder::decode(const Frame& frame) {
  core::Record record{.value = frame.payload};
  parsed_.clear();
  for_each_header(unfold(frame.headers, unfolded_), [&](std::string_view name, std::string_view value) {
    if (name == kKeyHeader) record.key = value;
    else if (name == kTypeHeader) record.content_type = value;
    else if (auto key = name == kBinaryKeyHeader ? runtime::base64_decode(value) : std::nullopt)
      record.key = key_ = std::move(*key);
    else parsed_.push_back({name, value});
  });
  // The position breaks ties, because std::stable_sort allocates.
  std::sort(parsed_.begin(), parsed_.end(),
            [](auto& a, auto& b) { return std::pair(a.name, a.name.data()) < std::pair(b.name, b.name.data()); });
  headers_.clear();
  for (const auto& header : parsed_) core::append_header(headers_, header);
  record.headers = {headers_};
  if (record.key_bytes().empty()) record.key = subject_is_key_ ? std::optional(frame.subject) : std::nullopt;
  return record;
}

}  // namespace flexi::connectors::nats
