// SPDX-License-Identifier: Apache-2.0
#include "drivers/wire/digest_id.hpp"

#include <openssl/evp.h>

#include <array>
#include <stdexcept>

#include "runtime/text/hex.hpp"

namespace flexi::drivers::wire {

std::string digest_id(std::initializer_list<std::string_view> parts) {
  // Looking it up costs more than a short digest.
  static EVP_MD* const sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  std::string input;
  for (auto part : parts) input.append(std::to_string(part.size())).append(":").append(part);
  std::array<std::uint8_t, EVP_MAX_MD_SIZE> digest{};
  if (!EVP_Digest(input.data(), input.size(), digest.data(), nullptr, sha256, nullptr))
    throw std::runtime_error("OpenSSL cannot compute SHA-256");
  return runtime::to_hex(std::span(digest).first(16));
}

}  // namespace flexi::drivers::wire
