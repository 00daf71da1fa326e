// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/open_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/crc.hpp>
#include <cerrno>
#include <filesystem>
#include <sstream>

namespace flexi::connectors::file {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kMostTail = 256;

std::string identity(int folder, const char* path, int flags) {
  struct statx status {};
  if (::statx(folder, path, flags, STATX_INO | STATX_BTIME, &status) != 0) return {};
  std::ostringstream text;
  text << status.stx_dev_major << '.' << status.stx_dev_minor << '.' << status.stx_ino << '.' << status.stx_btime.tv_sec << '.' << status.stx_btime.tv_nsec;
  return text.str();
}

OpenFile open_to_read(const std::string& path) { return OpenFile(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)); }

}  // namespace

OpenFile::~OpenFile() {
  if (fd_ >= 0) ::close(fd_);
}

std::string identity_of(const OpenFile& file) { return identity(file.fd(), "", AT_EMPTY_PATH); }
std::string identity_of(const std::string& path) { return identity(AT_FDCWD, path.c_str(), 0); }

std::int64_t size_of(const OpenFile& file) {
  struct stat status {};
  return ::fstat(file.fd(), &status) == 0 ? status.st_size : 0;
}

std::string bytes_at(const OpenFile& file, std::int64_t offset, std::size_t count) {
  std::string bytes(count, '\0');
  std::size_t size = 0;
  while (size < count) {
    const auto got = ::pread(file.fd(), bytes.data() + size, count - size, offset + static_cast<std::int64_t>(size));
    if (got <= 0) break;
    size += static_cast<std::size_t>(got);
  }
  bytes.resize(size);
  return bytes;
}

std::size_t write_all(const OpenFile& file, std::string_view bytes) {
  std::size_t written = 0;
  while (written < bytes.size()) {
    const auto count = ::write(file.fd(), bytes.data() + written, bytes.size() - written);
    if (count > 0) written += static_cast<std::size_t>(count);
    else if (count == 0 || errno != EINTR) break;
  }
  return written;
}

std::uint32_t checksum_of(std::string_view bytes) {
  boost::crc_32_type crc;
  crc.process_bytes(bytes.data(), bytes.size());
  return crc.checksum();
}

void Mark::move_to(std::int64_t to, std::string_view read) {
  offset = to;
  tail = std::min(read.size(), kMostTail);
  checksum = checksum_of(read.substr(read.size() - tail));
}

bool Mark::fits(const OpenFile& opened) const {
  return size_of(opened) >= offset && checksum_of(bytes_at(opened, offset - static_cast<std::int64_t>(tail), tail)) == checksum;
}

std::string Mark::str() const {
  std::ostringstream text;
  text << file << ' ' << begun << ' ' << offset << ' ' << tail << ' ' << checksum;
  return text.str();
}

std::optional<Mark> Mark::parse(const std::string& text) {
  Mark mark;
  std::istringstream in(text);
  if (!(in >> mark.file >> mark.begun >> mark.offset >> mark.tail >> mark.checksum)) return std::nullopt;
  return mark;
}

std::vector<std::string> rotated_from(const std::string& path) {
  const fs::path file(path);
  const auto name = file.filename().string();
  const auto folder = file.has_parent_path() ? file.parent_path() : fs::path(".");
  std::vector<std::pair<fs::file_time_type, std::string>> found;
  std::error_code ec;
  for (fs::directory_iterator it(folder, ec), end; !ec && it != end; it.increment(ec)) {
    const auto other = it->path().filename().string();
    if (other.size() < name.size() + 2 || !other.starts_with(name) || (other[name.size()] != '.' && other[name.size()] != '-')) continue;
    if (other.find_first_not_of("0123456789.-_", name.size()) != other.npos) continue;
    std::error_code gone;
    const auto written = fs::last_write_time(it->path(), gone);
    if (!gone) found.emplace_back(written, (folder / other).string());
  }
  std::sort(found.begin(), found.end());
  std::vector<std::string> paths;
  for (auto& [written, each] : found) paths.push_back(std::move(each));
  return paths;
}

std::vector<Part> parts_behind(const std::string& path, const std::optional<Mark>& mark, bool look_for_rotated) {
  std::vector<Part> parts;
  auto current = open_to_read(path);
  if (mark && current && identity_of(current) == mark->file && mark->fits(current)) {
    parts.push_back({std::move(current), *mark});
    return parts;
  }
  auto begun = mark ? mark->begun + 1 : 0;
  if (mark && look_for_rotated) {
    const auto rotated = rotated_from(path);
    std::vector<OpenFile> opened;
    for (auto& each : rotated) opened.push_back(open_to_read(each));
    auto rest = std::find_if(opened.begin(), opened.end(), [&](auto& each) { return each && identity_of(each) == mark->file && mark->fits(each); });
    // One that was copied and emptied: the newest copy that goes on where we were.
    if (rest == opened.end() && mark->tail > 0) {
      const auto copy = std::find_if(opened.rbegin(), opened.rend(), [&](auto& each) { return each && mark->fits(each); });
      if (copy != opened.rend()) rest = std::prev(copy.base());
    }
    for (auto it = rest; it != opened.end(); ++it) {
      if (!*it) continue;
      auto from = it == rest ? *mark : Mark{.file = identity_of(*it), .begun = begun++};
      parts.push_back({std::move(*it), std::move(from)});
    }
  }
  auto from = Mark{.file = identity_of(current), .begun = begun};
  parts.push_back({std::move(current), std::move(from)});
  return parts;
}

}  // namespace flexi::connectors::file
