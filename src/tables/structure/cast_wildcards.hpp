// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/diagnostics.hpp"

namespace flexi::tables {

/// Whether the subject of a cast has a * but no table. It then matches only that very name, such as count(*).
inline bool has_misplaced_wildcard(std::string_view subject) { return subject.contains('*') && !subject.contains('.'); }

/// For such a cast that has matched nothing.
inline core::Diagnostic misplaced_wildcard(const std::string& subject, const std::string& type) {
  return {"cast-not-applied"_code,
          "the cast of " + subject + " matches no column, because a pattern needs the form TABLE.COLUMN",
          "write '*." + subject + "=" + type + "'"};
}

}  // namespace flexi::tables
