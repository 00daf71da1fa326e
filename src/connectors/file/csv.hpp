// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/file/line_cutter.hpp"
#include "core/result.hpp"

namespace flexi::connectors::file {

/// Rows of a table as JSON objects of texts, whose names the first row has. Spreadsheets write ',', ';' or a tab between the fields, by country: the one that
/// the first row has most of. Source: RFC 4180 Lifetime/threads: one thread
class CsvReader {
 public:
  /// Of a file that is read from its middle, or written on: the names stand at its beginning.
  core::Result<void> read_header(std::string_view head, TextForm form, const std::string& charset = {});
  /// The next line. @return whether it ends a row: quotes may hold line breaks
  bool add(std::string_view line);
  /// The row that has ended; none: it was the header, or has nothing in it. @return invalid_argument where it is no UTF-8
  core::Result<std::optional<std::string>> take();
  bool has_header() const { return !names_.empty(); }
  const std::vector<std::string>& names() const { return names_; }
  char separator() const { return separator_; }
  /// Of the row that has not ended.
  std::size_t size() const { return row_.size(); }

 private:
  std::string row_;
  bool begun_ = false, quoted_ = false;
  char separator_ = ',', named_ = 0;  ///< by the file itself
  std::vector<std::string> names_;
};

/// The same way back.
class CsvWriter {
 public:
  /// @param header of the file that is there; empty: the first row makes one
  explicit CsvWriter(std::vector<std::string> names = {}, char separator = ',') : names_(std::move(names)), separator_(separator) {}
  bool has_header() const { return !names_.empty(); }
  std::string header() const;
  /// Appends the fields of a JSON object. @return invalid_argument where it is none, or has a field without a column
  core::Result<void> append(std::string& out, std::string_view json);

 private:
  std::vector<std::string> names_;
  char separator_;
};

}  // namespace flexi::connectors::file
