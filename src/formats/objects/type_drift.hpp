// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "core/diagnostics.hpp"
#include "formats/file_writer.hpp"

namespace flexi::formats {

/// Finds files whose columns differ in type, because some readers of a folder cast them all to the types of the
/// first. It does not know the files of other runs, so it also names the types that depend on a file's values. Each
/// column is named once for each of the two.
class TypeDrift {
 public:
  /// @param target the folder, or the object that the address names
  void check(std::string_view target, bool is_folder, std::span<const FileColumn> columns,
             const core::Diagnostics& diagnostics);

 private:
  struct Seen {
    std::string dataset{}, type{};
    bool has_changed = false, was_inferred = false;
  };
  std::map<std::string, Seen> by_name_;
};

}  // namespace flexi::formats
