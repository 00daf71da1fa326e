// SPDX-License-Identifier: Apache-2.0
#pragma once

// An error page or a failed export often parses as a valid file, whose few rows would then replace the real ones.
// A file counts as a new version of the old content if it has one of its columns, or a field that the steps read.

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "engine/input_columns.hpp"

namespace flexi::engine {

/// @return whether to continue
using VisitOldRow = std::function<bool(std::string_view row)>;
using ReadOldRows = std::function<core::Result<void>(const VisitOldRow&)>;

struct UnrelatedInput {
  std::string file;     ///< InputFile::name
  std::string problem;  ///< follows the file's name

  core::Diagnostic warning(const std::string& shown_file) const {
    return {"columns-unrelated"_code, shown_file + " " + problem,
            "check whether it is an error page or a failed export"};
  }
};

/// @param expressions the steps, `when` and `shape`
/// @param old_name of the content that `read_old_rows` reads
/// @return none if all files are related, or there are no old rows
core::Result<std::optional<UnrelatedInput>>
find_unrelated_input(std::vector<InputFile> files, std::span<const std::string> expressions,
                     const std::string& old_name, const ReadOldRows& read_old_rows);

/// A warning about a file whose header lacks a column that another file has, and that a `where` step reads.
std::optional<core::Diagnostic> find_unfilterable_file(std::span<const InputFile> files,
                                                       std::span<const std::string> steps);

}  // namespace flexi::engine
