// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/rotated_files.hpp"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <tuple>

#include "formats/file_format.hpp"

namespace flexi::connectors::file {

namespace {

std::uint64_t folder_stamp(const std::string& folder) { return status_of(folder).value_or(FileStatus()).stamp(); }

/// Numbers may rise or fall with age, so only dates decide alone.
void sort_by_age(const std::string& log, std::vector<ListedFile>& files) {
  const auto is_dated = [&log](const ListedFile& file) { return is_dated_rotation_of(log, file.path); };
  if (std::ranges::all_of(files, is_dated)) {
    std::ranges::sort(files, {},
                      [](const ListedFile& file) { return formats::without_compression_extension(file.path); });
    return;
  }
  // Files are compressed in the order of their age.
  const auto age_of = [](const ListedFile& file) {
    return std::tuple(formats::compression_of_path(file.path) == formats::Compression::none, file.status.modified);
  };
  std::ranges::sort(files, [&](const ListedFile& a, const ListedFile& b) {
    if (age_of(a) != age_of(b)) return age_of(a) < age_of(b);
    return ::strverscmp(a.path.c_str(), b.path.c_str()) > 0;  // within one tick of the clock, as logrotate numbers them
  });
}

}  // namespace

const RotatedFiles::Listing& RotatedFiles::listing_of(const std::string& folder) {
  const auto [found, is_new] = folders_.try_emplace(folder);
  auto& listing = found->second;
  if (!is_new) return listing;
  listing.stamp = folder_stamp(folder);
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error))
    listing.sorted_names.push_back(entry->path().filename());
  std::ranges::sort(listing.sorted_names);
  return listing;
}

std::vector<ListedFile> RotatedFiles::of(const std::string& log) {
  constexpr int kMaxListings = 4;
  const auto folder = log.substr(0, log.rfind('/') + 1), name = log.substr(folder.size());
  const auto stem = name.substr(0, name.rfind('.'));
  std::vector<ListedFile> files;
  for (int listings = 1;; ++listings) {
    const auto& [stamp, names] = listing_of(folder);
    bool has_any = false;
    files.clear();
    for (auto other = std::ranges::lower_bound(names, stem); other != names.end() && other->starts_with(stem);
         ++other) {
      if (!is_rotation_of(name, *other)) continue;
      has_any = true;
      auto path = folder + *other;
      if (auto status = status_of(path); status && status->is_regular && !is_being_compressed(path))
        files.push_back({std::move(path), std::move(*status)});
    }
    // A rotation during the listing may have hidden a file.
    if (!has_any || listings == kMaxListings || folder_stamp(folder) == stamp) break;
    folders_.erase(folder);
  }
  sort_by_age(log, files);
  return files;
}

}  // namespace flexi::connectors::file
