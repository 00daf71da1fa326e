// SPDX-License-Identifier: Apache-2.0
#include "formats/zip/archive.hpp"

#include <sys/stat.h>
#include <zip.h>

#include <algorithm>
#include <map>

#include "runtime/late_library.hpp"

namespace flexi::formats::zip {

using core::Result;

FLEXI_LATE_LIBRARY(libzip, FLEXI_SONAME_zip, "zip archives and xlsx files");
FLEXI_LATE(libzip, zip_discard);
FLEXI_LATE(libzip, zip_fclose);
FLEXI_LATE(libzip, zip_file_strerror);
FLEXI_LATE(libzip, zip_fopen_index);
FLEXI_LATE(libzip, zip_fread);
FLEXI_LATE(libzip, zip_get_num_entries);
FLEXI_LATE(libzip, zip_open);
FLEXI_LATE(libzip, zip_stat_index);
FLEXI_LATE(libzip, zip_strerror);

namespace {

constexpr std::uint64_t kMaxMembers = 100'000;
constexpr std::size_t kUnpackedPieceBytes = 64 << 10;

std::int64_t default_unpacked_limit(int fd) {
  constexpr std::int64_t kMaxRatio = 200, kAlwaysAllowed = 256 << 20;
  struct stat status{};
  return ::fstat(fd, &status) == 0 ? std::max(kAlwaysAllowed, kMaxRatio * status.st_size) : kAlwaysAllowed;
}

struct MemberStream {
  std::shared_ptr<zip_t> archive;
  std::shared_ptr<zip_file_t> file;
  std::uint64_t bytes_left = 0;
  std::string buffer = std::string(kUnpackedPieceBytes, '\0');

  Result<std::string_view> operator()() {
    const auto count = zip_fread(file.get(), buffer.data(), buffer.size());
    if (count < 0) return core::invalid_argument(std::string("it is damaged: ") + zip_file_strerror(file.get()));
    const auto size = static_cast<std::size_t>(count);
    if (size > bytes_left || (size == 0 && bytes_left > 0))
      return core::invalid_argument("it is damaged: its size is not the one that the archive states");
    bytes_left -= size;
    return std::string_view(buffer.data(), size);
  }
};

}  // namespace

struct Archive::Directory {
  std::shared_ptr<zip_t> archive;
  std::vector<std::string> names;
  std::map<std::string, zip_stat_t> members;

  Result<void> list(std::uint64_t max_bytes) {
    const auto count = static_cast<std::uint64_t>(zip_get_num_entries(archive.get(), 0));
    if (count > kMaxMembers) return core::invalid_argument("it has more than 100,000 files, which is the limit");
    for (std::uint64_t index = 0, total = 0; index < count; ++index) {
      zip_stat_t status{};
      if (zip_stat_index(archive.get(), index, 0, &status) != 0)
        return core::invalid_argument(std::string("it is damaged: ") + zip_strerror(archive.get()));
      if (status.size > max_bytes - total)
        return core::invalid_argument("it unpacks to more than " + std::to_string(max_bytes) +
                                      " bytes (if you trust it, raise ?max_unpacked_bytes=)");
      total += status.size;
      std::string name = status.name;
      std::ranges::replace(name, '\\', '/');  // as older versions of PowerShell write them
      if (name.ends_with('/')) continue;
      if (!members.emplace(name, status).second)
        return core::invalid_argument("it has two files named " + name + ": unpack the one that you want");
      names.push_back(std::move(name));
    }
    return core::ok();
  }
};

Result<Archive> Archive::open(int fd, std::int64_t max_unpacked_bytes) {
  int code = 0;
  auto* handle = zip_open(("/proc/self/fd/" + std::to_string(fd)).c_str(), ZIP_RDONLY, &code);
  if (!handle && (code == ZIP_ER_OPEN || code == ZIP_ER_NOENT))
    return core::unavailable("it can't be opened through /proc/self/fd");
  if (!handle) return core::invalid_argument("it is incomplete or damaged, or has another format than its name says");
  Archive archive;
  archive.directory_ = std::make_shared<Directory>();
  archive.directory_->archive.reset(handle, [](zip_t* opened) { zip_discard(opened); });
  const auto limit = max_unpacked_bytes > 0 ? max_unpacked_bytes : default_unpacked_limit(fd);
  FLEXI_TRY(archive.directory_->list(static_cast<std::uint64_t>(limit)));
  return archive;
}

const std::vector<std::string>& Archive::names() const { return directory_->names; }

bool Archive::contains(const std::string& name) const { return directory_->members.contains(name); }

Result<Archive::Stream> Archive::read(const std::string& name) const {
  if (!contains(name)) return core::invalid_argument("it is missing");
  const auto& status = directory_->members.at(name);
  const auto& archive = directory_->archive;
  auto* file = zip_fopen_index(archive.get(), status.index, 0);
  if (!file)
    return core::invalid_argument(std::string(zip_strerror(archive.get())) + " (unpack it with another program)");
  return Stream(MemberStream{
      .archive = archive, .file = {file, [](zip_file_t* opened) { zip_fclose(opened); }}, .bytes_left = status.size});
}

}  // namespace flexi::formats::zip
