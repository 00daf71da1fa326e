// SPDX-License-Identifier: Apache-2.0
#pragma once

// What sources on disk and in object stores leave out of a folder, or warn of.

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "core/diagnostics.hpp"

namespace flexi::formats {

/// Whether a path leads through a marker, a log or an unfinished file of Spark, Hadoop or Delta Lake, or to a
/// file that Windows or Office keeps beside the user's.
/// @param path below the source's folder
/// @param pattern likewise; one that asks for names with a leading underscore gets them
bool is_artifact(std::string_view path, std::string_view pattern = {});

/// @param subfolder the first one that a plain folder leaves out
core::Diagnostic skipped_subfolder(const std::string& subfolder);

/// Warns of Delta and Iceberg tables, whose folders still hold the files of removed rows.
class TableFormatCheck {
 public:
  /// Whether a folder has a file whose name ends so.
  using Contains = std::function<bool(const std::string& folder, std::string_view ending)>;

  /// @param path of a listed file, or of a skipped folder
  void observe(std::string_view path);
  /// Examines each table's folder once.
  void report(const Contains& contains, const core::Diagnostics& diagnostics);

 private:
  std::set<std::string> unchecked_, checked_;
};

}  // namespace flexi::formats
