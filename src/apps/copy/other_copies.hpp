// SPDX-License-Identifier: Apache-2.0
#pragma once

// Messages that a copy has read wait in its folder, even if its destination was mistyped. Another copy of that source
// takes them over by becoming the folder's owner, so it also gets the position, the consumer group and the failed
// messages. That is one rename, after its own folder has been removed; after a crash, the same command completes it.

#include <cstdint>
#include <string>

#include "apps/copy/copy_state.hpp"

namespace flexi::apps {

/// Warns of each other copy that holds messages of this source.
/// @return how many are waiting
std::int64_t announce_other_copies(const std::string& data_dir, const CopyState& state, const CopyAddresses& addresses,
                                   const CopyObserver& observer);

/// Call it before CopyState::open().
/// @return conflict if either copy is running, or messages would be lost, doubled or misdirected
core::Result<void> take_over_copy(const std::string& data_dir, const std::string& id, const CopyAddresses& addresses,
                                  const CopyObserver& observer);

}  // namespace flexi::apps
