// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "core/source.hpp"

namespace flexi::formats {

/// Spark, Hive and Arrow leave a partition's column out of the files in a folder such as day=2026-01-01. This warns of
/// the first such file.
class PartitionFolders {
 public:
  /// @param schema ContainerRecord::schema
  void check(std::string_view path, std::string_view schema, core::Intake& intake);

 private:
  bool has_found_ = false;
};

}  // namespace flexi::formats
