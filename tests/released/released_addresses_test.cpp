// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fstream>
#include <sstream>

#include "runtime/text/gzip.hpp"
#include "tests/released/address_facts.hpp"
#include "tests/support/folder_test.hpp"

namespace flexi::tests {
namespace {

class ReleasedAddresses : public FolderTest, public ::testing::WithParamInterface<std::string> {};

TEST_P(ReleasedAddresses, KeepTheirMeaningAndStoredNames) {
  constexpr std::size_t kMaxRecordingBytes = 16 << 20;
  std::ostringstream packed;
  packed << std::ifstream(FLEXI_RELEASED_FOLDER "/" + GetParam() + "/addresses.jsonl.gz", std::ios::binary).rdbuf();
  std::istringstream recording(runtime::gunzip(packed.str(), kMaxRecordingBytes).value());
  prepare_for_addresses(folder_);
  int count = 0;
  for (std::string line; std::getline(recording, line); ++count) {
    const auto row = boost::json::parse(line);
    const std::string url(row.at("address").as_string());
    auto facts = address_facts(url);
    for (const auto& fact : row.at("facts").as_object())
      EXPECT_EQ(boost::json::serialize(facts[fact.key()]), boost::json::serialize(fact.value()))
          << fact.key() << " of " << url;
  }
  EXPECT_GT(count, 1000);
}

INSTANTIATE_TEST_SUITE_P(Versions, ReleasedAddresses,
                         ::testing::Values("eb534be1", "df10e19e", "acdd3a7e", "09492ee8", "f8354382"));

}  // namespace
}  // namespace flexi::tests
