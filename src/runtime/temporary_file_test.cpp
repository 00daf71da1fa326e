// SPDX-License-Identifier: Apache-2.0
#include "runtime/temporary_file.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <string>
#include <thread>
#include <vector>

namespace flexi::runtime {
namespace {

constexpr std::size_t kPieceBytes = 1 << 20, kPieces = 40;

/// Of this process's open files without a name.
std::size_t unnamed_bytes() {
  std::size_t bytes = 0;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    struct stat status{};
    if (::stat(entry.path().c_str(), &status) == 0 && status.st_nlink == 0)
      bytes += static_cast<std::size_t>(status.st_size);
  }
  return bytes;
}

std::string piece(std::size_t number) { return std::string(kPieceBytes + number, static_cast<char>(number)); }

TEST(ExtentFileTest, ReleasedPiecesFreeTheirSpaceAndLeaveTheOthers) {
  const auto before = unnamed_bytes();
  ExtentFile file;
  std::vector<ExtentFile::Extent> extents;
  for (std::size_t i = 0; i < kPieces; ++i) extents.push_back(file.append(piece(i)).value());
  EXPECT_GE(unnamed_bytes() - before, kPieces * kPieceBytes);

  const auto is_kept = [](std::size_t number) { return number == 3 || number == kPieces - 1; };
  for (std::size_t i = 0; i < kPieces; ++i)
    if (!is_kept(i)) file.release(extents[i]);
  EXPECT_LT(unnamed_bytes() - before, kPieces * kPieceBytes / 2);
  std::string bytes;
  for (const auto number : {std::size_t{3}, kPieces - 1}) {
    ASSERT_TRUE(file.read(extents[number], bytes));
    EXPECT_TRUE(bytes == piece(number));
  }
}

TEST(ExtentFileTest, ThreadsAppendAndReadAtOnce) {
  ExtentFile file(temporary_folder() + "/no/such/folder");
  const auto work = [&file](std::size_t first) {
    std::string bytes;
    for (auto number = first; number < kPieces; number += 2) {
      const auto extent = file.append(piece(number)).value();
      EXPECT_TRUE(file.read(extent, bytes) && bytes == piece(number));
      file.release(extent);
    }
  };
  const std::jthread other(work, 1);
  work(0);
}

}  // namespace
}  // namespace flexi::runtime
