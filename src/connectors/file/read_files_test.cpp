// SPDX-License-Identifier: Apache-2.0
#include <malloc.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "connectors/file/file_reading.hpp"
#include "tests/support/folder_test.hpp"

namespace flexi::connectors::file {
namespace {

std::int64_t allocated_bytes() {
  const auto heap = ::mallinfo2();
  return static_cast<std::int64_t>(heap.uordblks + heap.hblkhd);
}

/// Counts the bytes that the source has allocated whenever it pushes. Unlike resident memory, they depend on no timing.
struct MeasuringIntake final : core::Intake {
  std::string saved;
  std::int64_t records = 0, most_bytes = 0;
  bool is_caught_up = false;

  bool add(const core::Record&, const core::Origin&) override { return ++records % 100 != 0; }
  bool push(std::string_view checkpoint) override {
    most_bytes = std::max(most_bytes, allocated_bytes() - static_cast<std::int64_t>(saved.capacity()));
    saved = checkpoint;
    return true;
  }
  std::size_t capacity() const override { return 100; }
  std::uint64_t committed_count() const override { return 0; }
  bool wait_committed(std::uint64_t, std::chrono::milliseconds) override { return true; }
  bool flush(std::chrono::milliseconds) override { return true; }
  std::string checkpoint() const override { return saved; }
  bool needs_dedup_keys() const override { return false; }
  bool sleep(std::chrono::milliseconds) override { return !is_caught_up; }
  bool stopping() const override { return is_caught_up; }
  void report_connected() override {}
  void report_lost(std::uint64_t, std::string_view) override {}
  void report_caught_up() override { is_caught_up = true; }
};

struct FolderMemory : tests::FolderTest {
  /// Adds partitions up to this number, and reads them all.
  /// @return the most bytes that this took
  std::int64_t read(int files, bool follow) {
    for (; written < files; ++written) {
      const auto partition = folder_ + "/day=" + std::to_string(written / 10);
      std::filesystem::create_directories(partition);
      std::ofstream(partition + "/part-" + std::to_string(written % 10) + ".jsonl") << "{}\n";
    }
    MeasuringIntake intake;
    const auto before = allocated_bytes();
    EXPECT_TRUE(read_files(folder_, {.follow = follow}, intake));
    EXPECT_EQ(intake.records, files);
    return intake.most_bytes - before;
  }

  int written = 0;
};

TEST_F(FolderMemory, AFileTakesLittleMoreThanItsEncodedMark) {
  const auto few = read(500, false), many = read(4000, false);
  if (few <= 0) GTEST_SKIP() << "a sanitizer has replaced the allocator";
  // This includes the pushed checkpoint, and capacity that is never touched.
  EXPECT_LT((many - few) / 3500, 200);
}

TEST_F(FolderMemory, AFollowedFileKeepsNoBuffer) {
  const auto few = read(100, true), many = read(400, true);
  if (few <= 0) GTEST_SKIP() << "a sanitizer has replaced the allocator";
  EXPECT_LT((many - few) / 300, 8000);
}

}  // namespace
}  // namespace flexi::connectors::file
