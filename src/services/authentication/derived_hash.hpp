// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::services::authentication {

/// A hash by PBKDF2 or scrypt, which only other programs make: it is verified, and renewed at the next login.
/// Source: RFC 8018 section 5.2, RFC 7914
struct DerivedHash {
  enum class Kind { pbkdf2_sha1, pbkdf2_sha256, pbkdf2_sha512, scrypt };

  Kind kind = Kind::pbkdf2_sha256;
  std::int64_t rounds = 0;            ///< PBKDF2's iterations, scrypt's N
  std::int64_t block = 0, lanes = 0;  ///< scrypt's r and p
  std::string salt, digest;           ///< bytes

  /// Well formed, and no more work or memory than a login may take.
  bool is_bearable() const;
  std::int64_t memory_kib() const;

  /// "$pbkdf2-sha256$i=600000$salt$digest", "$scrypt$ln=14,r=8,p=5$salt$digest".
  /// Source: https://github.com/P-H-C/phc-string-format/blob/master/phc-sf-spec.md
  std::string to_string() const;
  /// @return none unless it is_bearable()
  static std::optional<DerivedHash> parse(std::string_view text);

  /// Computes it in the calling thread.
  /// @return as many bytes as `digest` has
  core::Result<std::string> digest_of(const std::string& password) const;
};

}  // namespace flexi::services::authentication
