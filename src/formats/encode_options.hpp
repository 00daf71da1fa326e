// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "formats/line_format.hpp"
#include "runtime/config/options.hpp"

namespace flexi::formats {

struct ContainerFormat;

inline constexpr const char* kTypesNotTaken = "option types applies only to Parquet destinations and CSV sources";

/// The options of a destination that decide the content of its files.
struct EncodeOptions {
  std::string format{}, delimiter{}, columns{}, codec{}, types{}, cast{}, sheet{};
  bool header = true, escape_formulas = true, bom = false;
  // These three are no options, but for a caller that has all rows.
  std::vector<std::string> known_columns{};  ///< of CSV, unless `columns` names them
  bool quotes_empty_text = false;
  std::string scratch_folder{};  ///< FileSet::scratch_folder()

  void describe(runtime::OptionVisitor& v);
  /// The encoder for a new file in a text format.
  /// @return invalid_argument
  core::Result<LineEncoder> make_encoder(std::string_view path) const;
  /// @return invalid_argument if the options or the path do not suit the format
  core::Result<std::string> codec_for(const ContainerFormat& container, std::string_view path) const;
};

}  // namespace flexi::formats
