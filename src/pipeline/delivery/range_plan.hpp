// SPDX-License-Identifier: Apache-2.0
#pragma once

// The checkpoint of a core::ObjectDestination, in the primitives of core/bytes.hpp: the manifest, then for each run of
// offsets from 0 its length, and its object's index plus one, or 0. An empty first run stands for
// `omits_partition_fields`. Between ranges, the plan has nothing else.

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/journal.hpp"
#include "core/object_destination.hpp"

namespace flexi::pipeline {

/// Which object holds each record of a range. Offsets that are not pending for the cursor may map to anything.
class RangePlan {
 public:
  /// None: the record is filtered or rejected.
  using Object = std::optional<core::ObjectDestination::Index>;

  std::string manifest{};
  bool omits_partition_fields = false;  ///< see ObjectDestination::begin()

  /// @param offset at least end()
  void add(core::Offset offset, Object object);
  /// Takes records out of their objects.
  /// @param offsets in ascending order
  void remove(std::span<const core::Offset> offsets);
  Object object_of(core::Offset offset) const;
  core::Offset end() const { return runs_.empty() ? 0 : runs_.back().end; }
  std::size_t runs() const { return runs_.size(); }

  std::string encode() const;
  static RangePlan decode(std::string_view bytes);

 private:
  struct Run {
    core::Offset end = 0;
    Object object{};
  };
  std::vector<Run> runs_;
};

}  // namespace flexi::pipeline
