// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/inserter.hpp"

#include <algorithm>
#include <unordered_set>

#include "connectors/postgres/column_arrays.hpp"
#include "connectors/postgres/refusal.hpp"
#include "connectors/postgres/statements.hpp"
#include "core/bytes.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;

namespace {

constexpr std::size_t kMinCopyRecords = 64;  ///< COPY costs an additional round trip
constexpr std::chrono::seconds kMaxTransactionTime{1};
constexpr std::string_view kUniqueViolation = "23505", kDataException = "22000";

std::string key_of(const Row& row, const Target& target) {
  std::string key;
  for (std::size_t i = 0; i < row.columns.size(); ++i)
    if (std::ranges::count(target.key, row.columns[i]) > 0) core::append_sized(key, row.cells[i].value_or(""));
  return key;
}

/// Appends a field in COPY's text format.
void append_copy_field(std::string& out, std::string_view text, char terminator) {
  unsigned char needs_escapes = 0;
  for (const unsigned char c : text) needs_escapes |= (c == '\\') | (c <= '\r');  // branch-free, so that it is vectorised
  if (!needs_escapes) {
    out += text;
  } else {
    for (const char c : text) {
      if (c == '\\' || c == '\t' || c == '\n' || c == '\r') out += '\\';
      out += c == '\t' ? 't' : c == '\n' ? 'n' : c == '\r' ? 'r' : c;
    }
  }
  out += terminator;
}

}  // namespace

Result<void> Inserter::check_table() {
  const auto columns = !target_.key.empty() ? target_.key : std::vector{target_.id};
  // Planning finds a missing unique index or privilege, and fires no trigger.
  const auto sql = target_.needs_cursor() ? "INSERT INTO " + address_.table + " DEFAULT VALUES" : insert_statement(address_, target_, columns, false);
  FLEXI_TRY(execute("EXPLAIN " + sql, target_.needs_cursor() ? std::vector<pg::Value>() : ColumnArrays(columns, target_).values()));
  return core::ok();
}

Result<std::size_t> Inserter::insert(Records records, const CursorRow* cursor) {
  for (;;) {
    skipped_ = 0;
    const auto converted = converter_.convert(records.front());
    refused_first_ = !converted;
    if (!converted) return sqlstate_ = kDataException, converted.error();
    const bool in_transaction = records.size() > 1 || cursor || fence_, copies = !expects_duplicates_;
    if (in_transaction) {
      auto begun = table_.connection->run(std::string("BEGIN; SELECT ") + kDurableCommit, kStatementTimeout);
      if (!begun) return explain(std::move(begun).error());
    }
    auto inserted = insert_runs(records, cursor);
    if (in_transaction && !table_.connection->is_broken()) {
      FLEXI_TRY(execute(inserted ? "COMMIT" : "ROLLBACK"));
    }
    // COPY is faster than ON CONFLICT, but one known id or key aborts it.
    if (inserted || sqlstate_ != kUniqueViolation || cursor || !copies || records.size() < kMinCopyRecords) return inserted;
    expects_duplicates_ = true;
  }
}

Result<std::size_t> Inserter::insert_runs(Records records, const CursorRow* cursor) {
  const auto deadline = std::chrono::steady_clock::now() + kMaxTransactionTime;
  if (auto checked = fence_ ? fence_->check(table_) : core::ok(); !checked) return sqlstate_.clear(), about(address_, std::move(checked).error());
  std::size_t count = 0;
  do {
    const auto rest = records.subspan(count);
    FLEXI_TRY(const auto written, rest.size() >= kMinCopyRecords && may_copy() ? copy_run(rest) : insert_run(rest));
    count += written;
  } while (has_next_ && std::chrono::steady_clock::now() < deadline);
  if (auto advanced = cursor ? cursor->advance(table_, records.first(count)) : core::ok(); !advanced) return explain(std::move(advanced).error());
  return count;
}

bool Inserter::may_copy() const {
  const auto needs_insert = [this](const Column* column) { return column->is_structured() || column->is_money() || is_raw(column, target_); };
  return !expects_duplicates_ && !target_.searches_ids && table_.stores_rows() && !table_.has_row_security &&
         std::ranges::none_of(converter_.row().columns, needs_insert);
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
  const auto next_chunk = [&]() -> std::string_view {
    for (buffer_.clear(); more && buffer_.size() < kChunkBytes; more = convert_next(records, ++count, first)) {
      for (const auto& cell : converter_.row().cells) {
        if (cell) append_copy_field(buffer_, *cell, '\t');
        else buffer_ += "\\N\t";
      }
      buffer_.back() = '\n';
    }
    return buffer_;
  };
  if (auto copied = table_.connection->copy_in(copy_statement(address_, first.columns), next_chunk, kStatementTimeout); !copied)
    return explain(std::move(copied).error());
  return count;
}

Result<std::size_t> Inserter::insert_run(Records records) {
  const auto first = converter_.row();
  ColumnArrays arrays(first.columns, target_);
  std::unordered_set<std::string> keys;  // one statement cannot update a row twice
  const auto has_new_key = [&] { return target_.key.empty() || keys.insert(key_of(converter_.row(), target_)).second; };
  std::size_t count = 0;
  for (bool more = has_new_key(); more; more = convert_next(records, ++count, first) && has_new_key()) arrays.add(converter_.row());
  FLEXI_TRY(const auto rows, execute(insert_statement(address_, target_, first.columns, first.has_own_id), arrays.values()));
  if (!target_.key.empty()) return count;
  expects_duplicates_ = target_.id && rows.touched() < static_cast<std::int64_t>(count);
  if (expects_duplicates_ && !target_.searches_ids) skipped_ += count - static_cast<std::size_t>(rows.touched());
  if (!expects_duplicates_ || !first.has_own_id) return count;
  // Our ids are unique, but a row's own may belong to another row, which must not pass for a duplicate.
  FLEXI_TRY(const auto conflicts, execute(conflict_query(address_, target_, first.columns), arrays.values()));
  if (conflicts.size() == 0) return count;
  sqlstate_ = kDataException;
  const auto id = static_cast<std::size_t>(std::ranges::find(first.columns, target_.id) - first.columns.begin());
  FLEXI_TRY(converter_.convert(records.front()));
  return core::invalid_argument(runtime::cell_problem(target_.id->name, converter_.row().cells[id].value_or(""), "belongs to a row with other values"));
}

core::Error Inserter::rejection(core::Error error) {
  if (error.detail.empty()) return core::invalid_argument(error.message);
  return describe_refusal(table_, target_, converter_.row(), sqlstate_, std::move(error));
}

Result<pg::Rows> Inserter::execute(const std::string& sql, const std::vector<pg::Value>& values) {
  auto rows = table_.connection->ask(sql, values, kStatementTimeout);
  if (!rows) return explain(std::move(rows).error());
  return rows;
}

core::Error Inserter::explain(core::Error error) {
  sqlstate_ = table_.connection->state();
  std::string unique = target_.key.empty() && target_.id ? quoted_name(target_.id->name) : "";
  for (const auto* column : target_.key) unique += (unique.empty() ? "" : ", ") + quoted_name(column->name);
  if (sqlstate_ == "42P10")
    error.message = std::string(target_.key.empty() ? "no unique index covers the message ids" : "no unique index covers the upsert key") +
                    ". To fix it: CREATE UNIQUE INDEX ON " + address_.table + " (" + unique + ")";
  else if (sqlstate_ == "42501")
    error.message =
        "the role lacks a privilege: it needs INSERT" +
        (unique.empty()        ? ""
         : target_.key.empty() ? " and SELECT (" + unique + ")"
                               : ", UPDATE and SELECT") +
        " on " + address_.table;
  else if (sqlstate_ == "57014") error.message += ": FlexiConnect allows a statement about 3 s, so look for a lock or a slow trigger";
  else if (error.kind == core::ErrorKind::internal) error.message = "the database refuses the insert (SQLSTATE " + sqlstate_ + ")";
  return about(address_, std::move(error));
}

}  // namespace flexi::connectors::postgres
