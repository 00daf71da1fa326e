// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "core/source.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps {

inline const char* table_state_name(core::TableProgress::State state) {
  using State = core::TableProgress::State;
  return state == State::waiting     ? "waiting"
         : state == State::copying   ? "copying"
         : state == State::following ? "following"
                                     : "failing";
}

/// The member `tables`, if there are any.
inline void write_table_progress(runtime::JsonWriter& json, std::span<const core::TableProgress> tables) {
  if (tables.empty()) return;
  json.key("tables").begin_array();
  for (const auto& table : tables) {
    json.begin_object()
        .field("name", table.name)
        .field("state", table_state_name(table.state))
        .field("copied_rows", table.copied_rows);
    json.field("estimated_rows", table.estimated_rows).field("changes", table.changes).end_object();
  }
  json.end_array();
}

}  // namespace flexi::apps
