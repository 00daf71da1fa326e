// SPDX-License-Identifier: Apache-2.0
// The engine on a store in memory, which fails at random.

#include "tables/write/destination.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <random>

#include "core/batch.hpp"
#include "drivers/changes/postgres/cell_rows.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::tables {

namespace {

using core::Result;

/// One table with the column n.
struct MemoryDatabase {
  std::vector<std::string> rows;
  WriterCursors cursors;
};

/// It refuses numbers that end in 7, and like a server does not say which row had one. It sometimes declines cells.
class MemoryTable final : public TargetTable {
 public:
  explicit MemoryTable(std::vector<std::string>& rows) : rows_(rows) {}
  const TableDefinition& definition() const override { return definition_; }
  Result<void> check_key(const Key&) override { return core::ok(); }
  Result<void> write(const Row& row, Operation) override {
    rows_.emplace_back(row.cells.front().value.text);
    return core::ok();
  }
  Result<bool> begin_cells(const drivers::changes::CellLayout&) override { return rows_.size() % 5 != 4; }
  Result<void> write_cells(std::string_view row) override {
    rows_.emplace_back(row.substr(0, row.find('\n')));
    return core::ok();
  }
  Result<void> flush() override {
    if (std::ranges::any_of(rows_, [](auto& row) { return row.ends_with('7'); }))
      return core::invalid_argument("seven");
    return core::ok();
  }
  Result<bool> remove_one(const Row&) override { return false; }
  Result<std::string> sample_query(const Row&) override { return std::string(); }
  std::optional<std::uint64_t> sample_definition(SampleKind) const override { return {}; }

 private:
  std::vector<std::string>& rows_;
  const TableDefinition definition_{
      .name = "t", .columns = {{.name = "n", .rules = {.type = Type::integer}}}, .fold = runtime::in_lower_case};
};

class MemoryStore final : public TableStore {
 public:
  MemoryStore(MemoryDatabase& disk, std::mt19937* faults) : disk_(disk), faults_(faults) {}
  Traits traits() const override { return {.fires_triggers = true}; }
  bool takes_cells() const override { return true; }
  Result<void> connect(const core::Diagnostics&) override { return may_fail(); }
  Result<bool> connect_to_probe() override { return true; }
  void disconnect() override {}
  Result<void> begin() override {
    open_ = disk_;
    return may_fail();
  }
  Result<Counts> finish_writes() override { return Counts(); }
  Result<void> commit() override {
    FLEXI_TRY(may_fail());
    disk_ = open_;
    return may_fail();
  }
  Result<void> roll_back() override { return may_fail(); }
  Result<WriterCursors> load_cursors(const std::string& prefix) override {
    auto cursors = open_.cursors;
    std::erase_if(cursors, [&prefix](auto& row) { return !row.first.starts_with(prefix); });
    return cursors;
  }
  Result<void> save_cursor(const std::string& name, const WriterCursor& cursor) override {
    open_.cursors[name] = cursor;
    return may_fail();
  }
  Result<std::unique_ptr<TargetTable>> open(const std::string&, const Schema*) override {
    return std::unique_ptr<TargetTable>(std::make_unique<MemoryTable>(open_.rows));
  }
  Result<RegistryEntry> load_entry(const std::string&) override { return RegistryEntry(); }
  Result<bool> has_rows(const std::string&) override { return !open_.rows.empty(); }

  Result<void> save_entry(const std::string&, const RegistryEntry&) override { return no_ddl(); }
  core::Error missing_table(const std::string&) override { return no_ddl(); }
  Result<std::vector<SampleDigest>> read_samples(std::span<const std::string>) override { return no_ddl(); }
  Result<TableDefinition> describe(const std::string&) override { return no_ddl(); }
  Result<void> clear(const std::string&) override { return no_ddl(); }
  Result<void> check_new_column(std::string_view, std::size_t) const override { return no_ddl(); }
  Result<void> alter(const TableDefinition&, const Alteration&) override { return no_ddl(); }
  Result<void> rename_columns(const std::string&, const Renames&) override { return no_ddl(); }
  std::string quote(std::string_view name) const override { return std::string(name); }
  std::string clear_statement(const std::string&) const override { return {}; }
  std::string cursor_statement(const std::string&, std::int64_t) const override { return {}; }

 private:
  static core::Error no_ddl() { return core::unimplemented("the table is fixed"); }
  Result<void> may_fail() {
    if (faults_ && (*faults_)() % 12 == 0) return core::unavailable("the connection is lost");
    return core::ok();
  }

  MemoryDatabase &disk_, open_;
  std::mt19937* const faults_;
};

class TableEngine : public testing::Test {
 protected:
  using Rows = std::vector<std::string>;

  std::unique_ptr<core::Destination> start(const char* apply, std::mt19937* faults = nullptr) {
    return make_table_destination("memory", {.table = "t", .apply = apply},
                                  std::make_unique<MemoryStore>(disk, faults));
  }

  core::Outgoing record(std::size_t offset, std::string value, int accepted_millis = 1) {
    return {.record = {.value = texts_.emplace_back(std::move(value))},
            .offset = offset,
            .accepted_at = core::Timestamp(std::chrono::milliseconds(accepted_millis))};
  }

  /// Delivers the insert of a row without a key, which holds the time of its commit.
  bool insert(core::Destination& mirror, const char* writer, std::size_t offset, int committed, int accepted) {
    const auto time = std::to_string(committed);
    auto change = record(offset,
                         R"({"op":"c","key":null,"after":{"n":)" + time +
                             R"(},"source":{"connector":"mysql","ts_ms":)" + time + "}}",
                         accepted);
    return mirror.deliver({.records = {&change, 1}, .writer = writer}) && change.stored;
  }

  MemoryDatabase disk;

 private:
  std::deque<std::string> texts_;
};

TEST_F(TableEngine, EachRowIsStoredOnceOrRejectedThroughFailuresAndCrashes) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    Rows values, good, bad, rejected;
    for (int n = 0; n < 60; ++n) {
      values.push_back(random() % 10 == 0 ? "x" : std::to_string(random() % 1000));
      (values.back() == "x" || values.back().ends_with('7') ? bad : good).push_back(values.back());
    }
    disk = {};
    auto destination = start("rows", &random);
    for (std::size_t next = 0; next < values.size();) {
      std::vector<core::Outgoing> batch;
      const auto end = std::min<std::size_t>(next + 1 + random() % 20, values.size());
      for (auto i = next; i < end; ++i) batch.push_back(record(i, R"({"n":")" + values[i] + R"("})"));
      (void)destination->deliver({.records = batch, .writer = "w-1"});
      if (random() % 4 == 0) {  // the process dies before it commits the outcomes
        destination = start("rows", &random);
        continue;
      }
      for (const auto& each : batch) {
        if (!each.finished()) break;
        if (each.rejection) rejected.push_back(values[next]);
        ++next;
      }
    }
    ASSERT_EQ(disk.rows, good) << "seed " << seed;
    ASSERT_EQ(rejected, bad) << "seed " << seed;
  }
}

TEST_F(TableEngine, RunsOfCellsAreStoredOnceHoweverTheyAreDividedAfterACrash) {
  drivers::changes::CellLayout cells{.native_types = {"text"}, .lsn = 1};
  cells.event.source = R"({"connector":"postgresql","table":"t")";
  cells.event.add({.name = "n"}, {}, false);
  const auto layout = cells.str();
  core::Batch stored;
  Rows values;
  for (int n = 0; n < 200; ++n) {
    const auto line = values.emplace_back(std::to_string(2 * n)) + "\n";
    stored.add({.record = {.value = line}, .schema = layout, .has_cells = true});
  }
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    disk = {};
    auto destination = start("changes", &random);
    for (std::uint64_t next = 0, split_until = 0, deliveries = 0; next < values.size(); ++deliveries) {
      ASSERT_LT(deliveries, 10'000U) << "seed " << seed;
      std::vector<core::Outgoing> batch;
      for (auto i = next; i < values.size() && batch.size() < 4; i = batch.back().last_offset() + 1) {
        auto& row = batch.emplace_back(record(i, std::string(stored.value_bytes(i))));
        row.schema = layout;
        row.has_cells = true;
        const auto size = static_cast<std::uint32_t>(std::min<std::size_t>(random() % 9, values.size() - i));
        if (size > 1 && i >= split_until) row.run = {&stored, static_cast<std::uint32_t>(i), size};
      }
      (void)destination->deliver({.records = batch, .writer = "w-1"});
      if (random() % 3 == 0) {
        destination = start("changes", &random);
        continue;
      }
      for (const auto& each : batch) {
        if (each.stored) next = each.last_offset() + 1;
        if (each.must_split) split_until = batch.back().last_offset() + 1;
      }
    }
    ASSERT_EQ(disk.rows, values) << "seed " << seed;
  }
}

TEST_F(TableEngine, RowsInCellsAreStoredOnceOrRejectedAsTheirJson) {
  const auto schema = Schema{.engine = "postgresql", .columns = {{.name = "n", .type = Type::integer}}}.str();
  drivers::changes::CellLayout cells{.encoding = drivers::changes::CellEncoding::binary_row, .native_types = {"text"}};
  cells.event.source = schema;
  cells.event.add({.name = "n"}, {}, false);
  const auto layout = cells.str();
  std::size_t stored_as_cells = 0;
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    core::Batch stored;
    Rows values, good, bad, rejected;
    for (int n = 0; n < 90; ++n) {
      const auto& value = values.emplace_back(std::to_string(10 * n + (random() % 30 == 0 ? 7 : 0)));
      (value.ends_with('7') ? bad : good).push_back(value);
      stored.add({.record = {.value = value}, .schema = layout, .has_cells = true});
    }
    disk = {};
    auto destination = start("rows", &random);
    for (std::uint64_t next = 0, split_until = 0, deliveries = 0; next < values.size(); ++deliveries) {
      ASSERT_LT(deliveries, 10'000U) << "seed " << seed;
      std::vector<core::Outgoing> batch;
      for (auto i = next; i < values.size() && batch.size() < 4; i = batch.back().last_offset() + 1) {
        const bool has_cells = destination->takes_cells() && random() % 8 != 0;
        auto& row = batch.emplace_back(record(i, has_cells ? values[i] : R"({"n":)" + values[i] + "}"));
        row.schema = has_cells ? layout : schema;
        row.has_cells = has_cells;
        const auto size = static_cast<std::uint32_t>(std::min<std::size_t>(random() % 6, values.size() - i));
        if (has_cells && size > 1 && i >= split_until) row.run = {&stored, static_cast<std::uint32_t>(i), size};
      }
      (void)destination->deliver({.records = batch, .writer = "w-1"});
      if (random() % 4 == 0) {
        destination = start("rows", &random);
        continue;
      }
      for (const auto& each : batch) {
        ASSERT_FALSE(each.has_cells && each.rejection) << "seed " << seed;
        if (each.rejection) rejected.push_back(values[each.offset]);
        if (each.finished()) next = each.last_offset() + 1;
        if (each.must_split) split_until = batch.back().last_offset() + 1;
        stored_as_cells += each.has_cells && each.stored ? 1 : 0;
      }
    }
    ASSERT_EQ(disk.rows, good) << "seed " << seed;
    ASSERT_EQ(rejected, bad) << "seed " << seed;
  }
  EXPECT_GT(stored_as_cells, 100U);
}

TEST_F(TableEngine, AFormerOwnerIsFenced) {
  const auto former = start("changes"), successor = start("changes");
  former->set_fence("w-1", 1);
  successor->set_fence("w-1", 2);
  EXPECT_TRUE(insert(*former, "w-1", 0, 10, 11));
  EXPECT_TRUE(insert(*successor, "w-1", 1, 20, 21));
  EXPECT_FALSE(insert(*former, "w-1", 2, 30, 31));
  EXPECT_EQ(disk.rows, (Rows{"10", "20"}));
}

TEST_F(TableEngine, ARestoredJournalRepeatsNoChange) {
  const char *before = "aaaaaaaa00000000-1", *after = "aaaaaaaa11111111-1";
  ASSERT_TRUE(insert(*start("changes"), before, 0, 10, 11));
  ASSERT_TRUE(insert(*start("changes"), before, 1, 20, 21));
  EXPECT_FALSE(insert(*start("changes"), before, 1, 20, 90)) << "a folder that was copied back keeps its epoch";
  const auto restored = start("changes");
  EXPECT_TRUE(insert(*restored, after, 0, 10, 11)) << "the backup's backlog";
  EXPECT_FALSE(insert(*restored, after, 1, 20, 90)) << "read again";
  EXPECT_TRUE(insert(*restored, after, 1, 80, 90)) << "new";
  EXPECT_EQ(disk.rows, (Rows{"10", "20", "80"}));
}

TEST_F(TableEngine, OtherJournalsAndDestinationsAreNoRestore) {
  for (const char* writer : {"aaaaaaaa00000000-11", "aaaaaaaa00000000-1", "bbbbbbbb00000000-1"})
    EXPECT_TRUE(insert(*start("changes"), writer, 0, 10, 11));
  EXPECT_EQ(disk.rows.size(), 3U);
}

}  // namespace

}  // namespace flexi::tables
