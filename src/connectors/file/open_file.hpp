// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace flexi::connectors::file {

/// An open file, closed with this.
class OpenFile {
 public:
  OpenFile() = default;
  explicit OpenFile(int fd) : fd_(fd) {}
  OpenFile(OpenFile&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  OpenFile& operator=(OpenFile&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~OpenFile();
  explicit operator bool() const { return fd_ >= 0; }
  int fd() const { return fd_; }

 private:
  int fd_ = -1;
};

/// What tells a file from every other, also from a later one of the same name or number: device, inode, and when it was born. Renamed it stays the same.
/// @return empty: it is not there
std::string identity_of(const OpenFile& file);
std::string identity_of(const std::string& path);
std::int64_t size_of(const OpenFile& file);
/// As far as there are so many.
std::string bytes_at(const OpenFile& file, std::int64_t offset, std::size_t count);
/// @return how many bytes were written; if not all, errno says why
std::size_t write_all(const OpenFile& file, std::string_view bytes);
std::uint32_t checksum_of(std::string_view bytes);

/// How far a source has read.
struct Mark {
  std::string file{};       ///< identity_of() it
  std::uint64_t begun = 0;  ///< how many files the source had begun before it: one that is emptied and written anew is another
  std::int64_t offset = 0;
  std::size_t tail = 0;  ///< so many bytes before the offset have this checksum, unless the file was written anew
  std::uint32_t checksum = 0;

  /// @param read what stands right before the offset
  void move_to(std::int64_t to, std::string_view read);
  bool fits(const OpenFile& opened) const;
  std::string str() const;
  static std::optional<Mark> parse(const std::string& text);
};

/// What was made of `path` when it was rotated: "orders.jsonl.1", "orders.jsonl-20261221", "orders.jsonl.2026-12-21", last written last.
/// What is compressed is no text any more.
std::vector<std::string> rotated_from(const std::string& path);

struct Part {
  OpenFile file;
  Mark from;
};
/// What is to be read behind `mark`, oldest first: the rest of its file, where it was rotated meanwhile, all that were rotated later, and `path` itself,
/// which may be missing.
std::vector<Part> parts_behind(const std::string& path, const std::optional<Mark>& mark, bool look_for_rotated);

}  // namespace flexi::connectors::file
