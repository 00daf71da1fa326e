// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "drivers/wire/content.hpp"
#include "tests/simulation/fakes.hpp"

namespace flexi::simulation {

/// One seeded schedule of the real pipeline among faulty sources, callers, destinations and a faulty disk. It checks
/// invariants 1 to 5 of src/pipeline/README.md.
class World {
 public:
  struct Options {
    std::uint64_t seed = 0;
    int crash_point = -1;                              ///< 2n: a crash before commit n; 2n + 1: after it
    std::function<void(core::Transaction&)> defect{};  ///< applied to every transaction
  };

  explicit World(Options options);
  /// @return the first violation; empty if there is none
  std::string run();
  int crash_points() const { return crash_points_; }

 private:
  using Content = drivers::wire::Content;
  enum class InputKind { checkpointed, redelivering, with_ids, caller };

  struct Input {
    std::string action, name;
    InputKind kind;
    std::vector<int> messages{};  ///< with_ids and caller repeat some
    std::size_t acknowledged = 0;
    bool calling = false;
  };
  struct Output {
    std::string action, name;
    bool ordered = true, filters = false;
    bool configured = true, stalled = false;
    std::vector<int> addressed{};  ///< committed while it was configured, in journal order
    std::vector<int> received{};
    std::map<std::string, std::uint64_t, std::less<>> next_offset{};  ///< by writer
    std::set<std::string, std::less<>> ids{};
  };
  struct Call {
    Output* output;
    core::Request request;
    pipeline::RequestTarget::Done done;
  };

  bool chance(unsigned percent) { return scheduler_.random() % 100 < percent; }
  bool fault(unsigned percent) { return faulty_ && chance(percent); }
  std::size_t below(std::size_t bound) { return scheduler_.random() % bound; }
  void check(bool holds, const char* violation, int message = -1);

  void add_input(std::string action, std::string name, InputKind kind);
  std::vector<pipeline::FlowSpec> specs(const Output* toggled = nullptr);
  void restart();
  void reload();
  void interleave();
  void random_event();
  void settle();

  Result<void> commit(core::Transaction transaction);
  void observe(const core::Transaction& transaction);
  Result<void> read(Input& input, core::Intake& intake);
  void call(Input& input);
  Result<void> store(Output& output, const core::Delivery& delivery);
  void answer_a_call();
  int identify(const Content& content, std::string_view id);
  bool is_rejected(int message) const { return rejecting_ && message % 7 == 5; }

  void check_output(const Output& output);
  void check_replay_and_trim();

  const Options options_;
  ManualScheduler scheduler_;
  InterceptedJournal journal_;
  std::vector<Content> messages_;
  std::vector<const Input*> origins_;  ///< by message
  std::map<int, std::string> ids_;
  std::set<int> durable_;
  std::list<Input> inputs_;
  std::vector<Output> outputs_;
  std::vector<Call> calls_;
  pipeline::Retention retention_;
  bool faulty_ = true, rejecting_ = true, crashed_ = false, disk_full_ = false;
  int crash_points_ = 0;
  std::string violation_;
  std::unique_ptr<pipeline::Pipeline> pipeline_;
};

}  // namespace flexi::simulation
