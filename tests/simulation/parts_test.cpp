// SPDX-License-Identifier: Apache-2.0
// One action in parts, on a shared journal. The processes crash, freeze, are cut off, and restart with another
// parallelism, while the topic grows. The table checks each row as it arrives.
#include "pipeline/cluster/parts.hpp"

#include <gtest/gtest.h>

#include <deque>
#include <numeric>
#include <random>
#include <set>

#include "core/part_checkpoint.hpp"
#include "pipeline/cluster/part_locator.hpp"
#include "tests/simulation/seeds.hpp"
#include "tests/simulation/shared_fakes.hpp"

namespace flexi::simulation {
namespace {

using namespace std::chrono_literals;

class PartsWorld {
 public:
  struct Node {
    Node(SharedDatabase& database, std::uint64_t seed) : place(seed), scheduler(seed), link(database) {}
    std::uint64_t place;
    ManualScheduler scheduler;
    JournalLink link;
    bool is_frozen = false;
    std::unique_ptr<pipeline::Pipeline> pipeline{};
  };

  PartsWorld(std::uint64_t seed, std::size_t processes, std::size_t partitions, std::size_t parallelism)
      : random_(seed), parallelism_(parallelism), ends_(partitions), stored_(partitions) {
    database.observe = [](auto&) {};
    for (std::size_t i = 0; i < processes; ++i) start(nodes.emplace_back(database, processes * seed + i));
  }

  ~PartsWorld() {
    for (auto& node : nodes) kill(node);
  }

  static void kill(Node& node) {
    node.link.is_cut = true;
    node.pipeline.reset();
  }

  void produce() {
    for (auto& end : ends_) ++end;
  }

  /// @return as finish()
  std::string run_with_faults() {
    is_faulty_ = true;
    for (int event = 0; event < 60; ++event) random_event();
    is_faulty_ = false;
    for (auto& node : nodes) node.link.is_cut = false;
    return finish();
  }

  /// @return the first violation; empty if there is none
  std::string finish() {
    for (int round = 0; round < 100 && violation_.empty() && !is_complete(); ++round) pass(1s);
    if (violation_.empty() && !is_complete()) return "messages are lost, or the counts differ";
    return violation_;
  }

  /// @return whether the leases have stopped moving
  bool settle() {
    for (int round = 0; round < 10; ++round) {
      const auto before = database.last_token;
      pass(1s);
      if (database.last_token == before) return true;
    }
    return false;
  }

  void pass(std::chrono::milliseconds time) {
    database.now += time;
    for (auto& node : nodes) node.scheduler.advance(time);
    for (bool has_run = true; has_run;) {
      has_run = false;
      for (auto& node : nodes) has_run |= !node.is_frozen && node.scheduler.run_one();
      if (fault(5)) return;
    }
  }

  SharedDatabase database;
  std::deque<Node> nodes;
  int rereads = 0;

 private:
  struct Table final : core::Destination {
    Table(PartsWorld& owner, Node& host) : world(owner), node(host) {}
    void set_fence(std::string_view, std::uint64_t given) override { token = given; }
    Result<void> deliver(const core::Delivery& delivery) override {
      world.stall(node);
      if (world.fault(25)) return core::unavailable("down");
      auto& [fence, next] = world.cursors_[std::string(delivery.writer)];
      if (token < fence) return core::unavailable("fenced");
      fence = token;
      for (auto& record : delivery.records) {
        if (record.offset >= next) world.store(record.record);
        next = std::max(next, record.offset + 1);
        record.stored = true;
      }
      return core::ok();
    }
    PartsWorld& world;
    Node& node;
    std::uint64_t token = 0;
  };

  struct Topic final : core::Source, core::RereadableSource {
    explicit Topic(PartsWorld& owner) : ends(owner.ends_), rereads(owner.rereads) {}
    bool redelivers() const override { return true; }

    /// A run cannot block, so it ends with an error. The group's offsets stay at 0.
    Result<void> run(core::Intake& intake) override {
      intake.report_connected();
      const auto stored = core::PartCheckpoint::decode(intake.checkpoint());
      auto part = stored.value_or(core::PartCheckpoint());
      for (std::int32_t partition = 0; partition < std::ssize(ends); ++partition)
        if (part.owns(partition)) part.offsets.try_emplace({0, partition}, 0);
      if (stored) intake.push(part.encode());
      for (auto& [key, next] : part.offsets)
        for (; next < ends[key.partition]; ++next) add(intake, key.partition, next);
      intake.push(stored ? part.encode() : "");
      return core::unavailable("that is all for now");
    }

    Result<void> reread(const Ranges& ranges, core::Intake& intake) override {
      ++rereads;
      for (const auto& [partition, range] : ranges)
        for (auto offset = range.first; offset < range.end; ++offset) add(intake, partition, offset);
      return core::ok();
    }

    static void add(core::Intake& intake, std::int32_t partition, std::int64_t offset) {
      const auto name = std::to_string(partition), value = std::to_string(offset) + std::string(2048, ' ');
      intake.add({.value = value, .key = name}, {name, static_cast<std::uint64_t>(offset)});
    }

    const std::vector<std::int64_t>& ends;
    int& rereads;
  };

  bool fault(unsigned percent) { return is_faulty_ && random_() % 100 < percent; }

  void store(const core::Record& record) {
    const auto expected = stored_[std::stoul(std::string(record.key_bytes()))]++;
    if (std::stoll(std::string(record.value_bytes())) != expected) violation_ = "a message is doubled or out of order";
  }

  bool is_complete() {
    if (stored_ != ends_) return false;
    core::CursorCounts sum;
    for (const auto state = database.rows.real->load().value(); const auto& cursor : state.cursors)
      sum += cursor.counts;
    return sum.accepted == std::reduce(ends_.begin(), ends_.end()) && sum.delivered == sum.accepted &&
           sum.pending_bytes == 0;
  }

  void start(Node& node) {
    static runtime::Metrics metrics;
    node.link.is_cut = false;
    node.link.loses_answer = [this] { return fault(5); };
    node.link.stall = [this, &node] { stall(node); };
    auto source = scripted_source(named("orders", "topic"), true, {});
    source.open = [this](const std::string&) -> Result<std::unique_ptr<core::Source>> {
      return std::unique_ptr<core::Source>(new Topic(*this));
    };
    source.has_group = source.is_divisible = true;
    source.parallelism = parallelism_;
    source.is_rereadable = parallelism_ > 0;
    const auto reopen = [this, &node]() -> Result<std::unique_ptr<core::Destination>> {
      return std::unique_ptr<core::Destination>(new Table(*this, node));
    };
    const pipeline::DestinationSpec table{.identity = named("orders", "out"),
                                          .ordered = reopen().value(),
                                          .retry = {{.first = 500ms, .longest = 2s}},
                                          .reopen = reopen};
    node.pipeline =
        pipeline::Pipeline::open({.journal = node.link,
                                  .scheduler = node.scheduler,
                                  .log = runtime::LogSink::none(),
                                  .metrics = metrics,
                                  .limits = {},
                                  .shared = &node.link,
                                  .cluster = {"node", "host", 6s, node.place}})
            .value();
    node.pipeline->configure({{.action = "orders", .sources = {source}, .destinations = {table}}}).value();
    node.pipeline->start_sources();
  }

  /// The process freezes within a step, for longer than its lease.
  void stall(Node& node) {
    if (!fault(4) || std::ranges::any_of(nodes, &Node::is_frozen)) return;
    node.is_frozen = true;
    for (int i = 0; i < 10; ++i) pass(1s);
    node.is_frozen = false;
  }

  void roll() {
    parallelism_ = random_() % 6;
    for (auto& node : nodes) {
      node.pipeline.reset();
      start(node);
      produce();
      pass(500ms);
    }
  }

  void random_event() {
    auto& node = nodes[random_() % nodes.size()];
    if (fault(7)) {
      roll();
    } else if (fault(5)) {
      kill(node);
      start(node);
    } else if (fault(node.link.is_cut ? 50 : 4)) {
      node.link.is_cut ^= true;
    } else if (fault(3)) {
      database.restart();
    } else if (fault(4)) {
      ends_.push_back(0);
      stored_.push_back(0);
    }
    if (fault(50)) produce();
    pass(std::chrono::milliseconds(200 + random_() % 1000));
  }

  std::mt19937_64 random_;
  std::size_t parallelism_;
  std::vector<std::int64_t> ends_, stored_;                                 ///< by partition
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> cursors_;  ///< each writer's fence and next offset
  bool is_faulty_ = false;
  std::string violation_;
};

TEST(PartsSimulation, RandomSchedulesKeepEachPartitionOnceAndInOrder) {
  int rereads = 0;
  for (auto seed = first_seed(); seed < first_seed() + schedule_count(20); ++seed) {
    PartsWorld world(seed, 3, 6, 0);
    ASSERT_EQ(world.run_with_faults(), "") << "FLEXI_SIMULATION_SEED=" << seed;
    rereads += world.rereads;
  }
  EXPECT_GT(rereads, 0);
}

#if __has_feature(thread_sanitizer)
constexpr std::size_t kMaxProcesses = 50;  // it tracks 64 locks per thread, and configuring takes one for each part
#else
constexpr std::size_t kMaxProcesses = 100;
#endif

TEST(PartsSimulation, ATakeoverMovesOnlyTheShareOfTheDeadProcess) {
  const auto processes = std::clamp<std::size_t>(from_environment("FLEXI_SIMULATION_PERCENT", 100), 10, kMaxProcesses);
  PartsWorld world(0, processes, 10 * processes, processes);
  world.produce();
  ASSERT_EQ(world.finish(), "");
  ASSERT_TRUE(world.settle());
  const auto before = world.database.leases;
  std::map<std::string, std::set<std::size_t>> parts;
  for (const auto& [key, lease] : before) parts[lease.node].insert(pipeline::part_of(lease.endpoint));
  ASSERT_EQ(parts.size(), processes);
  for (const auto& [node, own] : parts) EXPECT_EQ(own.size(), 1u);

  PartsWorld::kill(world.nodes[processes / 2]);
  world.produce();
  ASSERT_EQ(world.finish(), "");
  ASSERT_TRUE(world.settle());
  std::size_t moved = 0;
  for (const auto& [key, lease] : before) {
    const bool has_moved = world.database.leases.at(key).token != lease.token;
    EXPECT_EQ(has_moved, !world.database.is_live(lease.node));
    moved += has_moved;
  }
  EXPECT_EQ(moved, 2u);  // one source and one destination
}

TEST(PartLocator, KeepsItsStoredFormat) {
  const std::string sample = "p1 AwZhYmNkZWYFZAcC";
  pipeline::PartLocator locator{.source = 3};
  locator.add("5", 100, {107, 0x99'636261});
  locator.add("5", 100, {108, 0x666564});
  EXPECT_EQ(locator.encode(), sample);
  const auto decoded = pipeline::PartLocator::decode(sample).value();
  EXPECT_EQ(decoded.encode(), sample);
  EXPECT_TRUE(decoded.matches(1, {108, 0x666564}));
  EXPECT_FALSE(decoded.matches(0, {108, 0x666564}));
}

TEST(Parts, KeepTheirStoredFormat) {
  const std::string sample("\0part1\x01\x04\x01\x07\x05\xac\x02\xab\x02\x09", 16);
  const core::PartCheckpoint part{
      .index = 1, .count = 4, .has_begun = true, .offsets = {{{7, 5}, 300}}, .last_records = {{{7, 5}, {299, 9}}}};
  EXPECT_EQ(part.encode(), sample);
  EXPECT_EQ(core::PartCheckpoint::decode(sample).value().encode(), sample);
  EXPECT_EQ(pipeline::in_part(3, 2), 0x20'0003);
  EXPECT_EQ(pipeline::parallelism_marker(3, 8), 0x100'0080'0003);
}

}  // namespace
}  // namespace flexi::simulation
