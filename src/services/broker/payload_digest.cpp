// SPDX-License-Identifier: Apache-2.0
#include "services/broker/payload_digest.hpp"

#include <openssl/sha.h>

#include <algorithm>

#include "runtime/text/json.hpp"

namespace flexi::services::broker {

namespace {

void add(std::string& text, std::string_view field) {
  const std::uint64_t size = field.size();
  for (int shift = 0; shift < 64; shift += 8) text += static_cast<char>(size >> shift);
  text += field;
}

struct AddFields {
  std::string& text;
  void operator()(const core::Json& json) const { add(text, runtime::text_to_compare(json)); }
  void operator()(const auto& payload) const {
    for (auto& [name, field, extra] : core::texts_of(payload)) {
      if (extra && (payload.*field).empty()) continue;
      if (extra) add(text, name);
      add(text, extra && name == "data" ? runtime::text_to_compare({.text = payload.*field, .compared_by_value = true}) : payload.*field);
    }
  }
  void operator()(const core::Mail& mail) const {
    operator()<core::Mail>(mail);
    for (auto& attachment : mail.attachments) {
      add(text, "attachment");
      add(text, attachment.name);
      add(text, attachment.content_type);
      add(text, attachment.content);
      if (!attachment.content_id.empty()) add(text, "content_id"), add(text, attachment.content_id);
    }
  }
  // Credentials never get a digest: it would be a fast hash of a password, kept for a day.
  void operator()(const core::Credentials&) const {}
};

}  // namespace

core::PayloadDigest digest_of(const core::Request& request) {
  std::string text;
  add(text, request.action);
  text += static_cast<char>(request.payload.index());
  request.payload.visit(AddFields{text});
  unsigned char hash[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), hash);
  core::PayloadDigest digest;
  std::copy_n(hash, digest.bytes.size(), digest.bytes.begin());
  return digest;
}

}  // namespace flexi::services::broker
