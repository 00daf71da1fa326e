// SPDX-License-Identifier: Apache-2.0
#include "drivers/endpoint/path_pattern.hpp"

#include <fnmatch.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <span>

namespace flexi::drivers {

namespace {

using PathNames = std::span<const std::string>;

/// "**.log" means "**/*.log", and a last "**" means "**/*".
std::vector<std::string> pattern_names(const std::string& pattern) {
  std::vector<std::string> names;
  for (const auto& part : std::filesystem::path(pattern)) {
    const auto& name = part.native();
    if (name.starts_with("**") && (names.empty() || names.back() != "**")) names.emplace_back("**");
    if (name != "**") names.push_back(name.starts_with("**") ? name.substr(1) : name);
  }
  if (!names.empty() && names.back() == "**") names.emplace_back("*");
  return names;
}

bool matches_name(const std::string& pattern, const std::string& name) {
  return ::fnmatch(pattern.c_str(), name.c_str(), FNM_PERIOD) == 0;
}

void expand_below(const std::filesystem::path& path, PathNames names, std::vector<std::string>& found,
                  std::string& problem) {
  if (names.empty()) return found.push_back(path);
  if (names.front().find_first_of("*?[\\") == std::string::npos)
    return expand_below(path / names.front(), names.subspan(1), found, problem);
  const bool recurses = names.front() == "**";
  if (recurses) expand_below(path, names.subspan(1), found, problem);
  std::error_code error;
  const auto folder = path.empty() ? "." : path;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const auto name = entry->path().filename();
    if (!matches_name(names.front(), name)) continue;
    if (!recurses) expand_below(path / name, names.subspan(1), found, problem);
    else if (std::error_code unknown; !entry->is_symlink(unknown) && (entry->is_directory(unknown) || unknown))
      expand_below(path / name, names, found, problem);
  }
  if (error) note_unreadable(folder, error.value(), problem);
}

bool matches_names(PathNames pattern, PathNames path) {
  if (pattern.empty() || path.empty()) return pattern.empty() && path.empty();
  const bool recurses = pattern.front() == "**";
  if (recurses && matches_names(pattern.subspan(1), path)) return true;
  return matches_name(pattern.front(), path.front()) &&
         matches_names(pattern.subspan(recurses ? 0 : 1), path.subspan(1));
}

}  // namespace

std::vector<std::string> expand_pattern(const std::string& pattern, std::string& problem) {
  std::vector<std::string> found;
  expand_below({}, pattern_names(pattern), found, problem);
  return found;
}

bool matches_pattern(const std::string& pattern, const std::string& path) {
  const std::filesystem::path names(path);
  return matches_names(pattern_names(pattern), std::vector<std::string>(names.begin(), names.end()));
}

std::string widened_pattern(std::string glob) {
  for (auto at = glob.find("**/"); at != glob.npos; at = glob.find("**/")) glob.erase(at + 2, 1);
  for (auto at = glob.find('['); at != glob.npos && glob.find(']', at + 2) != glob.npos; at = glob.find('['))
    glob.replace(at, glob.find(']', at + 2) + 1 - at, "?");
  return glob;
}

void note_unreadable(const std::string& path, int error, std::string& problem) {
  if (!problem.empty() || error == ENOENT || error == ENOTDIR || error == ELOOP) return;
  problem = path + ": can't be read: " + std::strerror(error) +
            (error == EACCES ? " (grant access to it, or name other files)" : "");
}

}  // namespace flexi::drivers
