// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/source.hpp"

namespace flexi::core {

/// The column names with which a file begins. Empty: it is blank, although its format requires a header or a value.
using FileHeader = std::vector<std::string>;

/// Sees what a source reads, before any step.
/// Lifetime/threads: the source's thread
class InputObserver {
 public:
  virtual ~InputObserver() = default;
  virtual void observe_record(const Record& record, const Origin& origin) = 0;
  /// Just before or after the file's records, and also if it has none.
  /// @param file as Origin::file
  virtual void observe_header(std::string_view file, const FileHeader& header) = 0;
  /// Before the records of each page of a list, and also if it has none.
  /// @param total of the list's items, if a removed item moves the others to earlier pages. 0: unknown
  virtual void observe_page(std::size_t /*total*/) {}
};

/// @param header none: the file needs none
inline void report_header(Intake& intake, std::string_view file, const std::optional<FileHeader>& header) {
  if (auto* observer = intake.input_observer(); observer && header) observer->observe_header(file, *header);
}

inline void report_page(Intake& intake, std::size_t total) {
  if (auto* observer = intake.input_observer()) observer->observe_page(total);
}

}  // namespace flexi::core
