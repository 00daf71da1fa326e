// SPDX-License-Identifier: Apache-2.0
#include "formats/folder_survey.hpp"

#include <algorithm>
#include <filesystem>

#include "formats/partition_folders.hpp"

namespace flexi::formats {

namespace {

/// Windows hides these by an attribute, which is lost on a share or in an archive. Office's lock files start with "~$".
bool is_hidden_on_windows(std::string_view path) {
  const auto name = path.substr(path.rfind('/') + 1);
  return name.starts_with("~$") || name == "Thumbs.db" || name == "desktop.ini";
}

}  // namespace

bool is_artifact(std::string_view path, std::string_view pattern) {
  if (is_hidden_on_windows(path)) return true;
  constexpr std::string_view kNames[] = {"_SUCCESS",        "_temporary", "_metadata",    "_common_metadata",
                                         "_spark_metadata", "_delta_log", "_change_data", "_symlink_format_manifest",
                                         "__magic"};
  if (!path.contains('_') || pattern.starts_with('_') || pattern.contains("/_")) return false;
  for (const auto& part : std::filesystem::path(path)) {
    const std::string_view name = part.native();
    if (Partition::of(name) && !name.ends_with("_$folder$")) continue;
    if (std::ranges::count(kNames, name) > 0 || name.starts_with("_committed_") || name.starts_with("_started_") ||
        name.starts_with("_SUCCESS.") || name.ends_with("_$folder$") || name.ends_with("._COPYING_"))
      return true;
  }
  return false;
}

core::Diagnostic skipped_subfolder(const std::string& subfolder) {
  return {"subfolders-skipped"_code,
          "subfolders such as " + subfolder + " are not read, because they are not named NAME=VALUE",
          "to read all subfolders, end the path with /**"};
}

void TableFormatCheck::observe(std::string_view path) {
  constexpr std::size_t kMaxTables = 64;
  if (!path.ends_with(".parquet") && !path.ends_with('/')) return;
  const std::string folder(table_folder(path));
  if (checked_.size() + unchecked_.size() < kMaxTables && !checked_.contains(folder)) unchecked_.insert(folder);
}

void TableFormatCheck::report(const Contains& contains, const core::Diagnostics& diagnostics) {
  for (const auto& folder : unchecked_) {
    const auto iceberg = folder.substr(0, ("/" + folder).rfind("/data/"));
    const bool is_delta = contains(folder + "_delta_log/", "");
    if (!is_delta && !contains(iceberg + "metadata/", ".metadata.json")) continue;
    diagnostics.report("table-log-ignored"_code,
                       std::string("it has the files of ") + (is_delta ? "a Delta" : "an Iceberg") +
                           " table, whose log is not read, so deleted and replaced rows are read too",
                       "export the table with a tool that reads its log");
    break;
  }
  checked_.merge(unchecked_);
}

}  // namespace flexi::formats
