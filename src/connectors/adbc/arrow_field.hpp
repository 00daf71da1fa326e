// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "connectors/adbc/api.hpp"
#include "connectors/adbc/arrow_formats.hpp"

namespace flexi::connectors::adbc {

/// What an ArrowSchema says. That of a result has the columns as its children.
struct ArrowField {
  rows::DataType type{};  ///< with the name
  ArrowFormat format{};
  std::string label{};                 ///< "name":
  std::string native_type{};           ///< "opaque": the driver passes on bytes that it does not understand
  std::vector<int> parameters{};       ///< the numbers in the format
  std::vector<ArrowField> children{};  ///< of a dictionary, its values
  /// Each text is a JSON number, `null`, or a double quote followed by a string without escapes.
  bool is_tagged = false;

  static ArrowField of(const ArrowSchema& schema);
  bool is_readable() const;
};

}  // namespace flexi::connectors::adbc
