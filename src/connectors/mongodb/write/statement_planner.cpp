// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/statement_planner.hpp"

#include <algorithm>
#include <array>

#include "connectors/mongodb/write/document_id.hpp"
#include "connectors/mongodb/write/upserter.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

bool Statements::have_succeeded(std::span<const Document> replies) const {
  const auto is_ok = [](auto& reply) { return reply.view()["ok"].integer() == 1 && !reply.view()["writeErrors"]; };
  const auto has_matched = [replies](auto index) { return replies[index].view()["n"].integer() == 1; };
  return std::ranges::all_of(replies, is_ok) && std::ranges::all_of(must_match, has_matched);
}

Result<StatementPlanner::Documents> StatementPlanner::ask(CommandPipeline& pipeline, Documents queries) const {
  std::vector<Document> commands;
  for (auto& [name, query] : queries) commands.push_back(std::move(query));
  FLEXI_TRY(auto replies, pipeline.query(address_.database, std::move(commands)));
  for (auto reply = replies.begin(); auto& [name, query] : queries) query = std::move(*reply++);
  return queries;
}

Result<void> StatementPlanner::find_sharded(CommandPipeline& pipeline, std::span<const Operation> operations) {
  Documents queries;
  for (const auto& operation : operations) {
    const auto& name = operation.table->collection;
    if (!sharded_.contains(name) && !queries.contains(name)) queries[name].text("collStats", name);
  }
  FLEXI_TRY(const auto replies, ask(pipeline, std::move(queries)));
  for (const auto& [name, reply] : replies) {
    const auto stats = reply.view();
    const bool is_known = stats["ok"].integer() == 1 || stats["code"].integer() == codes::kNoCollection;
    sharded_[name] = !is_known || stats["sharded"].integer() != 0;
  }
  return core::ok();
}

Result<void> StatementPlanner::look_up(CommandPipeline& pipeline, std::span<const Operation> operations,
                                       const Document& read_concern) {
  FLEXI_TRY(find_sharded(pipeline, operations));
  Documents ids, queries;
  for (const auto& operation : operations) {
    if (!sharded_[operation.table->collection]) continue;
    auto& list = ids[operation.table->collection];
    list.copy(list.next_index(), id_of_entry(operation.entry.view()));
  }
  for (const auto& [name, list] : ids) {
    auto& query = queries[name].text("find", name);
    query.document("filter", Document().document("_id", Document().array("$in", list)));
    query.document("projection", Document().int32("_id", 1));
    query.document("readConcern", read_concern);
    query.int64("batchSize", std::ssize(operations)).boolean("singleBatch", true);
  }
  FLEXI_TRY(const auto replies, ask(pipeline, std::move(queries)));
  existing_.clear();
  for (const auto& [name, reply] : replies)
    for (const auto found : reply.view()["cursor"]["firstBatch"].view().documents())
      existing_.emplace(name, id_bytes(found["_id"]));
  return core::ok();
}

void StatementPlanner::forget_unsharded_collections() {
  std::erase_if(sharded_, [](auto& collection) { return !collection.second; });
}

Statements StatementPlanner::plan(std::span<const Operation> operations) {
  Statements statements;
  while (statements.operations < operations.size() && statements.commands.size() < CommandPipeline::kBufferedReplies) {
    const auto rest = operations.subspan(statements.operations);
    if (sharded_[rest.front().table->collection]) add_sharded(rest.front(), statements);
    else add_run(first_run(rest), statements);
  }
  return statements;
}

void StatementPlanner::add_run(std::span<const Operation> run, Statements& to) const {
  std::vector<View> entries;
  for (const auto& operation : run) entries.push_back(operation.entry.view());
  const auto* verb = run.front().kind == Operation::Kind::remove ? "delete" : "update";
  to.commands.push_back(command(verb, run.front().table->collection, entries));
  to.operations += run.size();
}

void StatementPlanner::add_sharded(const Operation& operation, Statements& to) {
  const auto& name = operation.table->collection;
  const auto entry = operation.entry.view();
  const std::pair key(name, id_bytes(id_of_entry(entry)));
  Document by_id;
  by_id.copy("q", entry["q"]);
  if (operation.kind == Operation::Kind::remove) {
    existing_.erase(key);
    to.commands.push_back(command("delete", name, std::array{entry}));
  } else if (existing_.contains(key) || is_pipeline_entry(entry)) {
    to.must_match.push_back(to.commands.size());
    to.commands.push_back(command("update", name, std::array{by_id.copy("u", entry["u"]).view()}));
  } else {
    existing_.insert(key);
    to.commands.push_back(command("delete", name, std::array{by_id.int32("limit", 0).view()}));
    to.commands.push_back(command("insert", name, std::array{entry["u"].view()}));
  }
  ++to.operations;
}

Document StatementPlanner::command(std::string_view verb, const std::string& collection,
                                   std::span<const View> entries) const {
  auto result = write_command(verb, collection, entries);
  if (verb != "delete" && unvalidated_.contains(collection)) result.boolean("bypassDocumentValidation", true);
  result.text("$db", address_.database);
  return result;
}

}  // namespace flexi::connectors::mongodb
