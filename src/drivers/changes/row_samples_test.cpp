// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/row_samples.hpp"

#include <gtest/gtest.h>

namespace flexi::drivers::changes {
namespace {

struct RowSamplesTest : testing::Test {
  /// Leaves the transaction open. The sampled row has the digest `before`, and then `after`.
  void write(const std::string& table, std::uint64_t before, std::uint64_t after) {
    auto row = before;
    const RowSamples::Reader reader{.definition = 7, .read = [&row](const std::string& query) {
                                      EXPECT_EQ(query, "SELECT \"a\"\nb");
                                      return core::Result<std::optional<std::uint64_t>>(std::optional(row));
                                    }};
    samples.begin(true);
    EXPECT_TRUE(!samples.note(table, {.kind = ChangeEvent::Kind::upsert}, outgoing) || samples.check(table, reader));
    row = after;
    EXPECT_TRUE(samples.take(table, reader, "SELECT \"a\"\nb"));
  }

  core::Outgoing outgoing{};
  int warnings = 0;
  RowSamples samples{[this](const std::string&) { ++warnings; }};
};

TEST_F(RowSamplesTest, KeepsItsStoredFormat) {
  const std::string stored = R"({"u":"7 18446744073709551615 SELECT \"a\"\nb","t":"7 1 SELECT \"a\"\nb"})";
  samples.resume(stored);
  EXPECT_EQ(samples.str(), stored);
  write("t", 1, 2);
  EXPECT_EQ(warnings, 0);
  write("u", 1, 2);
  EXPECT_EQ(warnings, 1);
}

TEST_F(RowSamplesTest, ARollbackKeepsTheCommittedSample) {
  write("t", 0, 1);
  samples.commit();
  write("t", 1, 2);
  write("t", 1, 2);
  EXPECT_EQ(warnings, 0);
  write("t", 2, 3);
  EXPECT_EQ(warnings, 1);
}

TEST_F(RowSamplesTest, AConstantWriterCausesFewWarnings) {
  for (int turn = 0; turn < 1'000; ++turn) {
    write("t", 0, 1);
    samples.commit();
  }
  EXPECT_EQ(warnings, 21);
}

TEST_F(RowSamplesTest, StoresOnlyTheNewest) {
  for (int table = 0; table < 5'000; ++table) {
    write(std::to_string(table), 0, 1);
    samples.commit();
  }
  samples.resume(samples.str());
  write("0", 0, 1);
  EXPECT_EQ(warnings, 0);
  write("4999", 0, 1);
  EXPECT_EQ(warnings, 1);
}

}  // namespace
}  // namespace flexi::drivers::changes
