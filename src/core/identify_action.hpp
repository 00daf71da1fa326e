// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace flexi::core::actions {

/// Between our own processes: takes {"user":17} or {"key":"shop"}, and answers as `me.get` would for that caller now.
/// It fails with not_found for a deleted or disabled user, and for a revoked key.
inline constexpr std::string_view kUsersIdentify = "users.identify";

}  // namespace flexi::core::actions
