// SPDX-License-Identifier: Apache-2.0
// Steps with 0 to 3 outputs feed a table and a chained action, in seeded schedules with crashes, a full disk, outages
// and a small quota. The steps are also removed and added again.
#include <gmock/gmock.h>

#include "tests/simulation/fakes.hpp"
#include "tests/simulation/seeds.hpp"

namespace flexi::simulation {
namespace {

using namespace std::chrono_literals;

class StepsWorld {
 public:
  using Defect = std::function<void(core::Transaction&)>;

  explicit StepsWorld(std::uint64_t seed, Defect defect = {}) : scheduler_(seed), defect_(std::move(defect)) {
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
    check(InterceptedJournal::rows_of("journal_batches") == 0, "delivered batches are kept without retention");
    return violation_;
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
    if (has_steps_)
      orders.destinations.push_back(scripted_steps("orders", 1 + scheduler_.random() % 3,
                                                   [this](int message) -> Result<std::vector<std::string>> {
                                                     if (fault(30)) scheduler_.run_one();
                                                     if (fault(15)) return core::unavailable("the service is down");
                                                     if (is_rejected(message))
                                                       return core::invalid_argument("no such field");
                                                     return outputs_of(message);
                                                   }));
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
    } else if (!scheduler_.run_one()) {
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
    for (const auto& row : transaction.batches)
      for (std::size_t i = 0; !transaction.sources.empty() && i < row.batch->size(); ++i)
        through_steps_.push_back(row.targets.size() == 1);
    for (const auto& change : transaction.changes)
      check(change.added.accepted ==
                change.added.delivered + change.added.filtered + change.added.dead + change.added.pending,
            "a transaction does not add up");
    crashed_ = fault(3);
    return crashed_ ? Result<void>(core::unavailable("killed")) : core::ok();
  }

  Result<void> read(core::Intake& intake) {
    intake.report_connected();
    std::uint64_t next = intake.checkpoint().empty() ? 0 : std::stoull(intake.checkpoint());
    const auto end = std::min<std::uint64_t>({kMessages, next + intake.capacity(), next + 3});
    if (next < end) {
      for (; next < end; ++next) intake.add({.value = std::to_string(next)}, {"partition", next});
      intake.push(std::to_string(next));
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
      const bool is_output = value.find('.') != value.npos;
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
  std::array<Table, 2> tables_;
  std::vector<bool> through_steps_;  ///< by message
  std::int64_t quota_ = 5;
  bool faulty_ = true, has_steps_ = true, is_corrected_ = false, is_down_ = false, crashed_ = false, has_moved_ = false;
  std::string violation_;
  std::unique_ptr<pipeline::Pipeline> pipeline_;
};

TEST(StepsSimulation, RandomSchedulesCommitEachOutputOnce) {
  const auto first = first_seed(), count = schedule_count(150);
  for (auto seed = first; seed < first + count; ++seed)
    ASSERT_EQ(StepsWorld(seed).run(), "") << "FLEXI_SIMULATION_SEED=" << seed;
}

TEST(StepsSimulation, CatchesOutputsThatAreCommittedWithoutTheCursor) {
  const auto defect = [](core::Transaction& transaction) {
    for (auto& change : transaction.changes)
      if (!transaction.batches.empty()) change.progress.reset();
  };
  std::string violation;
  for (std::uint64_t seed = 0; seed < 50 && violation != "an id is stored twice"; ++seed)
    violation = StepsWorld(seed, defect).run();
  EXPECT_EQ(violation, "an id is stored twice");
}

TEST(StepsSimulation, ABacklogOfOutputsDoesNotKeepTheirInputs) {
  EXPECT_EQ(StepsWorld(0).inputs_kept_in_an_outage(), 0U);
}

}  // namespace
}  // namespace flexi::simulation
