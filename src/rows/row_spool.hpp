// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rows that wait in a temporary file, and take less room there than their text. They do not survive the process.
// A batch is compressed with LZ4, unless packing has already shrunk it that much.

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/result.hpp"
#include "rows/row_batch.hpp"
#include "rows/sample_row.hpp"
#include "runtime/temporary_file.hpp"

namespace flexi::rows {

/// What any number of spools share.
/// Lifetime/threads: any thread
struct SpoolFile {
  bool compresses = true;
  runtime::ExtentFile extents{};
  std::mutex forms_mutex{};
  std::set<RowForm> forms{};
};

/// The rows of one table or file. What Row::names, schema and cell_format view lasts as long as the file.
/// Lifetime/threads: one thread adds rows, and another may read them meanwhile; the file outlives it
class RowSpool {
 public:
  /// None: the row is removed.
  using Rewrite = std::function<std::optional<Row>(const Row&)>;

  /// @param path of the source, if that is a file
  explicit RowSpool(SpoolFile& file, std::string path = {}) : file_(file), path_(std::move(path)) {}

  /// Before the first row. locate() then shows these fields of a row that has no line.
  void set_key(std::vector<std::string> key) { key_ = std::move(key); }

  // For the thread that adds rows.
  /// To the open batch.
  void add(const Row& row);
  /// Likewise, for a row that was packed from a text of that size.
  void add(const Row& row, std::size_t text_bytes);
  const RowBatch& open_batch() const { return open_; }
  /// Moves the open batch to the file. After an error, it can be called again.
  core::Result<void> flush();
  /// add(), and flush() once the batch is large.
  core::Result<void> append(const Row& row);
  /// Appends the flushed rows of another spool in the same file, without copying them.
  void take_rows_of(RowSpool& other);
  void discard_open_batch() { open_ = {}; }
  /// Keeps the batches that are flushed from now on from readers, until release().
  void hold();
  /// @param rewrite is applied to the held rows, or is null
  core::Result<void> release(const Rewrite& rewrite = nullptr);
  /// Of the flushed rows, including held ones.
  core::Result<void> for_each_row(const VisitRow& visit) const;
  /// Likewise, but removes them, and frees their space as it goes.
  core::Result<void> drain(const VisitRow& visit);
  /// Before anybody else reads.
  core::Result<void> rewrite(const Rewrite& rewrite) { return rewrite_from(0, rewrite); }
  void clear();
  /// After the last flush().
  /// @param sample stands for the rows if there are none
  void close(core::Result<void> outcome = core::ok(), SampleRow sample = {});

  /// The flushed rows.
  std::int64_t size() const;
  /// What they take in the file.
  std::size_t stored_bytes() const;
  /// Whether replay() is running, and has megabytes of rows yet to visit.
  bool is_replay_behind() const;
  /// None: the read has succeeded, or not ended.
  std::optional<core::Error> failure() const;
  /// "orders.csv:17", "line 17" or "row 16".
  std::string place_of(const core::Location& location, std::uint64_t number) const;
  /// Likewise for a flushed row, or "row 16 (id = 7)".
  std::string locate(std::uint64_t number) const;

  // For a reader. Each waits as far as it must, and returns the error that has ended the read.
  /// @return how many rows there are
  core::Result<std::int64_t> wait();
  /// @return whether the read has brought so many rows within that time, and goes on
  bool wait_for_rows(std::uint64_t count, std::chrono::milliseconds timeout);
  /// Visits the first batch. Without rows, it visits a row of nulls if the columns are known, and otherwise nothing.
  core::Result<void> visit_first(const VisitRows& visit);
  /// Visits all rows, and an empty batch now and then while it waits.
  core::Result<void> replay(const VisitRows& visit);

 private:
  struct Block {
    runtime::ExtentFile::Extent extent{};
    std::size_t bytes = 0, rows = 0;  ///< before it was compressed
    bool is_compressed = true;
    std::uint64_t first_row = 0;
    RowBatch::Forms forms{};
  };
  struct Buffers;

  /// Waits a moment for it.
  /// @return none if it is not there yet, or `is_end`
  core::Result<std::optional<Block>> find_block(std::size_t index, bool& is_end);
  core::Result<std::span<const Row>> read(const Block& block, Buffers& buffers) const;
  core::Result<runtime::ExtentFile::Extent> compress(std::string_view bytes);
  core::Result<void> replay_blocks(const VisitRows& visit);
  core::Result<void> rewrite_from(std::size_t first_block, const Rewrite& rewrite);

  SpoolFile& file_;
  const std::string path_;
  std::vector<std::string> key_;
  RowBatch open_;
  const RowForm* last_form_ = nullptr;
  std::uint64_t open_texts_ = 0;     ///< the rows of `open_` that are not packed
  std::size_t open_text_bytes_ = 0;  ///< that its rows had before they were packed, as far as that is known

  mutable std::mutex mutex_;  ///< the next seven
  std::vector<Block> blocks_;
  std::optional<std::size_t> first_held_;
  std::optional<std::size_t> replayed_;  ///< the block that replay() has reached
  std::uint64_t rows_ = 0;
  std::size_t stored_bytes_ = 0;
  std::optional<core::Result<void>> outcome_;
  SampleRow sample_;
  std::condition_variable changed_;
};

}  // namespace flexi::rows
