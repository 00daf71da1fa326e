// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/row_samples.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <random>

#include "core/destination.hpp"
#include "core/diagnostics.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"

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
  core::Diagnostics diagnostics{std::make_shared<runtime::DiagnosticLog>([this](auto&) { ++warnings; })};
  RowSamples samples{diagnostics};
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

TEST_F(RowSamplesTest, KeepsTheStoredFormatOfEarlierSamples) {
  const std::string stored = R"({"u":"7 0 a","t":"7 1 b","u":"7 2 c"})";
  samples.resume(stored);
  EXPECT_EQ(samples.str(), stored);
}

/// A table of versions by key, whose queries are keys.
struct SampledTable {
  struct Change {
    std::string key;
    bool removes = false;
  };

  void apply(const std::vector<Change>& changes) {
    const RowSamples::Reader reader{.read = [this](const std::string& key) {
      ++reads;
      return core::Result<std::optional<std::uint64_t>>(std::optional<std::uint64_t>(rows.contains(key) ? rows.at(key)
                                                                                                        : 0));
    }};
    const std::vector<core::Outgoing> records(changes.size());
    samples.resume(samples.str());
    samples.begin(true);
    for (std::size_t index = 0; const auto& [key, removes] : changes) {
      const ChangeEvent event{.kind = removes ? ChangeEvent::Kind::remove : ChangeEvent::Kind::upsert,
                              .is_insert = !removes && !rows.contains(key),
                              .key = {{.text = key}}};
      EXPECT_TRUE(!samples.note("t", event, records[index++]) || samples.check("t", reader));
      if (removes) rows.erase(key);
      else rows[key] = ++version;
    }
    EXPECT_TRUE(samples.take("t", reader,
                             changes.at(static_cast<std::size_t>(samples.last_changes().at(0) - records.data())).key));
    samples.commit();
  }

  std::map<std::string, std::uint64_t> rows;
  std::uint64_t version = 0;
  int reads = 0, warnings = 0;
  core::Diagnostics diagnostics{std::make_shared<runtime::DiagnosticLog>([this](auto&) { ++warnings; })};
  RowSamples samples{diagnostics};
};

TEST(RowSamples, OwnChangesCauseNoWarningAndFewReads) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    SampledTable table;
    for (int turn = 0; turn < 500; ++turn) {
      std::vector<SampledTable::Change> changes(1 + random() % 3);
      for (auto& change : changes) change = {.key = std::to_string(random() % (2 + seed)), .removes = random() % 3 > 0};
      table.reads = 0;
      table.apply(changes);
      ASSERT_EQ(table.warnings, 0) << seed;
      ASSERT_LE(table.reads, 11) << seed;
    }
  }
}

TEST(RowSamples, RowsThatCameAndWentHideNoLostUpdate) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    SampledTable table;
    table.apply({{.key = "kept"}});
    const auto backup = table.rows;
    std::vector<SampledTable::Change> pending{{.key = "kept"}};
    for (auto count = random() % 20; count > 0; --count) {
      for (const bool removes : {false, true}) {
        if (random() % 2 == 0) table.apply(std::exchange(pending, {}));
        pending.push_back({.key = std::to_string(count), .removes = removes});
      }
    }
    table.apply(pending);
    table.rows = backup;
    table.apply({{.key = "next"}});
    EXPECT_EQ(table.warnings, 1) << seed;
  }
}

}  // namespace
}  // namespace flexi::drivers::changes
