// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/derived_hash.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <iterator>

#include "runtime/text/base64.hpp"

namespace flexi::services::authentication {

namespace {

using Kind = DerivedHash::Kind;

constexpr std::int64_t kMaxIterations = 5'000'000, kMaxScryptWork = std::int64_t{1} << 24;  // some seconds
constexpr std::int64_t kMaxScryptBlock = 64, kMaxScryptLanes = 64, kMaxScryptKib = 1024 * 1024;
constexpr std::size_t kMaxSaltBytes = 128, kMinDigestBytes = 16, kMaxDigestBytes = 128, kMaxHashText = 512;

constexpr std::pair<std::string_view, Kind> kDerivations[] = {
    {"pbkdf2-sha1", Kind::pbkdf2_sha1},
    {"pbkdf2-sha256", Kind::pbkdf2_sha256},
    {"pbkdf2-sha512", Kind::pbkdf2_sha512},
    {"scrypt", Kind::scrypt}};

std::string without_padding(std::string text) {
  text.resize(text.find_last_not_of('=') + 1);
  return text;
}
std::optional<std::string> with_padding(std::string_view digits) {
  return runtime::base64_decode(std::string(digits) + std::string((4 - digits.size() % 4) % 4, '='));
}

/// Takes what stands before the next `end` off the front; all that is left where there is none.
std::string_view take_until(std::string_view& text, char end) {
  const auto size = std::min(text.find(end), text.size());
  const auto part = text.substr(0, size);
  text.remove_prefix(std::min(size + 1, text.size()));
  return part;
}

/// "r=8"; 0 where that is no such field.
std::int64_t field(std::string_view text, std::string_view name) {
  std::int64_t value = 0;
  if (!text.starts_with(name)) return 0;
  text.remove_prefix(name.size());
  const auto [end, ec] = std::from_chars(text.data(), text.data() + text.size(), value);
  return ec == std::errc() && end == text.data() + text.size() ? value : 0;
}

const EVP_MD* function_of(Kind kind) {
  return kind == Kind::pbkdf2_sha1 ? EVP_sha1() : kind == Kind::pbkdf2_sha256 ? EVP_sha256() : EVP_sha512();
}

}  // namespace

std::int64_t DerivedHash::memory_kib() const { return kind == Kind::scrypt ? rounds * block / 8 + 1 : 1; }

bool DerivedHash::is_bearable() const {
  if (salt.size() > kMaxSaltBytes || digest.size() < kMinDigestBytes || digest.size() > kMaxDigestBytes || rounds < 1)
    return false;
  if (kind != Kind::scrypt) return rounds <= kMaxIterations;
  const bool in_bounds = rounds > 1 && rounds <= kMaxScryptWork && block >= 1 && block <= kMaxScryptBlock &&
                         lanes >= 1 && lanes <= kMaxScryptLanes;
  return in_bounds && std::has_single_bit(static_cast<std::uint64_t>(rounds)) &&
         rounds * block * lanes <= kMaxScryptWork && memory_kib() <= kMaxScryptKib;
}

std::string DerivedHash::to_string() const {
  const auto name = std::find_if(std::begin(kDerivations), std::end(kDerivations), [this](auto& each) {
                      return each.second == kind;
                    })->first;
  const auto cost =
      kind != Kind::scrypt
          ? "i=" + std::to_string(rounds)
          : "ln=" + std::to_string(std::countr_zero(static_cast<std::uint64_t>(rounds))) +
                ",r=" + std::to_string(block) + ",p=" + std::to_string(lanes);
  return "$" + std::string(name) + "$" + cost + "$" + without_padding(runtime::base64_encode(salt)) + "$" +
         without_padding(runtime::base64_encode(digest));
}

std::optional<DerivedHash> DerivedHash::parse(std::string_view text) {
  if (text.size() > kMaxHashText || !text.starts_with('$')) return std::nullopt;
  text.remove_prefix(1);
  const auto name = take_until(text, '$');
  const auto known =
      std::find_if(std::begin(kDerivations), std::end(kDerivations), [&](auto& each) { return each.first == name; });
  if (known == std::end(kDerivations)) return std::nullopt;
  DerivedHash hash{.kind = known->second, .salt = {}, .digest = {}};
  auto cost = take_until(text, '$');
  if (hash.kind == Kind::scrypt) {
    const auto exponent = field(take_until(cost, ','), "ln=");
    hash.rounds = exponent > 0 && exponent < 32 ? std::int64_t{1} << exponent : 0;
    hash.block = field(take_until(cost, ','), "r=");
    hash.lanes = field(cost, "p=");
  } else {
    hash.rounds = field(cost, "i=");
  }
  const auto salt = with_padding(take_until(text, '$')), digest = with_padding(text);
  if (!salt || !digest) return std::nullopt;
  hash.salt = *salt;
  hash.digest = *digest;
  return hash.is_bearable() ? std::optional(hash) : std::nullopt;
}

core::Result<std::string> DerivedHash::digest_of(const std::string& password) const {
  std::string computed(digest.size(), '\0');
  auto* const out = reinterpret_cast<unsigned char*>(computed.data());
  const auto* const salt_bytes = reinterpret_cast<const unsigned char*>(salt.data());
  const bool done =
      kind == Kind::scrypt
          ? EVP_PBE_scrypt(password.data(), password.size(), salt_bytes, salt.size(),
                           static_cast<std::uint64_t>(rounds), static_cast<std::uint64_t>(block),
                           static_cast<std::uint64_t>(lanes), (static_cast<std::uint64_t>(memory_kib()) + 1024) * 1024,
                           out, computed.size()) == 1
          : PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), salt_bytes,
                              static_cast<int>(salt.size()), static_cast<int>(rounds), function_of(kind),
                              static_cast<int>(computed.size()), out) == 1;
  if (!done) return core::internal("internal error", "a password's hash can't be computed");
  return computed;
}

}  // namespace flexi::services::authentication
