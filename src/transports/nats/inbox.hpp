// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <charconv>
#include <string>
#include <string_view>

#include "drivers/nats/connection.hpp"
#include "transports/driver_names.hpp"

namespace flexi::transports::nats {

// A process's own subjects: "_INBOX.flexiconnect-…". Those below it are numbered: one for each call that it waits for,
// or that somebody follows.

std::string new_inbox();
/// Where a process calls itself. Who does not know the key can't tell it from others.
std::string inbox_of_process(std::string_view process_key);

inline std::string numbered(std::string_view inbox, std::uint64_t number) {
  return std::string(inbox) + "." + std::to_string(number);
}
/// 0: it has none.
inline std::uint64_t number_of(std::string_view subject) {
  std::uint64_t number = 0;
  subject.remove_prefix(subject.rfind('.') + 1);
  std::from_chars(subject.data(), subject.data() + subject.size(), number);
  return number;
}

/// Where calls go, or come from.
core::Result<Server> server_of(std::string_view url);

}  // namespace flexi::transports::nats
