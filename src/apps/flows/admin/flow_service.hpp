// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/flows/addresses/endpoint_names.hpp"
#include "apps/flows/admin/flow_monitor.hpp"
#include "core/dead_letters.hpp"
#include "core/handler.hpp"
#include "core/ledger.hpp"
#include "core/receipt.hpp"
#include "pipeline/pipeline.hpp"
#include "runtime/async/blocking_pool.hpp"

namespace flexi::apps {

/// Adapts the pipeline's blocking calls to the administrative ports.
/// Lifetime/threads: any thread. The pipeline and the monitor outlive it; the destructor waits for running calls
class FlowService final
    : public core::Handler,
      public core::DeadLetters,
      public core::ReceiptSource,
      public core::LedgerSource {
 public:
  using CurrentActions = std::function<services::broker::CustomActions()>;

  FlowService(pipeline::Pipeline& pipeline, const FlowMonitor& monitor, Buffer buffer, CurrentActions actions)
      : pipeline_(pipeline), monitor_(monitor), buffer_(buffer), actions_(std::move(actions)) {}

  /// Serves backlogs.*, sources.* and flows.* (schemas/openapi.yaml).
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;

  core::awaitable<core::Result<core::DeadLetterPage>> list(unsigned limit, std::string cursor,
                                                           core::CallContext context) override;
  core::awaitable<core::Result<core::DeadLetter>> get(core::DeadLetterKey key, core::CallContext context) override;
  core::awaitable<core::Result<void>> replay(core::DeadLetterKey key, std::optional<std::string> payload,
                                             core::CallContext context) override;
  core::awaitable<core::Result<void>> discard(core::DeadLetterKey key, core::CallContext context) override;
  core::awaitable<core::Result<core::DeadLettersSwept>> sweep(core::DeadLetterSweep what,
                                                              core::CallContext context) override;

  core::awaitable<core::Result<std::optional<core::Receipt>>> find_receipt(core::MessageId id,
                                                                           core::CallContext context) override;
  core::awaitable<core::Result<std::vector<core::Receipt>>> find_receipts(core::MessageId id,
                                                                          core::CallContext context) override;

  std::string_view source_name() const override { return "journal"; }
  core::awaitable<core::Result<std::vector<core::Account>>> accounts(core::CallContext context) override;

 private:
  /// Runs the job after reading what other processes have committed.
  template <class Job>
  core::awaitable<std::invoke_result_t<Job&>> run_fresh(runtime::BlockingPool& pool, Job job,
                                                        core::CallContext context) {
    auto refreshed = [this, job = std::move(job)]() -> std::invoke_result_t<Job&> {
      FLEXI_TRY(pipeline_.refresh());
      return job();
    };
    return pool.run(std::move(refreshed), std::move(context));
  }

  pipeline::Pipeline& pipeline_;
  const FlowMonitor& monitor_;
  const Buffer buffer_;
  const CurrentActions actions_;
  // Separate, so that moving a large backlog or searching does not occupy the threads that look up receipts.
  runtime::BlockingPool queries_{{.name = "the journal", .threads = 2}},
      changes_{{.name = "the journal", .threads = 1}};
  runtime::BlockingPool searches_{{.name = "the journal", .threads = 2}};
};

}  // namespace flexi::apps
