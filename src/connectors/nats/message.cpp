// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/message.hpp"

#include <strings.h>

#include <algorithm>
#include <cstdlib>
#include <span>

namespace flexi::connectors::nats {

using core::Result;

namespace {

struct Free {
  void operator()(const char** texts) const { std::free(static_cast<void*>(texts)); }
};

/// What one of the library's functions lists: the names of headers, or the values of one.
template <class List>
std::vector<std::string> list(const List& function) {
  const char** texts = nullptr;
  int count = 0;
  if (function(&texts, &count) != NATS_OK) return {};
  const std::unique_ptr<const char*, Free> owner(texts);
  return {texts, texts + count};
}

bool is_servers(const std::string& name) { return ::strncasecmp(name.c_str(), "Nats-", 5) == 0; }

/// The library writes them as they are.
bool is_name(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](unsigned char c) { return c > ' ' && c < 0x7f && c != ':'; });
}

}  // namespace

Content content_of(natsMsg& message) {
  Content content{.bytes = std::string(natsMsg_GetData(&message), static_cast<std::size_t>(natsMsg_GetDataLength(&message)))};
  auto names = list([&](auto... out) { return natsMsgHeader_Keys(&message, out...); });
  std::sort(names.begin(), names.end());  // a message that comes again is the same
  for (auto& name : names) {
    for (auto& value : list([&](auto... out) { return natsMsgHeader_Values(&message, name.c_str(), out...); })) {
      if (name == kKeyHeader) content.key = std::move(value);
      else if (name == kTypeHeader) content.type = std::move(value);
      else content.headers.emplace_back(name, std::move(value));
    }
  }
  return content;
}

Result<Message> message_of(const Outgoing& outgoing, const std::string& subject, const std::string& reply, const std::string& stream) {
  const auto& content = outgoing.content;
  natsMsg* made = nullptr;
  if (natsMsg_Create(&made, subject.c_str(), reply.empty() ? nullptr : reply.c_str(), content.bytes.data(), static_cast<int>(content.bytes.size())) != NATS_OK)
    return core::internal("internal error", "natsMsg_Create failed");
  Message message(made);
  auto headers = content.headers;
  std::erase_if(headers, [](auto& header) { return is_servers(header.first); });
  headers.emplace_back("Nats-Msg-Id", outgoing.id.str());
  if (!stream.empty()) headers.emplace_back("Nats-Expected-Stream", stream);
  if (!content.key.empty()) headers.emplace_back(kKeyHeader, content.key);
  if (!content.type.empty()) headers.emplace_back(kTypeHeader, content.type);
  for (auto& [name, value] : headers) {
    if (!is_name(name) || value.find_first_of(std::string_view("\r\n\0", 3)) != value.npos)
      return core::invalid_argument("NATS can't carry the header \"" + name + "\": a name has no blank and no colon, a value no line break");
    if (natsMsgHeader_Add(made, name.c_str(), value.c_str()) != NATS_OK) return core::internal("internal error", "natsMsgHeader_Add failed");
  }
  return message;
}

}  // namespace flexi::connectors::nats
