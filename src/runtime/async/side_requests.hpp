// SPDX-License-Identifier: Apache-2.0
#pragma once

// A side request concerns a statement that runs on another connection to a database. It has a thread of its own,
// because the server may be frozen. The process waits at its exit until the last cancel is two seconds old.

#include <functional>

namespace flexi::runtime {

enum class SideRequest { cancel, lock_check };

/// Any thread.
/// @param request owns all that it uses
/// @return false: too many of its kind are running, or the system allows no more threads
bool start_side_request(SideRequest kind, std::function<void()> request);

/// Waits for the running cancels as the exit does.
void await_cancels();

}  // namespace flexi::runtime
