// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "connectors/file/csv.hpp"
#include "connectors/file/line_cutter.hpp"
#include "connectors/file/open_file.hpp"
#include "core/source.hpp"

namespace flexi::connectors::file {

/// Turns the bytes of one file or stream into records and adds them to an intake.
/// A record's partition is "FILE BEGUN" of the Mark, and its sequence is the offset at which the previous line or row ends.
/// Lifetime/threads: the source's thread
class RecordReader {
 public:
  struct Format {
    bool csv = false;
    std::string charset{};
  };

  /// @param mark where the bytes start; it is advanced past each record. Null: a stream, which has no positions
  RecordReader(core::Intake& intake, Format format, Mark* mark);

  bool started() const { return lines_.has_value(); }
  /// @param head the first bytes of the file, which hold the CSV header
  core::Result<void> start(std::string_view head, TextForm form);
  /// Adds the complete records and pushes full batches. @param bytes empty: the input has ended, so the last line needs no line end
  core::Result<void> feed(std::string_view bytes);
  /// Pushes the open batch, if it has records.
  void push();

 private:
  core::Result<void> add_lines(bool ended);
  /// Applies the charset and the CSV format. @return false: the row continues in the next line
  core::Result<bool> convert(std::string_view& line);
  void add(std::string_view value);
  void update_mark();

  core::Intake& intake_;
  const Format format_;
  Mark* const mark_;
  const std::string partition_;
  std::optional<LineCutter> lines_;
  CsvReader rows_;
  std::int64_t record_begin_;
  std::int64_t last_end_ = 0;
  std::string_view last_raw_;  ///< the last record's line, until update_mark()
  bool needs_dedup_keys_, has_unpushed_ = false, stopped_ = false;
  std::string converted_, dedup_key_, headers_;
};

}  // namespace flexi::connectors::file
