// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/credentials.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <memory>
#include <sstream>
#include <vector>

#include "runtime/text/base64.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::nats {

namespace {

constexpr std::size_t kMaxFileBytes = std::size_t{1} << 20;
/// A seed is the base32 of a type prefix, an Ed25519 private key and a checksum.
constexpr std::size_t kSeedPrefixBytes = 2, kKeyBytes = 32, kSeedBytes = 36, kSignatureBytes = 64;

/// The word after each "-----BEGIN …" line.
std::vector<std::string> sections_of(const std::string& text) {
  std::vector<std::string> sections;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);)
    if (line.contains("---") && line.contains("BEGIN")) lines >> sections.emplace_back();
  return sections;
}

/// Empty if the text is not base32. Source: RFC 4648, section 6
std::vector<unsigned char> decode_base32(std::string_view text) {
  std::vector<unsigned char> bytes;
  std::size_t bits = 0, bit_count = 0;
  for (const char c : text) {
    const auto digit = std::string_view("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567").find(c);
    if (digit == text.npos) return {};
    bits = (bits & 0xff) << 5 | digit;
    bit_count += 5;
    if (bit_count >= 8) bytes.push_back(static_cast<unsigned char>(bits >> (bit_count -= 8)));
  }
  return bytes;
}

std::string encode_base64url(std::string_view bytes) {
  auto text = runtime::base64_encode(bytes);
  std::replace(text.begin(), text.end(), '+', '-');
  std::replace(text.begin(), text.end(), '/', '_');
  std::erase(text, '=');
  return text;
}

}  // namespace

core::Result<SignedLogin> sign_login(const std::string& credentials_file, std::string_view nonce) {
  FLEXI_TRY(const auto text, runtime::read_text_file(credentials_file, kMaxFileBytes, runtime::OtherBytes::keep));
  const auto sections = sections_of(text);
  const auto seed = decode_base32(sections.size() < 2 ? "" : sections[1]);
  if (seed.size() != kSeedBytes)
    return core::invalid_argument(credentials_file +
                                  " must contain a user JWT and an NKey seed (see `nsc generate creds`)");

  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>
      key(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, &seed[kSeedPrefixBytes], kKeyBytes), EVP_PKEY_free);
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  unsigned char signature[kSignatureBytes];
  auto size = sizeof signature;
  if (!key || !context || EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.get()) != 1 ||
      EVP_DigestSign(context.get(), signature, &size, reinterpret_cast<const unsigned char*>(nonce.data()),
                     nonce.size()) != 1)
    return core::internal("internal error", "OpenSSL cannot sign with Ed25519");
  return SignedLogin{sections[0], encode_base64url({reinterpret_cast<const char*>(signature), size})};
}

}  // namespace flexi::connectors::nats
