// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

// A token is bound to the password that it was issued for, without any stored state. Setting a password draws a new
// salt, whichever program does it. Renewing a hash with another cost or algorithm keeps the salt. A token therefore
// carries a digest of the salt.

namespace flexi::services::authentication {

/// The 16 bytes of salt for a renewal of this hash: its own, or else bytes derived from it.
std::string renewal_salt(std::string_view hash);

/// Equal for a hash and its renewals. It reveals neither the salt nor the hash.
std::string password_stamp(std::string_view hash);

}  // namespace flexi::services::authentication
