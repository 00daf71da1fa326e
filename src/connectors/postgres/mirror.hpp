// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/postgres/value_limits.hpp"

namespace flexi::connectors::postgres {

/// A table that changes are applied to. Its definition has no connection.
struct Mirror {
  TableAddress address;
  std::string scope{};  ///< for UPDATE, DELETE and TRUNCATE: its name, after ONLY if its children have events of their own
  Table definition{};
  std::vector<std::string> primary_key{};
  std::string primary_key_name{};
  ValueLimits limits{};
  bool has_update_rules = false;  ///< they rule out ON CONFLICT, even if they do not fire
  bool is_referenced = false;  ///< by a foreign key, which rules out TRUNCATE even if it is not enforced

  /// @return not_found if there is no such table
  static core::Result<Mirror> describe(TableAddress address, pg::BlockingConnection& connection);
};

}  // namespace flexi::connectors::postgres
