// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/dead_letters.hpp"
#include "core/handler.hpp"
#include "core/ledger.hpp"
#include "core/receipt.hpp"
#include "pipeline/pipeline.hpp"
#include "runtime/async/blocking_pool.hpp"

namespace flexi::apps {

/// Adapts the pipeline's blocking calls to the administrative ports.
/// Lifetime/threads: any thread. The pipeline outlives it; the destructor waits for running calls
class FlowService final : public core::Handler, public core::DeadLetters, public core::ReceiptSource, public core::LedgerSource {
 public:
  explicit FlowService(pipeline::Pipeline& pipeline) : pipeline_(pipeline) {}

  /// Serves backlogs.list, backlogs.reassign, backlogs.discard, sources.list and sources.resume (schemas/openapi.yaml).
  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override;

  core::awaitable<core::Result<core::DeadLetterPage>> list(unsigned limit, std::string cursor, core::CallContext context) override;
  core::awaitable<core::Result<core::DeadLetter>> get(core::DeadLetterKey key, core::CallContext context) override;
  core::awaitable<core::Result<void>> replay(core::DeadLetterKey key, std::optional<std::string> payload, core::CallContext context) override;
  core::awaitable<core::Result<void>> discard(core::DeadLetterKey key, core::CallContext context) override;
  core::awaitable<core::Result<core::DeadLettersSwept>> sweep(core::DeadLetterSweep what, core::CallContext context) override;

  core::awaitable<core::Result<std::optional<core::Receipt>>> find_receipt(core::MessageId id, core::CallContext context) override;
  core::awaitable<core::Result<std::vector<core::Receipt>>> find_receipts(core::MessageId id, core::CallContext context) override;

  std::string_view source_name() const override { return "journal"; }
  core::awaitable<core::Result<std::vector<core::Account>>> accounts(core::CallContext context) override;

 private:
  pipeline::Pipeline& pipeline_;
  // Separate, so that moving a large backlog does not occupy the threads that look up receipts.
  runtime::BlockingPool queries_{{.name = "the journal", .threads = 2}}, changes_{{.name = "the journal", .threads = 1}};
};

}  // namespace flexi::apps
