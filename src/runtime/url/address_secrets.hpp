// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace flexi::runtime {

/// The address with *** in place of its login. In HTTP and WebSocket addresses, also in place of query values whose
/// names suggest a credential, and of path segments and query values that look like random tokens.
/// @param secrets if set, receives those values
std::string mask_secrets(std::string_view address, std::vector<std::string>* secrets = nullptr);

/// A database's address with references such as ${PREFIX_PASSWORD} in place of its passwords, for a command that is
/// shown.
std::string with_password_references(std::string address, const std::string& prefix);

}  // namespace flexi::runtime
