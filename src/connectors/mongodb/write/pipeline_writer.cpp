// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/pipeline_writer.hpp"

#include <algorithm>
#include <random>
#include <utility>

#include "connectors/mongodb/write/document_id.hpp"
#include "connectors/mongodb/write/earlier_writes.hpp"
#include "connectors/mongodb/write/preflight.hpp"
#include "connectors/mongodb/write/upserter.hpp"
#include "runtime/text/murmur.hpp"
#include "runtime/url/query.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

constexpr std::int64_t kPipelineWireVersion = 8;  // MongoDB 4.2
/// Fewer commands do not pay for a commit or a preflight, and a longer run pays for a round trip of its own.
constexpr std::size_t kMinPipelineRuns = 8, kMaxRunLength = 64;
constexpr std::size_t kMaxPipelineOperations = 2048;
constexpr std::chrono::seconds kPipelineTime{2}, kPipelinePause{30};

Document session_of(std::string_view writer) {
  std::uint64_t id[] = {runtime::murmur64(writer, 1), runtime::murmur64(writer, 2)};
  if (std::random_device random; writer.empty())
    for (auto& half : id) half = std::uniform_int_distribution<std::uint64_t>()(random);
  Document session;
  bson_append_binary(session.get(), "id", -1, BSON_SUBTYPE_UUID, reinterpret_cast<const std::uint8_t*>(id), sizeof id);
  return session;
}

bool is_standalone(const ServerInfo& server) { return !server.is_replica && !server.is_router; }

/// How many operations precede the first failure.
/// @param replies one for each run
std::size_t count_written(std::span<const Operation> operations, std::span<const Document> replies) {
  std::size_t count = 0;
  for (const auto& reply : replies) {
    if (reply.view()["ok"].integer() != 1) break;
    const auto written = WriteResult::of(reply, first_run(operations.subspan(count)).size());
    count += written.count;
    if (written.failure) break;
  }
  return count;
}

bool deletes_all(const Operation& operation) { return !id_of_entry(operation.entry.view()); }

/// After any other error of a commit, the transaction may still take effect.
bool is_aborted(const Document& reply) {
  constexpr std::int64_t kNoSuchTransaction = 251;
  return reply.view()["code"].integer() == kNoSuchTransaction ||
         reply.view()["errorLabels"]["0"].bytes() == "TransientTransactionError";
}

}  // namespace

Result<void> PipelineWriter::attach(Connection& connection, const ServerInfo& server, std::string_view writer) {
  planner_.forget_unsharded_collections();
  server_ = server;
  uri_ = connection.direct_uri();
  if (!session_.view().first()) session_ = session_of(writer);
  takes_pipelines_ = server_.wire_version >= kPipelineWireVersion;
  // Without a writer, the next process could not recognise our connection.
  if (is_standalone(server_) && writer.empty()) takes_pipelines_ = false;
  if (!takes_pipelines_) return core::ok();
  if (is_standalone(server_)) {
    const auto application = pipeline_application(connection, writer);
    uri_ = runtime::with_parameter(uri_, "appname", application);
    FLEXI_TRY(takes_pipelines_, wait_for_earlier_pipelines(connection, address_, application));
    return core::ok();
  }
  if (server_.is_router && server_.has_cluster_time) connection.await_commits_in_reads();
  read_concern_ = connection.own_writes_concern();
  auto ended = end_abandoned(connection);
  // If the server refuses these commands, writes wait until the transaction expires.
  return connection.code() != 0 ? core::ok() : std::move(ended);
}

/// It asks first, because killSessions waits for every shard.
Result<void> PipelineWriter::end_abandoned(Connection& connection) const {
  Document stages, search;
  stages.document("0", Document().document("$currentOp", Document().boolean("localOps", true)));
  stages.document("1", Document().document("$match", Document().copy("lsid.id", session_.view()["id"])));
  search.int32("aggregate", 1).array("pipeline", stages).document("cursor", {});
  FLEXI_TRY(const auto found, connection.run_on("admin", search));
  if (!found.view()["cursor"]["firstBatch"]["0"]) return core::ok();
  FLEXI_TRY(connection.run_on("admin", Document().array("killSessions", Document().document("0", session_))));
  return core::ok();
}

std::span<const Operation> PipelineWriter::select(std::span<const Operation> operations) const {
  if (!takes_pipelines_ || declined_ > 0 || std::chrono::steady_clock::now() < paused_until_) return {};
  std::size_t count = 0, runs = 0;
  for (; count < std::min(operations.size(), kMaxPipelineOperations); ++runs) {
    const auto run = first_run(operations.subspan(count));
    if (run.size() > kMaxRunLength || std::ranges::any_of(run, deletes_all)) break;
    count += run.size();
  }
  return operations.first(runs < kMinPipelineRuns ? 0 : count);
}

void PipelineWriter::note_written(std::size_t count) { declined_ -= std::min(declined_, count); }

Result<std::size_t> PipelineWriter::write(std::span<const Operation> operations) {
  if (!pipeline_ || pipeline_->is_closed()) {
    paused_until_ = std::chrono::steady_clock::now() + kPipelinePause;
    auto opened = CommandPipeline::open(address_.name, uri_);
    if (!opened) return std::size_t{0};
    pipeline_ = std::move(opened).value();
  }
  FLEXI_TRY(const auto count, is_standalone(server_) ? write_standalone(operations) : transact(operations));
  paused_until_ = {};
  return count;
}

Result<std::size_t> PipelineWriter::write_standalone(std::span<const Operation> operations) {
  const auto deadline = std::chrono::steady_clock::now() + kPipelineTime;
  declined_ = operations.size();
  FLEXI_TRY(const auto is_safe, preflight(*pipeline_, address_.database, unvalidated_, operations));
  const auto first_safe = static_cast<std::size_t>(std::ranges::find(is_safe, true) - is_safe.begin());
  if (first_safe == operations.size()) return std::size_t{0};
  std::size_t count = 0;
  bool has_failed = false;
  do {
    auto end = count;
    while (end + 1 < operations.size() && is_safe[end]) ++end;
    end += first_run(operations.subspan(end)).size();  // a command stops at its own first failure
    const auto next = operations.subspan(count, end - count);
    auto statements = planner_.plan(next);
    FLEXI_TRY(const auto replies,
              run_durably(std::move(statements.commands), operations[first_safe].table->collection));
    const auto written = count_written(next, replies);
    has_failed = written < statements.operations;
    count += written;
  } while (!has_failed && count < operations.size() && std::chrono::steady_clock::now() < deadline);
  declined_ = has_failed ? 1 : 0;
  return count;
}

/// A durable write on the first connection would not do: it may reconnect to a server that has crashed meanwhile.
Result<std::vector<Document>> PipelineWriter::run_durably(std::vector<Document> commands,
                                                          const std::string& collection) {
  auto& flush = commands.emplace_back(delete_command(collection, empty_match()));
  flush.document("writeConcern", majority_concern(kWriteTimeout)).text("$db", address_.database);
  FLEXI_TRY(auto replies, pipeline_->run(commands));
  const auto flushed = replies.back().view();
  if (flushed["ok"].integer() != 1 || flushed["writeErrors"] || flushed["writeConcernError"]) {
    auto error =
        core::unavailable(address_.name + ": the server has not confirmed that the changes are in its journal");
    error.sent = core::Sent::maybe;
    return error;
  }
  replies.pop_back();
  return replies;
}

Result<std::size_t> PipelineWriter::transact(std::span<const Operation> operations) {
  const auto deadline = std::chrono::steady_clock::now() + kPipelineTime;
  // It stays so after an error, or each retry could leave a new transaction whose locks stop the next.
  declined_ = operations.size();
  if (server_.is_router) {
    FLEXI_TRY(planner_.look_up(*pipeline_, operations, read_concern_));
  }
  // It must exceed the numbers of earlier processes.
  const std::int64_t micros = std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1);
  number_ = std::max(number_ + 1, micros);
  std::size_t count = 0;
  bool has_succeeded = true;
  do {
    auto statements = planner_.plan(operations.subspan(count));
    auto& first = statements.commands.front();
    if (count == 0) first.boolean("startTransaction", true).document("readConcern", Document().text("level", "local"));
    for (auto& command : statements.commands) join(command);
    FLEXI_TRY(const auto replies, pipeline_->run(statements.commands));
    has_succeeded = statements.have_succeeded(replies);
    count += statements.operations;
  } while (has_succeeded && count < operations.size() && std::chrono::steady_clock::now() < deadline);
  if (has_succeeded) {
    FLEXI_TRY(const bool is_committed, finish("commitTransaction"));
    if (is_committed) {
      declined_ = 0;
      return count;
    }
  }
  declined_ = count;
  planner_.forget_unsharded_collections();
  FLEXI_TRY(finish("abortTransaction"));
  return std::size_t{0};
}

Result<bool> PipelineWriter::finish(std::string_view verb) {
  Document command;
  command.int32(verb, 1).text("$db", "admin").document("writeConcern", majority_concern(kWriteTimeout));
  join(command);
  FLEXI_TRY(const auto replies, pipeline_->run(std::span(&command, 1)));
  const auto reply = replies.front().view();
  const bool is_done = reply["ok"].integer() == 1;
  const bool is_known = is_done || verb == "abortTransaction" || is_aborted(replies.front());
  if (is_known && !reply["writeConcernError"]) return is_done;
  const auto reason = is_known ? "the majority has not confirmed the write in time"
                               : "the result of a commit is unknown: " + std::string(reply["errmsg"].bytes());
  auto error = core::unavailable(address_.name + ": " + reason);
  error.sent = core::Sent::maybe;
  return error;
}

void PipelineWriter::join(Document& command) const {
  command.document("lsid", session_).int64("txnNumber", number_).boolean("autocommit", false);
}

}  // namespace flexi::connectors::mongodb
