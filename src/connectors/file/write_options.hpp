// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "formats/encode_options.hpp"
#include "formats/line_format.hpp"
#include "runtime/config/options.hpp"

namespace flexi::connectors::file {

struct WriteOptions : formats::EncodeOptions {
  std::int64_t max_bytes = 0;
  bool daily = false, once = true;

  void describe(runtime::OptionVisitor& v);
  /// Checks that records can be appended to a file that starts like this, and adopts its columns.
  /// @return the reason why not
  core::Result<void> adopt(std::string_view head, formats::LineEncoder& encoder) const;
};

}  // namespace flexi::connectors::file
