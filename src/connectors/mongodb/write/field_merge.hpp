// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "connectors/mongodb/document.hpp"
#include "core/result.hpp"

namespace flexi::connectors::mongodb {

/// The option `upsert`.
struct UpsertMode {
  bool replaces = false;                    ///< by _id
  std::vector<std::string> merge_fields{};  ///< a dot leads into a nested document

  /// @return invalid_argument
  static core::Result<UpsertMode> parse(const std::string& option);
  bool merges() const { return !merge_fields.empty(); }
  bool overwrites() const { return replaces || merges(); }

  /// The entry of an update command. An existing document keeps its _id and its other fields.
  /// @return invalid_argument if the document lacks a value to match by
  core::Result<Document> merge_entry(const Document& document) const;
};

}  // namespace flexi::connectors::mongodb
