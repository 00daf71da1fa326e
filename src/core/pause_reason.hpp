// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace flexi::core {

/// The reason of a pause that the receiver has caused. Journals store it and nothing else, so it also serves as the
/// pause's code, and must not be reworded.
inline constexpr const char* kPausedAsGone =
    "it answered 410 Gone; correct its address, and run `flexiconnect flows resume` with its label";

}  // namespace flexi::core
