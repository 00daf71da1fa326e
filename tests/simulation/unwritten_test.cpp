// SPDX-License-Identifier: Apache-2.0
// A source that can be read again feeds two tables, in seeded schedules with crashes, stops, a full disk and outages.
#include <gmock/gmock.h>

#include <numeric>

#include "pipeline/intake/batch_locator.hpp"
#include "pipeline/intake/batch_recovery.hpp"
#include "tests/simulation/fakes.hpp"
#include "tests/simulation/seeds.hpp"

namespace flexi::simulation {

namespace {

using namespace std::chrono_literals;

class RereadWorld {
 public:
  static constexpr int kMessages = 14;

  explicit RereadWorld(std::uint64_t seed) : scheduler_(seed) {
    journal_.on_commit = [this](const core::Transaction& transaction) { return commit(transaction); };
    restart();
  }

  void run_with_faults() {
    is_faulty_ = true;
    for (int event = 0; event < 60; ++event) {
      if (crashed_ || fault(2)) restart();
      if (fault(3)) scheduler_.advance(4s);
      if (!scheduler_.run_one()) scheduler_.advance(1s);
    }
    is_faulty_ = false;
    if (crashed_) restart();
  }

  void run_until_unwritten() {
    for (int step = 0; step < 100 && unwritten_rows() == 0; ++step)
      if (!scheduler_.run_one()) scheduler_.advance(300ms);
    ASSERT_GT(unwritten_rows(), 0);
  }

  void settle() {
    for (int round = 0; round < 8; ++round) {
      while (scheduler_.run_one()) continue;
      scheduler_.advance(1min);
    }
  }

  void crash() { crashed_ = true; }
  void restart() {
    static runtime::Metrics metrics;
    const auto source = source_spec();
    for (bool is_running = false; !is_running;) {
      pipeline_.reset();
      crashed_ = false;
      restored_rows += unwritten_rows();
      const auto restored = pipeline::restore_unwritten_batches(journal_, {.open = source.open});
      ASSERT_TRUE(restored || is_faulty_);
      if (!restored) continue;
      pipeline_ = pipeline::Pipeline::open({journal_, scheduler_, runtime::LogSink::none(), metrics}).value();
      is_running =
          pipeline_
              ->configure({{.action = "copy", .sources = {source}, .destinations = {table_spec(0), table_spec(1)}}})
              .has_value();
    }
    pipeline_->start_sources();
  }

  /// @param lost the messages that must be dead letters instead
  void expect_all_delivered(const std::set<int>& lost = {}) {
    settle();
    std::vector<int> expected(kMessages);
    std::iota(expected.begin(), expected.end(), 0);
    std::erase_if(expected, [&lost](int message) { return lost.contains(message); });
    for (const auto& table : tables_) EXPECT_EQ(table.messages, expected);
    const auto stored = journal_.load().value();
    for (const auto& cursor : stored.cursors) {
      const auto& counts = cursor.counts;
      EXPECT_THAT((std::array{counts.accepted, counts.delivered, counts.dead, counts.pending, counts.pending_bytes}),
                  testing::ElementsAre(kMessages, std::ssize(expected), std::ssize(lost), 0, 0));
    }
    EXPECT_EQ(stored.flows.at(0).bytes, 0);
  }

  static std::int64_t unwritten_rows() {
    return InterceptedJournal::rows_of("journal_batches WHERE typeof(data) = 'text'");
  }

  int changed_message = -1;
  bool is_down = false;
  std::int64_t restored_rows = 0;

 private:
  struct Table {
    std::vector<int> messages{};
    std::uint64_t next_offset = 0;
    Timestamp accepted_until{};
  };

  bool fault(unsigned percent) { return is_faulty_ && scheduler_.random() % 100 < percent; }

  Result<void> commit(const core::Transaction& transaction) {
    crashed_ |= fault(5);
    if (crashed_ || fault(5)) return core::unavailable("the disk is full");
    EXPECT_TRUE(journal_.real->commit(transaction));
    crashed_ = fault(5);
    return crashed_ ? Result<void>(core::unavailable("killed")) : core::ok();
  }

  /// Two messages fill a batch.
  pipeline::SourceSpec source_spec() {
    auto spec = scripted_source(named("copy", "in"), false, [this](core::Intake& intake) -> Result<void> {
      intake.report_connected();
      std::string value(520 << 10, ' ');
      for (int next = intake.checkpoint().empty() ? 0 : std::stoi(intake.checkpoint()); next < kMessages; ++next) {
        if (intake.stopping()) break;
        if (intake.capacity() == 0) return core::unavailable("that is all for now");
        value[0] = static_cast<char>(next);
        value[1] = next == changed_message ? '!' : ' ';
        const bool has_room =
            intake.add({.value = value}, {next < 9 ? "one" : "another", static_cast<std::uint64_t>(next)});
        if (!has_room) intake.push(std::to_string(next + 1));
      }
      return core::ok();
    });
    spec.is_rereadable = true;
    return spec;
  }

  pipeline::DestinationSpec table_spec(std::size_t index) {
    const auto store = [this, &table = tables_.at(index)](const core::Delivery& delivery) -> Result<void> {
      for (auto& record : delivery.records) {
        if (crashed_ || is_down || fault(4)) return core::unavailable("down");
        record.stored = true;
        if (record.offset < table.next_offset && record.accepted_at <= table.accepted_until) continue;
        table.messages.push_back(record.record.value_bytes().at(0));
        table.next_offset = record.offset + 1;
        table.accepted_until = record.accepted_at;
      }
      return core::ok();
    };
    return {.identity = named("copy", "table" + std::to_string(index)),
            .ordered = std::make_shared<ScriptedDestination>(store, 1 + 2 * index)};
  }

  ManualScheduler scheduler_;
  InterceptedJournal journal_;
  std::array<Table, 2> tables_;
  bool is_faulty_ = false, crashed_ = false;
  std::unique_ptr<pipeline::Pipeline> pipeline_;
};

TEST(UnwrittenBatches, RandomSchedulesDeliverEachRecordOnce) {
  std::int64_t restored_rows = 0;
  const auto first = first_seed(), count = schedule_count(40);
  for (auto seed = first; seed < first + count && !HasFailure(); ++seed) {
    SCOPED_TRACE("FLEXI_SIMULATION_SEED=" + std::to_string(seed));
    RereadWorld world(seed);
    world.run_with_faults();
    world.expect_all_delivered();
    restored_rows += world.restored_rows;
  }
  EXPECT_GE(restored_rows, count / 4);
}

TEST(UnwrittenBatches, AChangeAfterACrashMakesDeadLettersOfItsBatchOnly) {
  RereadWorld world(0);
  world.run_until_unwritten();
  world.crash();
  world.changed_message = 3;
  world.restart();
  world.expect_all_delivered({2, 3});
}

TEST(UnwrittenBatches, AStopWritesThem) {
  RereadWorld world(0);
  world.run_until_unwritten();
  world.changed_message = 3;
  world.restart();
  EXPECT_EQ(world.restored_rows, 0);
  world.expect_all_delivered();
}

TEST(UnwrittenBatches, AnOutageWritesThem) {
  RereadWorld world(0);
  world.run_until_unwritten();
  world.is_down = true;
  world.settle();
  EXPECT_EQ(world.unwritten_rows(), 0);
  world.crash();
  world.changed_message = 3;
  world.is_down = false;
  world.restart();
  world.expect_all_delivered();
}

TEST(BatchLocator, KeepsItsStoredFormat) {
  const pipeline::BatchLocator locator{1, 2, 300, 4, 5, 6, "a.csv", "file:*.csv", "at 7"};
  constexpr std::string_view kStored = "v1 AQKsAgQFBgVhLmNzdgpmaWxlOiouY3N2BGF0IDc=";
  EXPECT_EQ(locator.encode(), kStored);
  EXPECT_EQ(pipeline::BatchLocator::decode(kStored), locator);
  EXPECT_EQ(pipeline::BatchLocator::extend(1, {2, 3}), 0xa6a0c10d25df7441U);
}

}  // namespace

}  // namespace flexi::simulation
