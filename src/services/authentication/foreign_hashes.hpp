// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace flexi::services::authentication {

/// Django's bcrypt of a password's SHA-256 in hexadecimal digits; bcrypt stands behind it.
inline constexpr std::string_view kBcryptOfSha256 = "bcrypt_sha256$";

/// The hash of a password that another program made, as it is kept and verified here: bcrypt, Argon2, PBKDF2 and scrypt
/// as Django, Rails and PHP write them, and a credential of Keycloak's as it exports it, one JSON object. A hash in our
/// own spelling stays as it is.
/// @return none where its kind is not known, or where it would take more of a login than is borne
std::optional<std::string> known_hash(std::string_view hash);

}  // namespace flexi::services::authentication
