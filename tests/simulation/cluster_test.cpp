// SPDX-License-Identifier: Apache-2.0
// Three processes on one shared journal, in seeded schedules. They crash, freeze in the middle of a step, are cut off,
// lose the answers to their commits and are restarted, and so is their database, whose disk also fills up. Each start
// may have other addresses in its settings.
#include <gmock/gmock.h>

#include <numeric>

#include "pipeline/cluster/assignment.hpp"
#include "tests/simulation/seeds.hpp"
#include "tests/simulation/shared_fakes.hpp"

namespace flexi::simulation {
namespace {

using namespace std::chrono_literals;

class ClusterWorld {
 public:
  struct Defects {
    bool journal_ignores_fences = false, destination_ignores_fences = false;
  };

  ClusterWorld(std::uint64_t seed, Defects defects, bool has_steps = false)
      : random_(seed), defects_(defects), has_steps_(has_steps) {
    database_.checks_fences = !defects.journal_ignores_fences;
    database_.observe = [this](auto& transaction) { observe(transaction); };
    for (std::uint64_t i = 0; i < 3; ++i) start(nodes_.emplace_back(database_, 3 * seed + i));
  }
  ~ClusterWorld() {
    for (auto& node : nodes_) {
      node.link.is_cut = true;
      node.pipeline.reset();
    }
  }

  /// @return the first violation; empty if there is none
  std::string run() {
    for (int event = 0; event < 60; ++event) random_event();
    faulty_ = database_.is_full = false;
    for (auto& node : nodes_) node.link.is_cut = false;
    for (auto& node : nodes_) {
      if (node.address == "a") continue;
      node.pipeline.reset();
      start(node);
    }
    for (int rounds = 0; rounds < 160 && !is_complete(); ++rounds) pass(500ms);
    check(is_complete(), "messages are lost, or the counts differ");
    check(database_.rows.real->load().value().cursors.size() == (has_steps_ ? 2 : 1), "a destination has two cursors");
    check(table_ == expected(), "the destination differs from the journal");
    return violation_;
  }

 private:
  static constexpr int kPerInput = 8;
  enum Input { table = 0, group = 100, caller = 200 };

  struct Node {
    Node(SharedDatabase& database, std::uint64_t seed) : place(seed), scheduler(seed), link(database) {}
    std::uint64_t place;
    ManualScheduler scheduler;
    JournalLink link;
    bool is_frozen = false;
    std::string address{};
    std::unique_ptr<pipeline::Pipeline> pipeline{};
  };

  /// Appends whatever it is given from the offset that it read when it was opened, like a table with a cursor row.
  struct FencedTable final : core::Destination {
    FencedTable(ClusterWorld& owner, Node& host) : world(owner), node(host) {}
    void set_fence(std::string_view, std::uint64_t given) override { token = given; }
    std::size_t max_batch_records() const override { return 3; }
    Result<void> deliver(const core::Delivery& delivery) override {
      if (!next) {
        next = world.next_offset_;
        world.fence_ = std::max(world.fence_, token);
      }
      world.stall(node);
      if (token < world.fence_ && !world.defects_.destination_ignores_fences) return core::unavailable("fenced");
      for (auto& record : delivery.records) {
        if (record.offset >= *next) {
          world.table_.push_back(std::stoi(std::string(record.record.value_bytes())));
          next = world.next_offset_ = record.offset + 1;
        }
        record.stored = true;
      }
      return core::ok();
    }
    ClusterWorld& world;
    Node& node;
    std::uint64_t token = 0;
    std::optional<std::uint64_t> next;
  };

  bool fault(unsigned percent) { return faulty_ && random_() % 100 < percent; }
  void check(bool holds, const char* violation) {
    if (!holds && violation_.empty()) violation_ = violation;
  }

  void start(Node& node) {
    static runtime::Metrics metrics;
    node.link.is_cut = false;
    node.link.loses_answer = [this] { return fault(8); };
    node.link.stall = [this, &node] { stall(node); };
    const std::string address = fault(30) ? "b" : "a";
    auto out = named("orders", "", "memory://" + address + "/out");
    node.address = address;
    if (fault(10)) node.place = random_();
    pipeline::FlowSpec flow{.action = "orders"};
    flow.sources = {scripted_source(named("orders", "table", address), false,
                                    [this, address](auto& intake) { return read_table(intake, address); }),
                    scripted_source(named("orders", "group"), true,
                                    [this](auto& intake) { return read_group(intake); })};
    flow.sources[1].has_group = true;
    const auto reopen = [this, &node]() -> Result<std::unique_ptr<core::Destination>> {
      return std::unique_ptr<core::Destination>(new FencedTable(*this, node));
    };
    flow.destinations = {
        {.identity = out, .ordered = reopen().value(), .retry = {{.first = 100ms, .longest = 1s}}, .reopen = reopen}};
    if (has_steps_)
      flow.destinations.push_back(scripted_steps("orders", 2, [this, &node](int message) {
        stall(node);
        return std::vector(copies_of(message), std::to_string(message));
      }));
    node.pipeline =
        pipeline::Pipeline::open({.journal = node.link,
                                  .scheduler = node.scheduler,
                                  .log = runtime::LogSink::none(),
                                  .metrics = metrics,
                                  .limits = {},
                                  .shared = &node.link,
                                  .cluster = {"node", "host", 3s, node.place}})
            .value();
    check(node.pipeline->configure({flow}).has_value(), "the flow cannot be configured");
    node.pipeline->start_sources();
  }

  // A run cannot block, so it ends with an error whenever it has nothing more to read.
  Result<void> read_table(core::Intake& intake, const std::string& address) {
    intake.report_connected();
    // The table at "b" is empty, and neither accepts the other's checkpoint.
    if (address == "b") intake.push(address);
    const int next = intake.checkpoint().starts_with("a") ? std::stoi(intake.checkpoint().substr(1)) : 0;
    if (next >= kPerInput || address == "b") return core::ok();
    intake.add({.value = std::to_string(table + next)}, {"table", static_cast<std::uint64_t>(next)});
    intake.push(address + std::to_string(next + 1));
    return core::unavailable("that is all for now");
  }
  /// No acknowledgement ever arrives, so the server hands each record to any member, again and again.
  Result<void> read_group(core::Intake& intake) {
    intake.report_connected();
    const auto number = faulty_ ? random_() % kPerInput : next_in_group_++ % kPerInput;
    intake.add({.value = std::to_string(group + number)}, {"group", number});
    intake.push();
    return core::unavailable("that is all for now");
  }
  void call() {
    auto& node = nodes_[random_() % nodes_.size()];
    if (node.is_frozen || answered_ == kPerInput) return;
    const int message = caller + answered_;
    node.pipeline->publish({.id = core::MessageId::parse(std::to_string(message)).value(),
                            .action = "orders",
                            .payload = core::Json{std::to_string(message)}},
                           {}, [this, message](Result<core::Reply> reply) {
                             if (!reply) return;
                             check(std::ranges::count(journal_order_, message) == 1,
                                   "a caller is answered before the commit");
                             answered_ = std::max(answered_, message - caller + 1);
                           });
  }

  void observe(const core::Transaction& transaction) {
    for (const auto& row : transaction.batches)
      for (std::size_t i = 0; i < row.batch->size(); ++i) {
        if (!(*row.batch)[i].input_id.empty()) continue;
        const int message = std::stoi(std::string((*row.batch)[i].record.value_bytes()));
        check(std::ranges::count(journal_order_, message) == 0, "a message is in the journal twice");
        check(message == table || message >= group || std::ranges::count(journal_order_, message - 1) == 1,
              "a row has overtaken another");
        journal_order_.push_back(message);
      }
  }

  std::size_t copies_of(int message) const { return has_steps_ ? message % 3 : 1; }
  std::vector<int> expected() const {
    std::vector<int> messages;
    for (const int message : journal_order_) messages.insert(messages.end(), copies_of(message), message);
    return messages;
  }

  bool is_complete() {
    const auto counts = database_.rows.real->load().value().cursors.at(0).counts;
    return std::ssize(journal_order_) == 3 * kPerInput && counts.accepted == std::ssize(expected()) &&
           counts.delivered == counts.accepted && counts.pending == 0 && answered_ == kPerInput;
  }

  void pass(std::chrono::milliseconds time) {
    database_.now += time;
    for (auto& node : nodes_) node.scheduler.advance(time);
    call();
    for (int steps = 0, idle = 0; idle < 6 && steps < 1000; ++steps) {
      auto& node = nodes_[random_() % nodes_.size()];
      idle = !node.is_frozen && node.scheduler.run_one() ? 0 : idle + 1;
    }
  }

  /// The process freezes within a step, for longer than its lease.
  void stall(Node& node) {
    if (std::ranges::any_of(nodes_, &Node::is_frozen) || !fault(10)) return;
    node.is_frozen = true;
    for (int i = 0; i < 10; ++i) pass(500ms);
    node.is_frozen = false;
  }

  void random_event() {
    auto& node = nodes_[random_() % nodes_.size()];
    if (const bool crashes = fault(4); crashes || fault(3)) {
      node.link.is_cut |= crashes;
      node.pipeline.reset();
      start(node);
    } else if (fault(node.link.is_cut ? 30 : 5)) {
      node.link.is_cut ^= true;
    } else if (fault(3)) {
      database_.restart();
    } else if (fault(database_.is_full ? 30 : 3)) {
      database_.is_full ^= true;
    }
    pass(std::chrono::milliseconds(100 + random_() % 600));
  }

  std::mt19937_64 random_;
  const Defects defects_;
  const bool has_steps_;
  SharedDatabase database_;
  std::deque<Node> nodes_;
  std::vector<int> journal_order_, table_;
  std::uint64_t next_offset_ = 0, fence_ = 0, next_in_group_ = 0;
  int answered_ = 0;
  bool faulty_ = true;
  std::string violation_;
};

TEST(ClusterSimulation, StepsCommitTheirOutputsOnce) {
  for (std::uint64_t seed = 0; seed < schedule_count(20); ++seed)
    ASSERT_EQ(ClusterWorld(seed, {}, true).run(), "") << seed;
}

TEST(ClusterSimulation, RandomSchedulesLoseAndDoubleNothing) {
  const auto first = first_seed(), count = schedule_count(60);
  for (auto seed = first; seed < first + count; ++seed)
    ASSERT_EQ(ClusterWorld(seed, {}).run(), "") << "FLEXI_SIMULATION_SEED=" << seed;
}

bool any_schedule_fails_with(ClusterWorld::Defects defects) {
  for (std::uint64_t seed = 0; seed < 60; ++seed)
    if (!ClusterWorld(seed, defects).run().empty()) return true;
  return false;
}

TEST(ClusterSimulation, CatchesAJournalWithoutFences) {
  EXPECT_TRUE(any_schedule_fails_with({.journal_ignores_fences = true}));
}
TEST(ClusterSimulation, CatchesADestinationWithoutAFence) {
  EXPECT_TRUE(any_schedule_fails_with({.destination_ignores_fences = true}));
}

TEST(Assignment, EndpointsSpreadEvenlyAndStayWhereTheyAre) {
  std::vector<core::RowId> all(7);
  std::iota(all.begin(), all.end(), 1);
  core::Members members{.nodes = {{.id = "a", .offered = all},
                                  {.id = "b", .offered = all},
                                  {.id = "c", .offered = all, .silent_for = 3s}}};
  for (const auto endpoint : all) members.leases.push_back({endpoint, 0, "a"});
  const auto loads = [&members] {
    std::map<std::string, int> counts;
    for (const auto& [endpoint, node] : pipeline::assign(members, 2s)) {
      members.leases[endpoint - 1].node = node;
      ++counts[node];
    }
    return std::tuple(counts["a"], counts["b"], counts["c"]);
  };
  EXPECT_EQ(loads(), std::tuple(4, 3, 0));
  members.nodes[2].silent_for = 0s;
  EXPECT_EQ(loads(), std::tuple(3, 2, 2));
  const auto settled = pipeline::assign(members, 2s);
  for (const auto& lease : members.leases) EXPECT_EQ(settled.at(lease.endpoint), lease.node);
  members.nodes[0].expired = true;
  EXPECT_EQ(loads(), std::tuple(0, 4, 3));
}

}  // namespace
}  // namespace flexi::simulation
