// SPDX-License-Identifier: Apache-2.0
#include "formats/objects/type_drift.hpp"

#include <cstddef>
#include <utility>

namespace flexi::formats {

void TypeDrift::check(std::string_view target, bool is_folder, std::span<const FileColumn> columns,
                      const core::Diagnostics& diagnostics) {
  constexpr std::size_t kMaxTrackedColumns = 4096;
  const auto dataset = target.substr(0, target.find('='));  // partitions such as day=1/ are read together
  std::string changed, inferred;
  for (const auto& [name, type, is_inferred] : columns) {
    if (by_name_.size() == kMaxTrackedColumns && !by_name_.contains(name)) continue;
    auto& seen = by_name_[name];
    if (!seen.type.empty() && seen.dataset == dataset && seen.type != type && !std::exchange(seen.has_changed, true))
      changed.append("the column \"")
          .append(name)
          .append("\" changes from ")
          .append(seen.type)
          .append(" to ")
          .append(type)
          .append("; ");
    // Of two types that differ, one is not text.
    if (is_folder && is_inferred && type != "text" && !std::exchange(seen.was_inferred, true))
      inferred.append(inferred.empty() ? "" : ",").append(name).append(":").append(type);
    seen.dataset = dataset;
    seen.type = type;
  }
  if (changed.empty() && inferred.empty()) return;
  diagnostics.about(std::string(target))
      .report("column-types-vary"_code,
              (changed.empty() ? "column types follow each file's values, and can differ between files; " : changed) +
                  "some readers cast all files to the types of the first",
              "Set the option types" + (inferred.empty() ? "" : ", as in types=" + inferred));
}

}  // namespace flexi::formats
