// SPDX-License-Identifier: Apache-2.0
#pragma once

// The checkpoint of a MongoDB source. Format: a JSON object with the members below; BSON is written in base64.

#include <cstdint>
#include <string>
#include <string_view>

namespace flexi::connectors::mongodb {

struct Position {
  std::string run{};        ///< the collection's UUID at the start, which is part of its records' ids; empty: it has not begun
  std::uint64_t count = 0;  ///< records so far
  bool in_snapshot = false;
  std::uint64_t snapshot_time = 0;  ///< the cluster time after which the stream begins; 0: the server has none
  std::string last_id{};            ///< {"_id": …} of the snapshot's last document
  std::string resume_token{};       ///< empty: the stream has not begun

  /// Anything but a checkpoint is the beginning.
  static Position parse(std::string_view checkpoint);
  std::string str() const;
};

}  // namespace flexi::connectors::mongodb
