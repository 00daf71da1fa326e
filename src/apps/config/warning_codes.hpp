// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <utility>

#include "core/diagnostics.hpp"
#include "drivers/endpoint/suggestion.hpp"

namespace flexi::apps {

/// The error message for a name that core::Code::find() does not know.
inline std::string unknown_warning_code(const std::string& name) {
  std::set<std::string> known;
  for (const auto& condition : core::all_conditions()) known.emplace(condition.name);
  return "no warning has the code " + name + drivers::suggestion(name, std::move(known)) +
         ": `flexiconnect warnings` lists the codes; if an upgrade has removed this one, delete it";
}

}  // namespace flexi::apps
