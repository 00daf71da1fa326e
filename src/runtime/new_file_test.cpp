// SPDX-License-Identifier: Apache-2.0
#include "runtime/new_file.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/support/folder_test.hpp"
#include "tests/support/without_calls.hpp"

namespace flexi::runtime {
namespace {

namespace fs = std::filesystem;

class NewFile : public tests::FolderTest, public testing::WithParamInterface<tests::FailingCalls> {
 protected:
  NewFile() { std::ofstream(partial_()) << "whole"; }

  std::string partial_() const { return folder_ + "/saved.partial"; }
  std::string file_() const { return folder_ + "/saved"; }
  static std::string text_of(const std::string& file) {
    std::ifstream in(file);
    return {std::istreambuf_iterator<char>(in), {}};
  }
};

TEST_P(NewFile, GetsItsName) {
  EXPECT_TRUE(flexi::tests::run_without(GetParam(), [&] { return publish_file(partial_(), file_()).has_value(); }));
  EXPECT_EQ(text_of(file_()), "whole");
  EXPECT_FALSE(fs::exists(partial_()));
}

TEST_P(NewFile, ReplacesNone) {
  std::ofstream(file_()) << "another's";
  EXPECT_TRUE(flexi::tests::run_without(GetParam(), [&] {
    auto refused = publish_file(partial_(), file_());
    return !refused && refused.error().kind == core::ErrorKind::conflict;
  }));
  EXPECT_EQ(text_of(file_()), "another's");
  EXPECT_EQ(text_of(partial_()), "whole");
}

TEST_P(NewFile, LeavesNoEmptyOneWhereItFails) {
  fs::remove(partial_());
  EXPECT_TRUE(flexi::tests::run_without(GetParam(), [&] { return !rename_to_new(partial_(), file_()); }));
  EXPECT_FALSE(fs::exists(file_()));
}

INSTANTIATE_TEST_SUITE_P(FileSystems, NewFile,
                         testing::Values(flexi::tests::FailingCalls{}, flexi::tests::kNoHardLinks,
                                         flexi::tests::no_hard_links_nor_flags()));

}  // namespace
}  // namespace flexi::runtime
