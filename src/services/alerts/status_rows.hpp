// SPDX-License-Identifier: Apache-2.0
#pragma once

// Private to this folder's sources: reads the answer of system.get. A missing field is empty or zero.

#include <simdjson.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace flexi::services::alerts {

namespace dom = simdjson::dom;

/// A label follows these in the causes of a backlog.
inline constexpr const char *kWaitingCause = "waiting: ", *kLaggingCause = "lagging: ", *kRetainedCause = "retained: ";

inline std::string text_of(const dom::object& object, const char* name) {
  std::string_view text;
  return object[name].get(text) ? std::string() : std::string(text);
}

inline std::int64_t number_of(const dom::object& object, const char* name) {
  std::int64_t number = 0;
  return object[name].get(number) ? 0 : number;
}

inline std::vector<dom::object> rows_of(const dom::object& system, const char* name) {
  std::vector<dom::object> rows;
  if (dom::array array; !system[name].get(array))
    for (dom::element element : array)
      if (dom::object row; !element.get(row)) rows.push_back(row);
  return rows;
}

inline std::string failure_cause(const dom::object& end, const std::string& kind) {
  const auto name = text_of(end, kind.c_str()), label = text_of(end, "label");
  // Unlike an address, a name is unique only within its action.
  return !name.contains(':') && !label.empty() ? label : name;
}

}  // namespace flexi::services::alerts
