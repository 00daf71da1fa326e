// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/foreign_hashes.hpp"

#include <algorithm>
#include <charconv>
#include <vector>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/lists.hpp"
#include "services/authentication/argon2id.hpp"
#include "services/authentication/bcrypt.hpp"
#include "services/authentication/derived_hash.hpp"

namespace flexi::services::authentication {

namespace {

using Kind = DerivedHash::Kind;
using Spelling = std::optional<std::string>;

/// 0, which no cost is, where it is no number.
std::int64_t number(std::string_view text, int base = 10) {
  std::int64_t value = 0;
  const auto [end, ec] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  return ec == std::errc() && end == text.data() + text.size() ? value : 0;
}

std::string bytes_of_hex(std::string_view digits) {
  std::string bytes;
  for (std::size_t at = 0; at + 2 <= digits.size(); at += 2)
    bytes += static_cast<char>(number(digits.substr(at, 2), 16));
  return bytes;
}

Spelling spelled(const DerivedHash& hash) { return hash.is_bearable() ? Spelling(hash.to_string()) : std::nullopt; }

/// "pbkdf2_sha256$600000$salt$digest", "scrypt$16384$salt$8$5$digest": the salt is text.
Spelling from_django(std::string_view text) {
  const auto parts = runtime::split(text, "$");
  const auto digest = runtime::base64_decode(parts.back());
  if (!digest) return std::nullopt;
  if (parts.front() == "scrypt" && parts.size() == 6)
    return spelled({.kind = Kind::scrypt,
                    .rounds = number(parts[1]),
                    .block = number(parts[3]),
                    .lanes = number(parts[4]),
                    .salt = std::string(parts[2]),
                    .digest = *digest});
  const bool is_sha1 = parts.front() == "pbkdf2_sha1";
  if (parts.size() != 4 || (!is_sha1 && parts.front() != "pbkdf2_sha256")) return std::nullopt;
  return spelled({.kind = is_sha1 ? Kind::pbkdf2_sha1 : Kind::pbkdf2_sha256,
                  .rounds = number(parts[1]),
                  .salt = std::string(parts[2]),
                  .digest = *digest});
}

/// "400$8$1$salt$digest", all in hexadecimal digits, of Ruby's scrypt, which leaves out zero bytes at the salt's
/// beginning.
Spelling from_ruby(std::string_view text) {
  const auto parts = runtime::split(text, "$");
  constexpr std::size_t kOldSaltDigits = 40;  // then the digest is hashed once more, by SHA-1
  if (parts.size() != 5 || text.find_first_not_of("0123456789abcdef$") != text.npos ||
      parts[3].size() == kOldSaltDigits)
    return std::nullopt;
  auto salt = parts[3];
  while (salt.starts_with("00")) salt.remove_prefix(2);
  return spelled({.kind = Kind::scrypt,
                  .rounds = number(parts[0], 16),
                  .block = number(parts[1], 16),
                  .lanes = number(parts[2], 16),
                  .salt = bytes_of_hex(salt),
                  .digest = bytes_of_hex(parts[4])});
}

/// An object, or the text of one, as Keycloak has both.
std::optional<runtime::JsonObject> object_in(const runtime::JsonObject& outer, std::string_view name) {
  auto text = outer.string(name);
  if (!text) text = outer.json(name);
  if (!text || !text.value()) return std::nullopt;
  auto object = runtime::JsonObject::parse(*text.value());
  return object ? std::optional(std::move(object.value())) : std::nullopt;
}

/// A parameter of Keycloak's is a list of one text.
std::string parameter(const runtime::JsonObject& parameters, std::string_view name) {
  const auto values = parameters.strings(name);
  return values && values.value() && values.value()->size() == 1 ? values.value()->front() : "";
}

Spelling from_keycloak(std::string_view text) {
  const auto credential = runtime::JsonObject::parse(text);
  if (!credential) return std::nullopt;
  const auto secret = object_in(credential.value(), "secretData"),
             data = object_in(credential.value(), "credentialData");
  if (!secret || !data) return std::nullopt;
  const auto value = secret->required_string("value"), salt = secret->required_string("salt"),
             algorithm = data->required_string("algorithm");
  const auto iterations = data->integer("hashIterations");
  if (!value || !salt || !algorithm || !iterations || !iterations.value()) return std::nullopt;
  const auto digest = runtime::base64_decode(value.value()), salt_bytes = runtime::base64_decode(salt.value());
  if (!digest || !salt_bytes) return std::nullopt;
  if (algorithm.value() == "argon2") {
    const auto more = object_in(*data, "additionalParameters");
    const auto type = more ? parameter(*more, "type") : "";
    if (!more || (type != "id" && type != "i" && type != "d") || parameter(*more, "version") != "1.3")
      return std::nullopt;
    const Argon2Hash hash{
        {number(parameter(*more, "memory")), *iterations.value(), number(parameter(*more, "parallelism"))},
        *salt_bytes,
        *digest,
        type == "id"  ? Argon2Kind::id
        : type == "i" ? Argon2Kind::i
                      : Argon2Kind::d};
    return Argon2Hash::parse(hash.to_string()) ? Spelling(hash.to_string()) : std::nullopt;
  }
  for (auto& [name, kind] : {std::pair{"pbkdf2", Kind::pbkdf2_sha1},
                             {"pbkdf2-sha256", Kind::pbkdf2_sha256},
                             {"pbkdf2-sha512", Kind::pbkdf2_sha512}})
    if (algorithm.value() == name)
      return spelled({.kind = kind, .rounds = *iterations.value(), .salt = *salt_bytes, .digest = *digest});
  return std::nullopt;
}

}  // namespace

Spelling known_hash(std::string_view given) {
  auto hash = runtime::trimmed(given);
  // "{bcrypt}$2a$…" of Spring, Dovecot and LDAP.
  if (hash.starts_with("{") && hash.contains("}$")) hash.remove_prefix(hash.find("}$") + 1);
  // Django's name of the kind stands before the usual text, which begins with a "$"
  if (hash.starts_with("bcrypt$$")) hash.remove_prefix(7);
  if (hash.starts_with("argon2$argon2")) hash.remove_prefix(6);
  const auto inner = hash.starts_with(kBcryptOfSha256) ? hash.substr(kBcryptOfSha256.size()) : hash;
  if (is_bcrypt(inner) || Argon2Hash::parse(hash) || DerivedHash::parse(hash)) return std::string(hash);
  if (hash.starts_with("{")) return from_keycloak(hash);
  if (auto ruby = from_ruby(hash)) return ruby;
  return from_django(hash);
}

}  // namespace flexi::services::authentication
