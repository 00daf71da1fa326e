// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>
#include <stdlib.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <system_error>

namespace flexi::tests {

/// A test with a folder of its own, which goes with it.
class FolderTest : public ::testing::Test {
 protected:
  FolderTest() : folder_(::testing::TempDir() + "flexi-test-XXXXXX") {
    if (!::mkdtemp(folder_.data()))
      throw std::filesystem::filesystem_error("no temporary folder", folder_,
                                              std::error_code(errno, std::generic_category()));
  }
  ~FolderTest() override { std::filesystem::remove_all(folder_); }

  std::string folder_;
};

}  // namespace flexi::tests
