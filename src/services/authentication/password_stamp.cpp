// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/password_stamp.hpp"

#include "runtime/text/hex.hpp"
#include "services/authentication/argon2id.hpp"
#include "services/authentication/bcrypt.hpp"
#include "services/authentication/sha256.hpp"

namespace flexi::services::authentication {

std::string renewal_salt(std::string_view hash) {
  constexpr std::size_t kBytes = 16;
  if (is_bcrypt(hash)) return bcrypt_salt(hash);
  if (const auto argon2 = Argon2Hash::parse(hash); argon2 && argon2->salt.size() == kBytes) return argon2->salt;
  return sha256(hash).substr(0, kBytes);
}

std::string password_stamp(std::string_view hash) { return runtime::to_hex(sha256(renewal_salt(hash)).substr(0, 8)); }

}  // namespace flexi::services::authentication
