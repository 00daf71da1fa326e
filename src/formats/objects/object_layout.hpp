// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/object_destination.hpp"
#include "core/result.hpp"
#include "formats/encode_options.hpp"
#include "formats/objects/object_store.hpp"

namespace flexi::formats {

/// The names, format and size of a destination's objects, with all defaults applied.
struct ObjectLayout {
  std::string key{};
  std::string extension{};  ///< of the generated names in a folder; empty: the key names an object
  EncodeOptions encoding{};
  core::BatchPolicy policy{};
  bool has_columns = false;  ///< an object holds records of one schema

  /// @return invalid_argument
  static core::Result<ObjectLayout> of(std::string key, ObjectOptions options);
  bool names_object() const { return extension.empty(); }
  /// Sorts after the earlier keys of its target. Its random part keeps writers apart, even those that share a restored
  /// journal.
  std::string unique_key(std::string_view target, std::uint64_t first_offset) const;
};

/// Where ".csv.gz" begins.
/// @return the key's size if it has no extension
std::size_t extension_position(std::string_view key);
/// ObjectName::token
std::string random_token();

}  // namespace flexi::formats
