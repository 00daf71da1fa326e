// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which files an address names, and which files rotation has made of a name.

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/file/open_file.hpp"
#include "core/result.hpp"
#include "formats/partition_folders.hpp"

namespace flexi::connectors::file {

struct ListedFile {
  std::string path;
  FileStatus status;
};

/// What a listing has left out.
struct ListingNotes {
  std::string problem;    ///< names the first file or folder that it may not examine
  std::string subfolder;  ///< the first of a plain folder that is no partition
};

/// Standard input or output ("-"), a pipe or a device.
bool is_stream(const std::string& path);
/// Whether the path is a folder, or has wildcards and is not itself the name of a file.
bool names_several(const std::string& path);
/// "0.log": the kubelet names it by the container's number of restarts.
bool is_kubelet_log(std::string_view path);
/// "0.log" of "0.log.20261221-070000.gz". Empty: the name has another form.
std::string_view log_of_dated(std::string_view path);
/// Natural order: "part-2" before "part-10". But "0.log" follows "0.log.20261221-070000", which was rotated from it.
bool is_read_before(const std::string& path, const std::string& other);
/// The regular files that a path names, by is_read_before(). A folder's hidden files and subfolders are left out,
/// except for partitions.
/// @return not_found if there are none, unless the path is a folder
core::Result<std::vector<ListedFile>> list_files(const std::string& path);
/// The same, but leaves out what it may not examine.
core::Result<std::vector<ListedFile>> list_readable_files(const std::string& path, formats::FolderRules rules,
                                                          ListingNotes& notes);
/// The part of a folder or pattern that all its files begin with: "lake/" of "lake" and of "lake/*/a.csv".
std::string root_folder(const std::string& path);
/// formats::TableFormatCheck::Contains
bool folder_contains(const std::string& folder, std::string_view ending);
/// Whether a source with this path would read that file, also if it does not exist yet.
bool would_read(const std::string& path, const std::string& file);

std::string absolute_path(const std::string& path);
/// With symbolic links resolved, as far as it exists.
std::string real_path(const std::string& path);

/// The regular files in the folder of `path`, last modified last.
std::vector<ListedFile> siblings_of(const std::string& path);
/// Compares the file names. "app.log" may become "app.log.1", "app.log-20261221", "app.2026-12-21.log" or
/// "app.log.old", each also compressed.
bool is_rotation_of(std::string_view path, std::string_view other);
/// Whether `other` is such a rotation, and its name has a date that begins with the year.
bool is_dated_rotation_of(std::string_view path, std::string_view other);
/// Whether `other` is `path` with the extension of a compression.
bool is_compressed_name_of(std::string_view path, std::string_view other);
/// Whether this is a compressed file whose original still exists.
bool is_being_compressed(const std::string& path);
/// Whether two file names differ only in numbers and compression.
bool has_same_pattern(std::string_view path, std::string_view other);
/// The uncompressed files that have a number or date appended to `path`, last modified last.
std::vector<std::string> rotated_from(const std::string& path);

/// Whether `other` may be what rotation has copied or compressed of `path`.
bool may_be_copy_of(std::string_view path, std::string_view other);

/// Tells whether may_be_copy_of() holds for any of many files, without trying each.
class CopyCandidates {
 public:
  explicit CopyCandidates(const std::vector<ListedFile>& files);
  void add(std::string_view path);
  bool has_any_for(std::string_view path) const;

 private:
  std::set<std::string, std::less<>> names_, compressed_patterns_;
};

}  // namespace flexi::connectors::file
