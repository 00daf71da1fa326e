// SPDX-License-Identifier: Apache-2.0
#include "stores/sqlite/log_index.hpp"

#include <algorithm>
#include <limits>

#include "runtime/text/search_terms.hpp"
#include "stores/sqlite/log_grams.hpp"

namespace flexi::stores::sqlite {

using core::Result;
using drivers::sqlite::Connection;

namespace {

// What a block holds: so much is read where one of its entries may match.
constexpr std::int64_t kBlockRows = 512;
constexpr std::int64_t kBlockBytes = 256 * 1024;

/// What an entry counts for retention_max_bytes beside its text: its row, its place in the indexes.
constexpr std::size_t kRowOverhead = 120;

struct Block {
  std::int64_t last_seq = 0, rows = 0, bytes = 0;
  std::int64_t oldest = std::numeric_limits<std::int64_t>::max(), newest = std::numeric_limits<std::int64_t>::min();
  std::string grams{};
};

/// The indexed entries that follow `after`, as many as a block holds.
Result<Block> read_block(Connection& connection, std::int64_t after, std::int64_t indexed) {
  Block block;
  GramFilter grams;
  std::string folded;
  auto rows = connection.use(
      "SELECT seq, created_at, name, data FROM log_entries WHERE seq > ?1 AND seq <= ?2 ORDER BY seq LIMIT ?3");
  rows.bind(1, after).bind(2, indexed).bind(3, kBlockRows);
  while (block.bytes < kBlockBytes) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) break;
    block.last_seq = rows.integer(0);
    block.oldest = std::min(block.oldest, rows.integer(1));
    block.newest = std::max(block.newest, rows.integer(1));
    for (int column : {2, 3}) {
      const auto text = rows.text_view(column);
      runtime::fold(text, folded);
      grams.add(folded);
      block.bytes += static_cast<std::int64_t>(text.size());
    }
    ++block.rows;
  }
  block.grams = grams.take();
  return block;
}

/// @param bytes of the entries that were indexed just now: few of them may be enough for a block
Result<void> add_blocks(Connection& connection, LogIndexState& state, std::int64_t bytes) {
  while (state.indexed - state.in_blocks >= kBlockRows || bytes >= kBlockBytes) {
    FLEXI_TRY(auto block, read_block(connection, state.in_blocks, state.indexed));
    if (block.rows == 0) return core::ok();  // they were removed
    auto add =
        connection.use("INSERT INTO log_blocks(last_seq, after_seq, oldest, newest, grams) VALUES(?1, ?2, ?3, ?4, ?5)");
    add.bind(1, block.last_seq)
        .bind(2, state.in_blocks)
        .bind(3, block.oldest)
        .bind(4, block.newest)
        .bind_blob(5, block.grams);
    FLEXI_TRY(add.run());
    state.in_blocks = block.last_seq;
    bytes -= block.bytes;
  }
  return core::ok();
}

}  // namespace

std::int64_t counted_bytes(std::size_t id, std::size_t name, std::size_t data, std::size_t extras) {
  return static_cast<std::int64_t>(2 * id + 2 * name + data + 2 * extras + kRowOverhead);
}

Result<LogIndexState> read_index_state(Connection& connection) {
  auto row = connection.use("SELECT indexed_seq, coalesce((SELECT max(last_seq) FROM log_blocks), 0), coalesce((SELECT "
                            "max(seq) FROM log_entries), 0) FROM log_index_state");
  FLEXI_TRY(auto found, row.step());
  if (!found) return core::internal("internal error", "log_index_state is empty");
  return LogIndexState{row.integer(0), row.integer(1), row.integer(2)};
}

Result<LogIndexState> index_rows(Connection& connection, std::int64_t max_rows, std::size_t max_bytes) {
  FLEXI_TRY(auto state, read_index_state(connection));
  if (state.indexed >= state.newest) return state;
  std::int64_t counted = 0;
  std::size_t bytes = 0;
  {
    auto rows = connection.use("SELECT seq, id, name, length(CAST(data AS BLOB)), created_at, trace_id, extras FROM "
                               "log_entries WHERE seq > ?1 ORDER BY seq LIMIT ?2");
    rows.bind(1, state.indexed).bind(2, max_rows);
    while (bytes < max_bytes) {
      FLEXI_TRY(auto found, rows.step());
      if (!found) break;
      const auto id = rows.text_view(1), name = rows.text_view(2);
      const auto data = static_cast<std::size_t>(rows.integer(3));
      auto by_name = connection.use("INSERT INTO log_names VALUES(?1, ?2, ?3)");
      by_name.bind(1, name).bind(2, rows.integer(4)).bind(3, rows.integer(0));
      FLEXI_TRY(by_name.run());
      if (!rows.is_null(5)) {
        auto trace = connection.use("INSERT INTO log_traces VALUES(?1, ?2)");
        trace.bind_blob(1, rows.text_view(5)).bind(2, rows.integer(0));
        FLEXI_TRY(trace.run());
      }
      const auto extras = rows.text_view(6);
      if (!extras.empty()) {
        auto by_extras = connection.use(
            "INSERT INTO log_extras SELECT key || '=' || value, ?2, ?3 FROM json_each(?1) WHERE key <> 'fields'");
        by_extras.bind(1, extras).bind(2, rows.integer(4)).bind(3, rows.integer(0));
        FLEXI_TRY(by_extras.run());
      }
      state.indexed = rows.integer(0);
      counted += counted_bytes(id.size(), name.size(), data, extras.size());
      bytes += name.size() + data;
    }
  }
  {
    auto update = connection.use("UPDATE log_index_state SET indexed_seq = ?1, indexed_bytes = indexed_bytes + ?2");
    update.bind(1, state.indexed).bind(2, counted);
    FLEXI_TRY(update.run());
  }
  FLEXI_TRY(add_blocks(connection, state, static_cast<std::int64_t>(bytes)));
  return state;
}

Result<void> forget_removed(Connection& connection, std::int64_t indexed_bytes) {
  // Blocks whose entries are gone, at either end.
  FLEXI_TRY(connection
                .use("DELETE FROM log_blocks WHERE last_seq < coalesce((SELECT min(seq) FROM log_entries), 0) OR "
                     "last_seq > coalesce((SELECT max(seq) FROM log_entries), 0)")
                .run());
  auto update = connection.use("UPDATE log_index_state SET indexed_bytes = indexed_bytes - ?1, "
                               "indexed_seq = min(indexed_seq, coalesce((SELECT max(seq) FROM log_entries), 0))");
  update.bind(1, indexed_bytes);
  return update.run();
}

}  // namespace flexi::stores::sqlite
