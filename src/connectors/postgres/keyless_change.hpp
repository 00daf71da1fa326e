// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "drivers/changes/change_event.hpp"

namespace flexi::connectors::postgres {

/// A change of a table without a key. It is not idempotent, so only a destination with a cursor row can apply it.
struct KeylessChange {
  /// Each is described like an insert of that row. Kind::none: there is no such row.
  drivers::changes::ChangeEvent before{}, after{};
  std::string_view snapshot_lsn{};  ///< empty unless the row is part of a snapshot
};

/// Lifetime/threads: one thread
class KeylessParser {
 public:
  /// @return valid until the next call; null if the record is not such a change from a PostgreSQL source
  const KeylessChange* parse(const core::Record& record);

 private:
  bool read_row(std::string_view name, std::string_view json_nulls, runtime::JsonMembers& parser, drivers::changes::ChangeEvent& row) const;

  runtime::JsonMembers event_parser_, source_parser_, before_parser_, after_parser_;
  KeylessChange change_;
};

}  // namespace flexi::connectors::postgres
