// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/inserter.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "connectors/postgres/column_arrays.hpp"
#include "connectors/postgres/refusal.hpp"
#include "connectors/postgres/statements.hpp"
#include "core/bytes.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;

namespace {

constexpr std::size_t kMinCopyRecords = 64;  ///< COPY costs an additional round trip
constexpr std::size_t kMinCopyRecordsInPipeline = 256, kMaxPipelineLength = 512;
constexpr std::chrono::seconds kMaxTransactionTime{1};
constexpr std::string_view kUniqueViolation = "23505", kDataException = "22000";
/// Those BEFORE INSERT FOR EACH ROW.
constexpr const char* kSelectBeforeTriggers =
    "SELECT FROM pg_trigger WHERE tgrelid = $1::text::regclass AND tgtype & 7 = 7";

std::string key_of(const Row& row, const Target& target) {
  std::string key;
  for (std::size_t i = 0; i < row.columns.size(); ++i)
    if (std::ranges::count(target.key, row.columns[i]) > 0) core::append_sized(key, row.cells[i].value_or(""));
  return key;
}

}  // namespace

Result<void> Inserter::check_table() {
  const auto columns = !target_.key.empty() ? target_.key : std::vector{target_.id};
  // Planning finds a missing unique index or privilege, and fires no trigger.
  const auto sql = target_.needs_cursor() ? "INSERT INTO " + address_.table + " DEFAULT VALUES"
                                          : insert_statement(address_, target_, columns, false);
  FLEXI_TRY(execute("EXPLAIN " + sql,
                    target_.needs_cursor() ? std::vector<pg::Value>() : ColumnArrays(columns, target_).values()));
  return core::ok();
}

Result<std::size_t> Inserter::insert(Records records, const CursorRow* cursor, const DefinitionGuard* guard) {
  for (is_retry_ = false;; is_retry_ = true) {
    skipped_ = 0;
    losses_.discard();
    is_outdated_ = false;
    const auto converted = converter_.convert(records.front());
    refused_first_ = !converted;
    if (!converted) {
      sqlstate_ = kDataException;
      return converted.error();
    }
    const bool in_transaction = records.size() > 1 || cursor || fence_ || guard;
    has_copied_ = false;
    if (in_transaction) {
      FLEXI_TRY(begin(guard));
    }
    auto inserted = insert_runs(records, cursor);
    if (in_transaction && !table_.connection->is_broken()) {
      FLEXI_TRY(execute(inserted ? "COMMIT" : "ROLLBACK"));
    }
    // COPY is faster than ON CONFLICT, but one known id or key aborts it.
    if (inserted || sqlstate_ != kUniqueViolation || cursor || !has_copied_) return inserted;
    expects_duplicates_ = true;
  }
}

std::string Inserter::unfilled_columns(const core::Outgoing& record) {
  runtime::JsonMembers fields;
  if (!target_.payload || !fields.parse(record.record.value_bytes()) || !converter_.convert(record)) return {};
  std::string names;
  for (const auto& field : fields.members()) {
    const auto* column = table_.find_similar(field.name);
    if (!column || column->has_default || column->is_identity ||
        std::ranges::count(converter_.row().columns, column) > 0)
      continue;
    names += (names.empty() ? "" : ", ") + quoted_name(column->name);
  }
  return names;
}

Result<void> Inserter::rehearse(const core::Outgoing& record) {
  sqlstate_.clear();
  is_retry_ = false;
  FLEXI_TRY(converter_.convert(record));
  FLEXI_TRY(begin(nullptr));
  FLEXI_TRY(execute("SET CONSTRAINTS ALL IMMEDIATE"));
  const auto inserted = insert_runs({&record, 1}, nullptr);
  FLEXI_TRY(execute("ROLLBACK"));
  if (!inserted) return inserted.error();
  return core::ok();
}

Result<void> Inserter::begin(const DefinitionGuard* guard) {
  const auto sql = guard ? "BEGIN; " + guard->lock + "; SELECT " + kDurableCommit + "; " + guard->query
                         : std::string("BEGIN; SELECT ") + kDurableCommit;
  auto begun = table_.connection->run(sql, kStatementTimeout);
  if (!begun) return explain(std::move(begun).error());
  if (!guard || begun.value().text(0, 0) == guard->expected) return core::ok();
  FLEXI_TRY(execute("ROLLBACK"));
  is_outdated_ = true;
  sqlstate_.clear();
  return core::unavailable(address_.name + ": the table's definition keeps changing");
}

Result<std::size_t> Inserter::insert_runs(Records records, const CursorRow* cursor) {
  const auto deadline = std::chrono::steady_clock::now() + kMaxTransactionTime;
  if (auto checked = fence_ ? fence_->check(table_) : core::ok(); !checked) {
    sqlstate_.clear();
    return about(address_, std::move(checked).error());
  }
  std::size_t count = 0;
  do {
    FLEXI_TRY(const auto written, write_run(records.subspan(count)));
    count += written;
    FLEXI_TRY(statements_.size() < pipeline_length_ ? core::ok() : send_queued());
  } while (has_next_ && std::chrono::steady_clock::now() < deadline);
  FLEXI_TRY(send_queued());
  if (auto advanced = cursor ? cursor->advance(table_, records.first(count)) : core::ok(); !advanced)
    return explain(std::move(advanced).error());
  return count;
}

bool Inserter::may_copy() const {
  const auto needs_insert = [this](const Column* column) {
    return column->is_structured() || column->is_money() || is_raw(column, target_);
  };
  return !expects_duplicates_ && !is_retry_ && !target_.searches_ids && table_.stores_rows() &&
         !table_.has_row_security && std::ranges::none_of(converter_.row().columns, needs_insert);
}

bool Inserter::convert_next(Records records, std::size_t index, const Row& like) {
  has_next_ = index < records.size() && converter_.convert(records[index]);
  return has_next_ && converter_.row().columns == like.columns && converter_.row().has_own_id == like.has_own_id;
}

Result<std::size_t> Inserter::copy_run(Records records) {
  constexpr std::size_t kChunkBytes = 64 * 1024;  // the server inserts one chunk while the next is encoded
  const auto first = converter_.row();
  std::size_t count = 0;
  bool more = true;
  has_copied_ = true;
  const auto next_chunk = [&]() -> std::string_view {
    for (buffer_.clear(); more && buffer_.size() < kChunkBytes; more = convert_next(records, ++count, first)) {
      losses_.note(converter_.row());
      for (const auto& cell : converter_.row().cells) {
        if (cell) append_copy_field(buffer_, *cell, '\t');
        else buffer_ += "\\N\t";
      }
      buffer_.back() = '\n';
    }
    return buffer_;
  };
  auto copied = table_.connection->copy_in(copy_statement(address_, first.columns), next_chunk, kStatementTimeout);
  if (!copied) return explain(std::move(copied).error());
  if (copied.value() < count && losses_.watches_dropped_rows(table_)) losses_.note_dropped_row();
  return count;
}

Result<std::size_t> Inserter::write_run(Records records) {
  const auto copy_from = may_copy() ? std::clamp(records.size(), kMinCopyRecords, kMinCopyRecordsInPipeline) : 0;
  const auto first = converter_.row();
  ColumnArrays arrays(first.columns, target_);
  std::unordered_set<std::string> keys;  // one statement cannot update a row twice
  const auto has_new_key = [&] { return target_.key.empty() || keys.insert(key_of(converter_.row(), target_)).second; };
  std::size_t count = 0;
  for (bool more = has_new_key(); more; more = convert_next(records, ++count, first) && has_new_key()) {
    arrays.add(converter_.row());
    losses_.note(converter_.row());
    if (count + 1 != copy_from) continue;
    FLEXI_TRY(send_queued());
    FLEXI_TRY(converter_.convert(records.front()));
    return copy_run(records);
  }
  statements_.push_back({.sql = insert_statement(address_, target_, first.columns, first.has_own_id),
                         .values = arrays.values()});
  runs_.push_back({.records = records.first(count), .columns = first.columns, .has_own_ids = first.has_own_id});
  return count;
}

Result<void> Inserter::send_queued() {
  const auto statements = std::exchange(statements_, {});
  const auto runs = std::exchange(runs_, {});
  if (runs.empty()) return core::ok();
  const auto start = std::chrono::steady_clock::now();
  auto answers = table_.connection->ask_all(statements, kStatementTimeout);
  if (!answers) return explain(std::move(answers).error());
  // The statements share one timeout, so slow triggers get a short pipeline.
  const auto affordable = std::ssize(runs) * kMaxTransactionTime /
                          (std::chrono::steady_clock::now() - start + std::chrono::microseconds(1));
  if (runs.size() == pipeline_length_ || affordable < std::ssize(runs))
    pipeline_length_ = std::clamp<std::size_t>(static_cast<std::size_t>(affordable), 1, kMaxPipelineLength);
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const auto inserted = static_cast<std::size_t>(answers.value()[i].touched());
    FLEXI_TRY(inserted < runs[i].records.size() ? check_dropped(runs[i], statements[i].values) : core::ok());
    FLEXI_TRY(target_.key.empty() ? check_skipped(runs[i], statements[i].values, inserted) : core::ok());
  }
  return core::ok();
}

Result<void> Inserter::check_dropped(const QueuedRun& run, const std::vector<pg::Value>& values) {
  if (!losses_.watches_dropped_rows(table_)) return core::ok();
  if (!target_.needs_cursor()) {  // the rows may have been duplicates
    if (!has_before_trigger_.has_value()) {
      FLEXI_TRY(const auto triggers, execute(kSelectBeforeTriggers, {pg::text(address_.table)}));
      has_before_trigger_ = triggers.size() > 0;
    }
    if (has_before_trigger_ == false) return core::ok();
    FLEXI_TRY(const auto missing, execute(missing_query(address_, target_, run.columns), values));
    if (missing.size() == 0) return core::ok();
  }
  losses_.note_dropped_row();
  return core::ok();
}

Result<void> Inserter::check_skipped(const QueuedRun& run, const std::vector<pg::Value>& values, std::size_t inserted) {
  expects_duplicates_ = target_.id && inserted < run.records.size();
  if (expects_duplicates_ && !target_.searches_ids) skipped_ += run.records.size() - inserted;
  if (!expects_duplicates_ || !run.has_own_ids) return core::ok();
  // Our ids are unique, but a row's own may belong to another row, which must not pass for a duplicate.
  FLEXI_TRY(const auto conflicts, execute(conflict_query(address_, target_, run.columns), values));
  if (conflicts.size() == 0) return core::ok();
  sqlstate_ = kDataException;
  const auto id = static_cast<std::size_t>(std::ranges::find(run.columns, target_.id) - run.columns.begin());
  FLEXI_TRY(converter_.convert(run.records.front()));
  return core::invalid_argument(runtime::cell_problem(target_.id->name, converter_.row().cells[id].value_or(""),
                                                      "belongs to a row with other values"));
}

core::Error Inserter::rejection(core::Error error) {
  if (error.detail.empty()) return core::invalid_argument(error.message);
  return describe_refusal(table_, target_, converter_.row(), sqlstate_, error_fields_, std::move(error));
}

Result<pg::Rows> Inserter::execute(const std::string& sql, const std::vector<pg::Value>& values) {
  auto rows = table_.connection->ask(sql, values, kStatementTimeout);
  if (!rows) return explain(std::move(rows).error());
  return rows;
}

core::Error Inserter::explain(core::Error error) {
  sqlstate_ = table_.connection->state();
  error_fields_ = table_.connection->error_fields();
  std::string unique = target_.key.empty() && target_.id ? quoted_name(target_.id->name) : "";
  for (const auto* column : target_.key) unique += (unique.empty() ? "" : ", ") + quoted_name(column->name);
  if (sqlstate_ == "42P10") error.kind = core::ErrorKind::not_found;
  if (sqlstate_ == "42501") error.kind = core::ErrorKind::permission_denied;
  if (sqlstate_ == "42P10")
    error.message = std::string(target_.key.empty() ? "no unique index covers the message ids"
                                                    : "no unique index covers the upsert key") +
                    ". To fix it: CREATE UNIQUE INDEX ON " + address_.table + " (" + unique + ")";
  else if (sqlstate_ == "42501" && error_fields_.message.find("row-level security") != std::string::npos)
    error.message = "a row security policy refuses the row";
  else if (sqlstate_ == "42501")
    error.message =
        "the role lacks a privilege: it needs INSERT" +
        (unique.empty()        ? ""
         : target_.key.empty() ? " and SELECT (" + unique + ")"
                               : ", UPDATE and SELECT") +
        " on " + address_.table;
  else if (sqlstate_ == "57014")
    error.message += ": FlexiConnect allows a statement about 3 s, so look for a lock or a slow trigger";
  else if (error.kind == core::ErrorKind::internal)
    error.message = "the database refuses the insert (SQLSTATE " + sqlstate_ + ")";
  return about(address_, std::move(error));
}

}  // namespace flexi::connectors::postgres
