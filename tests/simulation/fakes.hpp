// SPDX-License-Identifier: Apache-2.0
#pragma once

// A scheduler, a journal and endpoints whose every step a test decides.

#include <algorithm>
#include <functional>
#include <list>
#include <random>

#include "pipeline/pipeline.hpp"
#include "stores/journal/sqlite_journal.hpp"

namespace flexi::simulation {

using core::Result;
using core::Timestamp;

/// Runs all tasks on the calling thread, in a seeded order, on a clock that moves only on request.
class ManualScheduler final : public pipeline::Scheduler {
 public:
  explicit ManualScheduler(std::uint64_t seed) : generator_(seed) {}

  std::unique_ptr<Task> create_task(Step step) override { return std::make_unique<ManualTask>(*this, std::move(step)); }
  Timestamp now() const override { return now_; }
  std::uint64_t random() override { return generator_(); }

  void advance(std::chrono::milliseconds time) { now_ += time; }
  /// May be called from within a step, which stands for another thread running meanwhile.
  /// @return false: no task is due
  bool run_one() {
    ManualTask* chosen = nullptr;
    for (std::uint64_t due = 0; auto* task : tasks_)
      if (!task->running && task->due <= now_ && random() % ++due == 0) chosen = task;
    if (!chosen) return false;
    chosen->running = true;
    chosen->due = kWhenWoken;
    const auto next = chosen->step();
    chosen->due = std::min(chosen->due, next);
    chosen->running = false;
    return true;
  }

 private:
  struct ManualTask final : Task {
    ManualTask(ManualScheduler& scheduler, Step work) : owner(scheduler), step(std::move(work)) {
      owner.tasks_.push_back(this);
    }
    ~ManualTask() override { stop(); }
    void wake() override { due = kAgain; }
    void stop() override { owner.tasks_.remove(this); }

    ManualScheduler& owner;
    Step step;
    Timestamp due = kWhenWoken;
    bool running = false;
  };

  std::mt19937_64 generator_;
  Timestamp now_{std::chrono::days(20'000)};
  std::list<ManualTask*> tasks_;
};

/// An empty SQLite journal in memory whose commits a test can intercept. Only one exists at a time: they share a
/// connection, because preparing its statements takes longer than a schedule.
class InterceptedJournal final : public core::Journal {
 public:
  InterceptedJournal() : real(stores::journal::open(connection()).value()) { connection().execute("BEGIN").value(); }
  ~InterceptedJournal() override { connection().execute("ROLLBACK").value(); }

  static std::int64_t rows_of(const std::string& table) {
    auto count = connection().use("SELECT count(*) FROM " + table);
    return count.step().value() ? count.integer(0) : 0;
  }

  bool is_contended() const override { return contended; }

  bool contended = false;
  const std::unique_ptr<core::Journal> real;
  std::function<Result<void>(const core::Transaction&)> on_commit = [this](auto& transaction) {
    return real->commit(transaction);
  };

  Result<void> commit(const core::Transaction& transaction) override { return on_commit(transaction); }
  Result<Snapshot> load() override { return real->load(); }
  Result<std::optional<core::BatchRow>> read(core::RowId flow, core::Offset offset) override {
    return real->read(flow, offset);
  }
  Result<std::vector<core::BatchRow>> list_batches(core::RowId flow, core::Offset offset, std::size_t limit) override {
    return real->list_batches(flow, offset, limit);
  }
  Result<void> scan(const Scan& range, const Visitor& visit) override { return real->scan(range, visit); }
  Result<std::vector<core::AttemptRow>> find_attempts(std::string_view id) override { return real->find_attempts(id); }
  Result<std::vector<core::SpanRow>> find_spans(std::uint64_t position) override { return real->find_spans(position); }
  Result<std::vector<core::KeyRow>> find_keys(core::RowId flow, std::span<const std::string_view> ids) override {
    return real->find_keys(flow, ids);
  }
  Result<std::vector<core::HeldRow>> find_held(std::string_view id) override { return real->find_held(id); }
  Result<std::vector<core::HeldRow>> list_held(const HeldQuery& query) override { return real->list_held(query); }
  Result<std::optional<core::DeliveryRow>> find_delivery(core::RowId flow, core::RowId cursor,
                                                         core::Offset offset) override {
    return real->find_delivery(flow, cursor, offset);
  }
  Result<std::vector<core::SeenRow>> load_seen(core::RowId source) override { return real->load_seen(source); }
  Result<std::optional<FormerSource>> find_former_source(std::string_view action, std::string_view display) override {
    return real->find_former_source(action, display);
  }
  Result<core::Offset> purge(const core::Transaction::Range& range, Timestamp before, core::Offset below) override {
    return real->purge(range, before, below);
  }

 private:
  static drivers::sqlite::Connection& connection() {
    static const auto shared =
        drivers::sqlite::Connection::open(":memory:", drivers::sqlite::Connection::Mode::read_write_create).value();
    return *shared;
  }
};

inline core::EndpointIdentity named(const std::string& action, const std::string& name,
                                    const std::string& address = {}) {
  return {.name = name,
          .kind = "memory",
          .address = name + address,
          .base = name + address,
          .display = name,
          .label = action + "@" + name};
}

inline pipeline::SourceSpec scripted_source(core::EndpointIdentity identity, bool redelivers,
                                            std::function<Result<void>(core::Intake&)> script) {
  struct Scripted final : core::Source {
    Result<void> run(core::Intake& intake) override { return on_run(intake); }
    bool redelivers() const override { return sends_again; }
    std::function<Result<void>(core::Intake&)> on_run;
    bool sends_again = false;
  };
  const auto open = [=](const std::string&) -> Result<std::unique_ptr<core::Source>> {
    auto source = std::make_unique<Scripted>();
    source->on_run = script;
    source->sends_again = redelivers;
    return std::unique_ptr<core::Source>(std::move(source));
  };
  return {.identity = std::move(identity), .reader = [](const std::string& action) { return action; }, .open = open};
}

struct ScriptedDestination final : core::Destination {
  explicit ScriptedDestination(std::function<Result<void>(const core::Delivery&)> script, std::size_t batch = 16'384)
      : on_deliver(std::move(script)), largest(batch) {}
  Result<void> deliver(const core::Delivery& delivery) override { return on_deliver(delivery); }
  std::size_t max_batch_records() const override { return largest; }
  std::function<Result<void>(const core::Delivery&)> on_deliver;
  std::size_t largest;
};

/// The script gives an input's outputs. Its invalid_argument rejects the input, and any other error is an outage.
inline pipeline::DestinationSpec scripted_steps(const std::string& action, std::size_t max_inputs,
                                                std::function<Result<std::vector<std::string>>(int)> script,
                                                bool is_parallel = false) {
  struct Scripted final : core::Steps {
    std::size_t max_inputs() const override { return largest; }
    bool is_parallel() const override { return has_copies; }
    std::unique_ptr<Steps> copy() const override { return std::make_unique<Scripted>(*this); }
    Result<void> run(std::span<const core::Entry> inputs, Sink& sink) override {
      for (const auto& input : inputs) {
        const auto values = on_input(std::stoi(std::string(input.record.value_bytes())));
        if (!values && values.error().kind != core::ErrorKind::invalid_argument) return values.error();
        std::vector<Output> outputs;
        for (std::size_t i = 0; values && i < values.value().size(); ++i)
          outputs.push_back({.record = {.value = values.value()[i]}});
        if (!values) sink.reject(input, values.error());
        else if (!sink.finish(input, outputs)) break;
      }
      return core::ok();
    }
    std::function<Result<std::vector<std::string>>(int)> on_input;
    std::size_t largest = 1;
    bool has_copies = false;
  };
  const auto steps = std::make_shared<Scripted>();
  steps->on_input = std::move(script);
  steps->largest = max_inputs;
  steps->has_copies = is_parallel;
  pipeline::DestinationSpec spec{.identity = named(action, "steps"), .steps = steps};
  spec.identity.kind = pipeline::kStepsKind;
  return spec;
}

struct ScriptedTarget final : pipeline::RequestTarget {
  explicit ScriptedTarget(std::function<void(core::Request, Done)> script) : on_send(std::move(script)) {}
  void send(core::Request request, core::CallContext, Done done) override {
    on_send(std::move(request), std::move(done));
  }
  std::function<void(core::Request, Done)> on_send;
};

}  // namespace flexi::simulation
