// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/file_names.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iterator>

#include "drivers/endpoint/path_pattern.hpp"
#include "formats/file_format.hpp"
#include "formats/folder_survey.hpp"

namespace flexi::connectors::file {

using formats::without_compression_extension;

namespace fs = std::filesystem;

namespace {

std::string_view file_name_of(std::string_view path) { return path.substr(path.rfind('/') + 1); }

/// "-2026-12-21T07", ".1"
bool is_rotation_suffix(std::string_view text) {
  return text.size() >= 2 && std::strchr(".-_", text.front()) && text[1] >= '0' && text[1] <= '9' &&
         text.find_first_not_of("0123456789.-_:TZ") == text.npos;
}

/// ".20261221-070000", "-2026-12-21.log"
bool has_date(std::string_view text) {
  std::string digits;
  std::ranges::copy_if(text, std::back_inserter(digits), [](char c) { return c >= '0' && c <= '9'; });
  if (digits.size() < 8 || !digits.starts_with("20")) return false;
  const auto month = digits.substr(4, 2), day = digits.substr(6, 2);
  // An odd number of digits ends with a counter, unless they are milliseconds.
  return month >= "01" && month <= "12" && day >= "01" && day <= "31" && (digits.size() % 2 == 0 || digits.size() > 14);
}

/// The kubelet compresses NAME into NAME.tmp, renames that to NAME.gz, and then removes NAME.
bool is_second_copy_of_log(const std::string& path) {
  constexpr std::string_view kTemporary = ".tmp";
  if (path.ends_with(kTemporary))
    return !log_of_dated(std::string_view(path).substr(0, path.size() - kTemporary.size())).empty();
  return !log_of_dated(path).empty() && is_being_compressed(path);
}

std::string name_pattern_of(std::string_view path) {
  std::string pattern(without_compression_extension(file_name_of(path)));
  std::erase_if(pattern, [](char c) { return c >= '0' && c <= '9'; });
  return pattern.erase(pattern.find_last_not_of(".-_") + 1);
}

bool has_compressed_name(std::string_view path) {
  return formats::compression_of_path(path) != formats::Compression::none;
}

std::vector<std::string> entries_of(const fs::path& folder, std::error_code& error) {
  std::vector<std::string> paths;
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error))
    paths.push_back(entry->path().string());
  return paths;
}

std::vector<ListedFile> regular_files(std::vector<std::string> paths, std::string* problem = nullptr) {
  std::vector<ListedFile> files;
  files.reserve(paths.size());
  for (auto& path : paths)
    if (auto status = status_of(path); status && status->is_regular)
      files.push_back({std::move(path), std::move(*status)});
    else if (!status && problem) drivers::note_unreadable(path, errno, *problem);
  return files;
}

/// Symbolic links to folders are not followed, because they may form a loop.
std::error_code list_folder(const fs::path& folder, formats::FolderRules rules, std::vector<std::string>& paths,
                            ListingNotes& notes) {
  std::error_code error, ignored;
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const auto name = file_name_of(entry->path().native());
    if (name.starts_with('.') || formats::is_artifact(name)) continue;
    if (!entry->is_directory(ignored)) paths.push_back(entry->path());
    else if (rules == formats::FolderRules::partitioned && formats::Partition::of(name) && !entry->is_symlink(ignored))
      list_folder(entry->path(), rules, paths, notes);
    else if (notes.subfolder.empty()) notes.subfolder = entry->path();
  }
  if (error) drivers::note_unreadable(folder, error.value(), notes.problem);
  return error;
}

std::vector<std::string> list_pattern(const std::string& pattern, std::string& problem) {
  auto paths = drivers::expand_pattern(pattern, problem);
  const auto fixed = root_folder(pattern).size();
  const auto wildcards = pattern.substr(fixed);
  std::erase_if(paths, [&](std::string_view path) {
    return formats::is_artifact(path.substr(std::min(fixed, path.size())), wildcards);
  });
  return paths;
}

}  // namespace

bool is_stream(const std::string& path) {
  const auto status = status_of(path);
  return path == "-" || (status && !status->is_regular && !status->is_folder);
}

bool names_several(const std::string& path) {
  const auto status = status_of(path);
  return status ? status->is_folder : path.find_first_of("*?[") != path.npos || path.ends_with('/');
}

bool is_kubelet_log(std::string_view path) {
  const auto name = file_name_of(path);
  const auto digits = std::min(name.find_first_not_of("0123456789"), name.size());
  return digits > 0 && name.substr(digits) == ".log";
}

std::string_view log_of_dated(std::string_view path) {
  constexpr std::string_view kExtension = ".log";
  const auto at = path.rfind(kExtension);
  if (at == path.npos || path.ends_with(kExtension)) return {};
  const auto log = path.substr(0, at + kExtension.size()), plain = without_compression_extension(path);
  const auto suffix = plain.substr(std::min(log.size(), plain.size()));
  return is_rotation_suffix(suffix) && has_date(suffix) ? log : std::string_view();
}

bool is_read_before(const std::string& path, const std::string& other) {
  const auto log = log_of_dated(path), other_log = log_of_dated(other);
  if (log == other_log) return ::strverscmp(path.c_str(), other.c_str()) < 0;
  const std::string first(log.empty() ? path : log), second(other_log.empty() ? other : other_log);
  return first == second ? other_log.empty() : ::strverscmp(first.c_str(), second.c_str()) < 0;
}

core::Result<std::vector<ListedFile>> list_files(const std::string& path) {
  ListingNotes notes;
  auto files = list_readable_files(path, formats::FolderRules::partitioned, notes);
  if (files && !notes.problem.empty()) return core::not_found("includes " + notes.problem);
  return files;
}

std::string root_folder(const std::string& path) {
  if (status_of(path)) return fs::path(path) / "";
  return path.substr(0, path.rfind('/', path.find_first_of("*?[")) + 1);
}

bool folder_contains(const std::string& folder, std::string_view ending) {
  std::error_code ignored;
  return std::ranges::any_of(entries_of(folder, ignored), [ending](auto& path) { return path.ends_with(ending); });
}

core::Result<std::vector<ListedFile>> list_readable_files(const std::string& path, formats::FolderRules rules,
                                                          ListingNotes& notes) {
  auto& problem = notes.problem;
  const auto status = status_of(path);
  const int reason = errno;
  if (status && !status->is_folder) return std::vector<ListedFile>{{path, *status}};
  if (!status && path.find_first_of("*?[") == path.npos) {
    drivers::note_unreadable(path, reason, problem);
    return core::not_found(std::string("can't be read: ") + std::strerror(reason));
  }
  std::vector<std::string> paths;
  if (!status) paths = list_pattern(path, problem);
  else if (const auto error = list_folder(path, rules, paths, notes))
    return core::not_found("can't be read: " + error.message());
  std::erase_if(paths, is_second_copy_of_log);
  std::ranges::sort(paths, is_read_before);
  auto files = regular_files(std::move(paths), &problem);
  if (!status && files.empty() && problem.empty()) return core::not_found("no file matches this pattern");
  return files;
}

bool would_read(const std::string& path, const std::string& file) {
  std::error_code ignored;
  const auto source = real_path(path), target = real_path(file);
  if (!names_several(path)) return source == target || fs::equivalent(path, file, ignored);
  if (!fs::is_directory(path, ignored) && !path.ends_with('/')) return drivers::matches_pattern(source, target);
  if (file_name_of(target).starts_with('.')) return false;
  for (auto folder = fs::path(target).parent_path();; folder = folder.parent_path()) {
    if (folder / "" == fs::path(source) / "" || fs::equivalent(path, folder, ignored)) return true;
    if (!formats::Partition::of(folder.filename().native())) return false;
  }
}

std::string absolute_path(const std::string& path) {
  std::error_code error;
  const auto absolute = fs::absolute(path, error);
  return error ? path : absolute.lexically_normal().string();
}

std::string real_path(const std::string& path) {
  std::error_code error;
  const auto real = fs::weakly_canonical(fs::absolute(path, error), error);
  return error ? absolute_path(path) : real.string();
}

std::vector<ListedFile> siblings_of(const std::string& path) {
  std::error_code ignored;
  auto files = regular_files(entries_of(fs::path(absolute_path(path)).parent_path(), ignored));
  // Within one tick of the clock, the higher number is the older file.
  std::ranges::sort(files, [](auto& a, auto& b) {
    return a.status.modified != b.status.modified
               ? a.status.modified < b.status.modified
               : ::strverscmp(a.path.c_str(), b.path.c_str()) > 0;
  });
  return files;
}

bool is_rotation_of(std::string_view path, std::string_view other) {
  const auto name = file_name_of(path), rotated = without_compression_extension(file_name_of(other));
  if (rotated == name) return file_name_of(other) != name;
  if (rotated.starts_with(name))
    return is_rotation_suffix(rotated.substr(name.size())) || rotated.substr(name.size()) == ".old";
  const auto stem = name.substr(0, name.rfind('.')), extension = name.substr(stem.size());
  return rotated.size() > name.size() && rotated.starts_with(stem) && rotated.ends_with(extension) &&
         is_rotation_suffix(rotated.substr(stem.size(), rotated.size() - name.size()));
}

bool is_dated_rotation_of(std::string_view path, std::string_view other) {
  const auto name = file_name_of(path), stem = name.substr(0, name.rfind('.'));
  return is_rotation_of(path, other) && has_date(file_name_of(other).substr(stem.size()));
}

bool is_compressed_name_of(std::string_view path, std::string_view other) {
  return other != path && without_compression_extension(other) == path;
}

bool is_being_compressed(const std::string& path) {
  return has_compressed_name(path) && status_of(std::string(without_compression_extension(path)));
}

bool has_same_pattern(std::string_view path, std::string_view other) {
  return name_pattern_of(path) == name_pattern_of(other);
}

std::vector<std::string> rotated_from(const std::string& path) {
  const auto name = file_name_of(path);
  std::error_code ignored;
  auto entries = entries_of(fs::path(absolute_path(path)).parent_path(), ignored);
  std::erase_if(entries, [name](auto& each) {
    return !file_name_of(each).starts_with(name) || !is_rotation_suffix(file_name_of(each).substr(name.size()));
  });
  auto files = regular_files(std::move(entries));
  std::ranges::sort(files, {}, [](auto& file) { return file.status.modified; });
  std::vector<std::string> paths;
  for (auto& file : files) paths.push_back(std::move(file.path));
  return paths;
}

bool may_be_copy_of(std::string_view path, std::string_view other) {
  const bool is_newly_compressed = !has_compressed_name(path) && has_compressed_name(other);
  return is_rotation_of(path, other) || (is_newly_compressed && has_same_pattern(path, other));
}

CopyCandidates::CopyCandidates(const std::vector<ListedFile>& files) {
  for (const auto& file : files) add(file.path);
}

void CopyCandidates::add(std::string_view path) {
  names_.emplace(file_name_of(path));
  if (has_compressed_name(path)) compressed_patterns_.insert(name_pattern_of(path));
}

bool CopyCandidates::has_any_for(std::string_view path) const {
  if (!has_compressed_name(path) && compressed_patterns_.contains(name_pattern_of(path))) return true;
  const auto name = file_name_of(path), stem = name.substr(0, name.rfind('.'));
  for (auto other = names_.lower_bound(stem); other != names_.end() && other->starts_with(stem); ++other)
    if (is_rotation_of(name, *other)) return true;
  return false;
}

}  // namespace flexi::connectors::file
