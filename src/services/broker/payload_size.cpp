// SPDX-License-Identifier: Apache-2.0
#include "services/broker/payload_size.hpp"

#include "runtime/text/json.hpp"

namespace flexi::services::broker {

namespace {

constexpr std::size_t kLongestEscape = 6;   // \u001f
constexpr std::size_t kNamesBytes = 64;     // braces, names and commas around a payload's texts

std::size_t json_bytes(std::string_view text) {
  std::string json;
  runtime::append_json_string(json, text);
  return json.size();
}

/// Bytes as they are, or as JSON.
struct Bytes {
  bool as_json;

  std::size_t operator()(const core::Json& json) const { return json.text.size(); }
  std::size_t operator()(const auto& payload) const {
    std::size_t size = 1;  // braces, and no comma at the end
    for (auto& [name, text, extra] : core::texts_of(payload))
      if (!extra || !(payload.*text).empty()) size += of(name, payload.*text);
    return size;
  }
  std::size_t operator()(const core::Mail& mail) const {
    auto size = operator()<core::Mail>(mail) + (mail.attachments.empty() ? 0 : std::string_view(R"("attachments":[])").size());
    if (as_json && !mail.data.empty()) size -= json_bytes(mail.data) - mail.data.size();  // it is JSON already
    for (auto& attachment : mail.attachments) {
      size += of("name", attachment.name) + std::string_view(R"({"content":""},)").size() + (as_json ? (attachment.content.size() + 2) / 3 * 4 : attachment.content.size());
      if (!attachment.content_type.empty()) size += of("content_type", attachment.content_type);
      if (!attachment.content_id.empty()) size += of("content_id", attachment.content_id);
    }
    return size;
  }
  /// "name":"text",
  std::size_t of(std::string_view name, const std::string& text) const { return name.size() + 4 + (as_json ? json_bytes(text) : text.size()); }
};

}  // namespace

core::Result<void> check_size(const core::Payload& payload, std::size_t limit) {
  const auto raw = payload.visit(Bytes{false});
  // Nearly every payload: small enough whatever it holds.
  if (raw * kLongestEscape + kNamesBytes <= limit) return core::ok();
  if (payload.visit(Bytes{true}) <= limit) return core::ok();
  return core::invalid_argument("the payload must be at most " + std::to_string(limit) + " bytes as JSON");
}

}  // namespace flexi::services::broker
