// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace flexi::runtime {

/// The address with *** in place of its login. In HTTP and WebSocket addresses, also in place of query values whose names suggest a credential,
/// and of path segments and query values that look like random tokens.
std::string mask_secrets(std::string_view address);

}  // namespace flexi::runtime
