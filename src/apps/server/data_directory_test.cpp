// SPDX-License-Identifier: Apache-2.0
#include "apps/server/data_directory.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "tests/support/folder_test.hpp"

namespace flexi::apps {
namespace {

namespace fs = std::filesystem;

using DataDirectoryTest = tests::FolderTest;

TEST_F(DataDirectoryTest, OneServerAFolderAndNobodyElseReadsIt) {
  {
    auto first = DataDirectory::open(folder_ + "/data");
    ASSERT_TRUE(first);
    struct stat info {};
    ASSERT_EQ(::stat((folder_ + "/data").c_str(), &info), 0);
    EXPECT_EQ(info.st_mode & 0777, 0700u);
    auto second = DataDirectory::open(folder_ + "/data");
    EXPECT_EQ(second.error().kind, core::ErrorKind::conflict);
  }
  EXPECT_TRUE(DataDirectory::open(folder_ + "/data")) << "the lock must go with its holder";
}

TEST_F(DataDirectoryTest, AFolderThatCantBeMadeSaysSo) {
  std::ofstream(folder_ + "/file") << "not a folder";
  auto refused = DataDirectory::open(folder_ + "/file/data");
  EXPECT_EQ(refused.error().kind, core::ErrorKind::unavailable);
  EXPECT_NE(refused.error().message.find("FLEXI_DATA_DIR"), std::string::npos);
}

}  // namespace
}  // namespace flexi::apps
