// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/input_observer.hpp"
#include "rows/row_parser.hpp"

namespace flexi::engine {

/// The columns of a file or download, or of some rows.
struct ColumnNames {
  std::set<std::string> names{};
  bool has_text = false;   ///< a record has no fields, such as a log line
  bool is_header = false;  ///< so no record has a further name

  void add_record(rows::RowParser& parser, const rows::Row& row);
  bool is_blank() const { return names.empty() && !has_text; }
  friend bool operator<(const ColumnNames& one, const ColumnNames& other) {
    return one.has_text == other.has_text ? one.names < other.names : other.has_text;
  }
};

struct InputFile {
  std::string name;  ///< empty: the source has no files
  ColumnNames columns{};
};

/// Learns the columns of each file that a source reads, from its header or its first records.
class InputColumns final : public core::InputObserver {
 public:
  void observe_record(const core::Record& record, const core::Origin& origin) override;
  void observe_header(std::string_view file, const core::FileHeader& header) override;

  /// After the source has stopped. Of the files that have the same columns, it lists the first. It leaves out those
  /// that are validly empty, such as `[]`.
  std::vector<InputFile> take_files();

 private:
  void select_file(std::string_view file);
  void end_file();

  rows::RowParser parser_;
  std::map<ColumnNames, std::string> files_;
  // Of the current file.
  InputFile current_;
  std::size_t sampled_records_ = 0;
};

}  // namespace flexi::engine
