// SPDX-License-Identifier: Apache-2.0
// Several statements in one round trip of a BlockingConnection.
#include <algorithm>

#include "drivers/postgres/blocking_state.hpp"
#include "drivers/postgres/errors.hpp"

namespace flexi::drivers::postgres {

using core::Result;
using std::chrono::milliseconds;

Result<std::vector<Rows>> BlockingConnection::ask_all(std::span<const BoundStatement> statements,
                                                      milliseconds timeout) {
  auto* connection = impl_->connection.get();
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const auto preamble = impl_->needs_preamble() ? impl_->pipeline_preamble : std::vector<std::string>();
  if (!PQenterPipelineMode(connection)) return lost(words_of(connection));
  if (!statements.empty() && statements.front().sql.starts_with("BEGIN")) {  // it may choose the isolation level
    FLEXI_TRY(send(statements.front().sql, "", {}));
    statements = statements.subspan(1);
  }
  for (const auto& sql : preamble) {
    FLEXI_TRY(send(sql, "", {}));
  }
  for (const auto& statement : statements) {
    FLEXI_TRY(send(statement.sql, "", statement.values));
  }
  return read_pipeline(preamble.size(), deadline);
}

Result<std::vector<Rows>> BlockingConnection::read_pipeline(std::size_t skipped, Deadline deadline) {
  auto* connection = impl_->connection.get();
  if (!PQpipelineSync(connection)) return lost(words_of(connection));
  FLEXI_TRY(flush(deadline));
  Result<std::vector<Rows>> answers = std::vector<Rows>();
  // The last answer is that of the synchronisation point, where a commit can still fail.
  for (impl_->is_synchronised = false; !impl_->is_synchronised;) {
    if (answers) impl_->answered_statements = std::max(answers.value().size(), skipped) - skipped;
    auto answer = read_answer(deadline);
    if (is_broken()) return answer ? lost(words_of(connection)) : std::move(answer).error();
    if (answers && !answer) answers = std::move(answer).error();
    else if (answers && !impl_->is_synchronised) answers.value().push_back(std::move(answer).value());
  }
  if (!PQexitPipelineMode(connection)) return lost(words_of(connection));
  if (answers)
    answers.value().erase(answers.value().begin(), answers.value().begin() + static_cast<std::ptrdiff_t>(skipped));
  return answers;
}

Result<std::vector<Rows>> BlockingConnection::ask_prepared(std::span<const BoundStatement> queries,
                                                           milliseconds timeout) {
  FLEXI_TRY(const bool pooled, is_pooled(timeout));
  if (pooled || impl_->statements) return ask_all(queries, timeout);  // the cache deallocates all statements
  auto* connection = impl_->connection.get();
  auto names = impl_->prepared_queries;  // after an error, it is unknown which of the new ones exist
  if (!PQenterPipelineMode(connection)) return lost(words_of(connection));
  for (const auto& query : queries) {
    if (names.contains(query.sql)) continue;
    const auto& name = names[query.sql] = "q" + std::to_string(++impl_->query_names);
    impl_->note_statement(query.sql);
    if (!PQsendPrepare(connection, name.c_str(), query.sql.c_str(), static_cast<int>(query.values.size()), nullptr))
      return lost(words_of(connection));
  }
  FLEXI_TRY(send("SELECT set_config('plan_cache_mode', 'force_generic_plan', true)", "", {}));
  for (const auto& query : queries) {
    FLEXI_TRY(send(query.sql, names.at(query.sql), query.values));
  }
  FLEXI_TRY(send("SELECT set_config('plan_cache_mode', NULL, true)", "", {}));
  const auto skipped = names.size() - impl_->prepared_queries.size() + 1;
  FLEXI_TRY(auto answers, read_pipeline(skipped, std::chrono::steady_clock::now() + timeout));
  impl_->prepared_queries = std::move(names);
  answers.pop_back();
  return answers;
}

}  // namespace flexi::drivers::postgres
