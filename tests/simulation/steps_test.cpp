// SPDX-License-Identifier: Apache-2.0
// Steps with 0 to 3 outputs feed a table and a chained action, in seeded schedules with crashes, a full disk, outages
// and a small quota. The steps are also removed and added again. In most schedules they may run before the commit.
#include <gmock/gmock.h>

#include "tests/simulation/fakes.hpp"
#include "tests/simulation/seeds.hpp"

namespace flexi::simulation {
namespace {

using namespace std::chrono_literals;

class StepsWorld {
 public:
  using Defect = std::function<void(core::Transaction&)>;

  explicit StepsWorld(std::uint64_t seed, Defect defect = {})
      : scheduler_(seed), defect_(std::move(defect)), is_parallel_(seed % 4 > 0), retains_(seed % 4 == 3) {
    if (is_parallel_ && seed % 3 > 0) quota_ = 1000;
    journal_.on_commit = [this](const core::Transaction& transaction) { return commit(transaction); };
  }

  /// @return the first violation; empty if there is none
  std::string run() {
    restart();
    for (int event = 0; event < 80; ++event) random_event();
    faulty_ = false;
    has_steps_ = true;
    restart();
    settle();
    for (const auto& table : tables_) check(is_in_order(table.values), "the order has changed");
    check_contents();
    is_corrected_ = true;
    check(pipeline_->sweep({.before = scheduler_.now()}, {}).has_value(), "dead letters cannot be replayed");
    settle();
    check_contents();
    for (const auto stored = journal_.load(); const auto& cursor : stored.value().cursors)
      check(cursor.counts.pending == 0 && cursor.counts.pending_bytes == 0, "a backlog is left");
    check(retains_ || InterceptedJournal::rows_of("journal_batches") == 0,
          "delivered batches are kept without retention");
    return violation_;
  }

  /// Those that were finished in the transaction that accepted them.
  std::int64_t early_inputs() const { return early_inputs_; }

  /// The steps crash the process whenever they get this message.
  /// @return the reasons of the dead letters
  std::vector<std::string> run_with_poison(int message) {
    faulty_ = false;
    is_corrected_ = true;
    poison_ = message;
    restart();
    for (int event = 0; event < 600; ++event) random_event();
    EXPECT_EQ(through_steps_.size(), kMessages);
    std::vector<std::string> reasons;
    for (const auto rows = journal_.list_held({.limit = kMessages}); const auto& row : rows.value())
      reasons.push_back(std::string(core::Entry::decode(row.entry).record.value_bytes()) + ": " + row.reason);
    return reasons;
  }

  /// How many inputs are still stored once the steps have finished, although no destination takes anything.
  std::size_t inputs_kept_in_an_outage() {
    faulty_ = false;
    is_down_ = is_corrected_ = true;
    quota_ = 1000;
    restart();
    settle();
    std::size_t count = kMessages - through_steps_.size();
    for (const auto rows = journal_.list_batches(1, 0, 1000); const auto& row : rows.value())
      count += row.targets.size() == 1;
    return count;
  }

 private:
  static constexpr int kMessages = 16;
  struct Table {
    std::vector<std::string> values{};
    std::set<std::string> ids{};
    std::uint64_t next_offset = 0;
  };

  bool fault(unsigned percent) { return faulty_ && scheduler_.random() % 100 < percent; }
  void check(bool holds, const char* violation) {
    if (!holds && violation_.empty()) violation_ = violation;
  }

  bool is_rejected(int message) const { return !is_corrected_ && message % 7 == 6; }
  /// The first two are equal, so only their ids tell them apart.
  static std::vector<std::string> outputs_of(int message) {
    std::vector<std::string> outputs(message % 4, std::to_string(message) + ".1");
    if (outputs.size() == 3) outputs.back().back() = '2';
    return outputs;
  }

  std::vector<pipeline::FlowSpec> specs() {
    const auto table = [this](const char* action, Table& target) {
      const auto deliver = [this, &target](const core::Delivery& delivery) { return store(target, delivery); };
      return pipeline::DestinationSpec{.identity = named(action, "table"),
                                       .ordered = std::make_shared<ScriptedDestination>(deliver, 2)};
    };
    pipeline::FlowSpec orders{
        .action = "orders",
        .sources = {scripted_source(named("orders", "in"), false, [this](auto& intake) { return read(intake); })},
        .destinations = {table("orders", tables_[0]), {.identity = named("orders", "next"), .action = "archive"}}};
    if (retains_) orders.retention = {24h, 1 << 20};
    const auto script = [this](int message) -> Result<std::vector<std::string>> {
      crashed_ |= message == poison_;
      if (fault(30)) scheduler_.run_one();
      if (fault(is_parallel_ ? 2 : 15)) return core::unavailable("the service is down");
      if (is_rejected(message)) return core::invalid_argument("no such field");
      return outputs_of(message);
    };
    if (has_steps_)
      orders.destinations.push_back(scripted_steps("orders", 1 + scheduler_.random() % 3, script, is_parallel_));
    return {orders, {.action = "archive", .destinations = {table("archive", tables_[1])}}};
  }

  void restart() {
    static runtime::Metrics metrics;
    do {
      pipeline_.reset();
      crashed_ = false;
      pipeline_ =
          pipeline::Pipeline::open({journal_, scheduler_, runtime::LogSink::none(), metrics, {.max_messages = quota_}})
              .value();
    } while (!pipeline_->configure(specs()));
    pipeline_->start_sources();
  }

  void random_event() {
    if (fault(5)) {
      has_steps_ = !has_steps_;
      crashed_ |= !pipeline_->configure(specs());
    } else if (fault(2) || !scheduler_.run_one()) {
      scheduler_.advance(2s);
    }
    if (crashed_) restart();
  }

  void settle() {
    for (int idle = 0, steps = 0; idle < 3 && steps < 3000; ++steps) {
      if (scheduler_.run_one()) continue;
      idle = std::exchange(has_moved_, false) ? 0 : idle + 1;
      scheduler_.advance(1min);
    }
  }

  Result<void> commit(core::Transaction transaction) {
    crashed_ |= fault(3);
    if (crashed_ || fault(8)) return core::unavailable("the disk is full");
    if (defect_) defect_(transaction);
    check(journal_.real->commit(transaction).has_value(), "the journal refuses a transaction");
    has_moved_ |= !transaction.batches.empty() || !transaction.deliveries.empty();
    if (!transaction.sources.empty() && !transaction.changes.empty()) observe_input(transaction);
    for (const auto& change : transaction.changes)
      check(change.added.accepted ==
                change.added.delivered + change.added.filtered + change.added.dead + change.added.pending,
            "a transaction does not add up");
    crashed_ = fault(3);
    return crashed_ ? Result<void>(core::unavailable("killed")) : core::ok();
  }

  void observe_input(const core::Transaction& transaction) {
    const auto cursors = journal_.load().value().cursors;
    const auto& change = transaction.changes.front();
    const bool is_for_steps =
        std::ranges::find(cursors, change.cursor, &core::CursorRow::id)->identity.kind == pipeline::kStepsKind;
    through_steps_.insert(through_steps_.end(), change.added.accepted, is_for_steps);
    check(std::to_string(through_steps_.size()) == transaction.sources.front().checkpoint,
          "the checkpoint differs from what was accepted");
    const auto early = change.added.accepted - change.added.pending;
    early_inputs_ += early;
    std::int64_t written = 0, with_outcome = 0;
    for (const auto& row : transaction.batches)
      if (row.targets.size() == 1) written += std::ssize(*row.batch);
    for (const auto& row : transaction.deliveries) with_outcome += static_cast<std::int64_t>(row.end - row.first);
    check(early == 0 || (written == (retains_ ? early : 0) && with_outcome == written),
          "finished inputs are not stored as the retention says");
  }

  Result<void> read(core::Intake& intake) {
    intake.report_connected();
    std::uint64_t next = intake.checkpoint().empty() ? 0 : std::stoull(intake.checkpoint());
    const auto end = std::min<std::uint64_t>({kMessages, next + intake.capacity(), next + 3});
    while (next < end) {
      intake.add({.value = std::to_string(next)}, {"partition", next});
      ++next;
      if (next < end && (quota_ < kMessages || scheduler_.random() % 2 == 0)) continue;
      intake.push(std::to_string(next));
      if (fault(50)) scheduler_.run_one();
    }
    return core::unavailable("that is all for now");
  }

  Result<void> store(Table& table, const core::Delivery& delivery) {
    for (auto& record : delivery.records) {
      if (crashed_ || is_down_ || fault(15)) return core::unavailable("down");
      if (record.offset >= table.next_offset) {
        check(table.ids.emplace(record.id).second, "an id is stored twice");
        table.values.emplace_back(record.record.value_bytes());
        table.next_offset = record.offset + 1;
      }
      record.stored = true;
    }
    return core::ok();
  }

  /// Only the parked backlog of removed steps may be overtaken, by messages that have not passed them.
  static bool is_in_order(const std::vector<std::string>& values) {
    double latest = 0, latest_output = 0;
    for (const auto& value : values) {
      const bool is_output = value.contains('.');
      const double number = std::stod(value);
      if (number < (is_output ? std::exchange(latest_output, number) : latest)) return false;
      latest = std::max(latest, number);
    }
    return true;
  }

  void check_contents() {
    check(through_steps_.size() == kMessages, "the source has not been read once");
    std::multiset<std::string> expected;
    for (int message = 0; message < std::ssize(through_steps_); ++message) {
      if (!through_steps_[message]) expected.insert(std::to_string(message));
      else if (!is_rejected(message)) std::ranges::move(outputs_of(message), std::inserter(expected, expected.end()));
    }
    for (const auto& table : tables_)
      check(std::multiset(table.values.begin(), table.values.end()) == expected,
            "a table lacks outputs, or has others");
  }

  ManualScheduler scheduler_;
  InterceptedJournal journal_;
  const Defect defect_;
  const bool is_parallel_, retains_;
  std::int64_t early_inputs_ = 0;
  int poison_ = -1;
  std::array<Table, 2> tables_;
  std::vector<bool> through_steps_;  ///< by message
  std::int64_t quota_ = 5;
  bool faulty_ = true, has_steps_ = true, is_corrected_ = false, is_down_ = false, crashed_ = false, has_moved_ = false;
  std::string violation_;
  std::unique_ptr<pipeline::Pipeline> pipeline_;
};

TEST(StepsSimulation, RandomSchedulesCommitEachOutputOnce) {
  const auto first = first_seed(), count = schedule_count(150);
  std::int64_t early_inputs = 0;
  for (auto seed = first; seed < first + count; ++seed) {
    StepsWorld world(seed);
    ASSERT_EQ(world.run(), "") << "FLEXI_SIMULATION_SEED=" << seed;
    early_inputs += world.early_inputs();
  }
  EXPECT_GE(early_inputs, count / 4 * 4);
}

TEST(StepsSimulation, ARecordThatCrashesTheStepsBeforeItsCommitBecomesADeadLetter) {
  StepsWorld world(1);
  EXPECT_THAT(world.run_with_poison(11), testing::ElementsAre(testing::StartsWith("11: internal: the process died")));
  EXPECT_GT(world.early_inputs(), 0);
}

TEST(StepsSimulation, CatchesOutputsThatAreCommittedWithoutTheCursor) {
  const auto defect = [](core::Transaction& transaction) {
    for (auto& change : transaction.changes)
      if (!transaction.batches.empty()) change.progress.reset();
  };
  std::string violation;
  for (std::uint64_t seed = 0; seed < 200 && violation != "an id is stored twice"; seed += 4)
    violation = StepsWorld(seed, defect).run();
  EXPECT_EQ(violation, "an id is stored twice");
}

TEST(StepsSimulation, ABacklogOfOutputsDoesNotKeepTheirInputs) {
  EXPECT_EQ(StepsWorld(0).inputs_kept_in_an_outage(), 0U);
}

}  // namespace
}  // namespace flexi::simulation
