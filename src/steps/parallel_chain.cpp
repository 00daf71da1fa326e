// SPDX-License-Identifier: Apache-2.0
#include "steps/parallel_chain.hpp"

#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <future>
#include <thread>

namespace flexi::steps {

namespace {

constexpr std::size_t kMaxThreads = 4, kChunkInputs = 128, kMaxChunks = 64;
constexpr std::size_t kMaxBufferedBytes = 2 << 20;  ///< a run ends early once its outputs are this large

/// Keeps the outcomes of consecutive inputs until it is their turn.
class alignas(64) Chunk final : public core::Steps::Sink {
 public:
  bool finish(const core::Entry&, std::span<const core::Steps::Output> outputs) override {
    for (const auto& output : outputs)
      outputs_.add({.record = output.record, .is_csv_row = output.is_csv_row, .schema = output.schema});
    outcomes_.push_back({.end = outputs_.size()});
    return true;
  }

  void reject(const core::Entry&, core::Error error) override {
    outcomes_.push_back({outputs_.size(), std::make_unique<core::Error>(std::move(error))});
  }

  std::size_t bytes() const { return outputs_.bytes().size(); }

  /// @return whether the next chunk may follow
  bool pass_on(std::span<const core::Entry> inputs, Sink& sink) {
    std::vector<core::Steps::Output> outputs;
    for (std::size_t i = 0, next = 0; i < outcomes_.size(); ++i) {
      for (outputs.clear(); next < outcomes_[i].end; ++next) {
        const auto entry = outputs_[next];
        outputs.push_back({.record = entry.record, .is_csv_row = entry.is_csv_row, .schema = entry.schema});
      }
      if (outcomes_[i].rejection) sink.reject(inputs[i], std::move(*outcomes_[i].rejection));
      else if (!sink.finish(inputs[i], outputs)) return false;
    }
    return outcomes_.size() == kChunkInputs;
  }

 private:
  struct Outcome {
    std::size_t end = 0;  ///< of its outputs
    std::unique_ptr<core::Error> rejection{};
  };
  core::Batch outputs_;
  std::vector<Outcome> outcomes_;
};

/// Threads take its chunks in order, so those that are left out are the last.
struct ParallelRun {
  std::span<const core::Entry> inputs;
  std::vector<Chunk> chunks;
  std::atomic<std::size_t> next = 1, bytes = 0;  ///< the first chunk is for the chain that reports warnings

  void work(Chain& chain, std::size_t index) {
    for (; index < chunks.size(); index = take()) {
      auto& chunk = chunks[index];
      const auto end = std::min((index + 1) * kChunkInputs, inputs.size());
      for (auto i = index * kChunkInputs; i < end && chunk.bytes() < kMaxBufferedBytes; ++i)
        chain.run(inputs.subspan(i, 1), chunk).value();
      bytes += chunk.bytes();
    }
  }
  std::size_t take() { return bytes < kMaxBufferedBytes ? next++ : chunks.size(); }
};

class ParallelChain final : public core::Steps {
 public:
  explicit ParallelChain(std::unique_ptr<Chain> chain) { chains_.push_back(std::move(chain)); }

  std::size_t max_inputs() const override { return kChunkInputs * kMaxChunks; }
  void report_warnings() override { chains_.front()->report_warnings(); }

  core::Result<void> run(std::span<const core::Entry> inputs, Sink& sink) override {
    ParallelRun run{.inputs = inputs, .chunks = std::vector<Chunk>((inputs.size() + kChunkInputs - 1) / kChunkInputs)};
    std::vector<std::future<void>> helpers;
    for (std::size_t i = 1; i < std::min(threads_, run.chunks.size()); ++i) {
      if (!pool_) pool_.emplace(threads_ - 1);
      if (chains_.size() == i) chains_.push_back(chains_.front()->copy());
      std::packaged_task<void()> task([&run, &chain = *chains_[i]] { run.work(chain, run.take()); });
      helpers.push_back(task.get_future());
      boost::asio::post(*pool_, [task = std::move(task)]() mutable { task(); });
    }
    run.work(*chains_.front(), 0);
    for (auto& helper : helpers) helper.get();
    for (std::size_t i = 0; i < run.chunks.size(); ++i)
      if (!run.chunks[i].pass_on(inputs.subspan(i * kChunkInputs), sink)) break;
    return core::ok();
  }

 private:
  const std::size_t threads_ = std::clamp<std::size_t>(std::thread::hardware_concurrency(), 1, kMaxThreads);
  std::vector<std::unique_ptr<Chain>> chains_;
  std::optional<boost::asio::thread_pool> pool_;
};

}  // namespace

std::unique_ptr<core::Steps> in_parallel(std::unique_ptr<Chain> chain) {
  if (!chain->is_parallel()) return chain;
  return std::make_unique<ParallelChain>(std::move(chain));
}

}  // namespace flexi::steps
