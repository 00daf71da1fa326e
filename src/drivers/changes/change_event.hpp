// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads change events for `apply=changes`. Their format is in docs/guides/changes.md.

#include <string>
#include <vector>

#include "core/record.hpp"
#include "core/result.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::drivers::changes {

struct ChangeEvent {
  enum class Kind { none, upsert, remove, truncate };

  Kind kind = Kind::none;  ///< none: there is nothing to apply, as for a tombstone
  bool is_insert = false;
  bool is_document = false;  ///< `after` is a whole MongoDB document, so a field that it lacks has been removed
  std::string schema{}, table{};
  std::vector<runtime::JsonMember> key{}, after{};
  std::vector<std::string> unchanged{};   ///< columns that keep their values, and are not in `after`
  std::vector<std::string> json_nulls{};  ///< columns whose null is JSON's, not SQL's
};

/// Lifetime/threads: one thread
class ChangeParser {
 public:
  /// @return valid until the next call; invalid_argument if the record is no change event
  core::Result<const ChangeEvent*> parse(const core::Record& record);

 private:
  std::string_view member(std::string_view name) const;
  void read_source();
  core::Result<void> read_key(const core::Record& record);
  core::Result<void> read_after();

  runtime::JsonMembers event_parser_, source_parser_, key_parser_, after_parser_;
  ChangeEvent event_;
};

}  // namespace flexi::drivers::changes
