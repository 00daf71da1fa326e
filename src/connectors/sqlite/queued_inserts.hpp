// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "connectors/sqlite/table.hpp"
#include "runtime/text/byte_buffer.hpp"

namespace flexi::connectors::sqlite {

/// Whether it has no constraint or trigger that could refuse or drop a row.
core::Result<bool> takes_any_row(Session& session, const Table& table);

/// Inserts rows in the background, while the next ones are converted. Its errors are tables::kUnknownRow, so it suits
/// only a table that takes_any_row().
class QueuedInserts {
 public:
  explicit QueuedInserts(Session& session) : session_(session) {}

  /// @param sql inserts one row, and ends with the list of its parameters
  core::Result<void> add(const std::string& sql, std::span<const Value> row);
  core::Result<void> flush();

 private:
  struct Rows {
    std::string sql{};
    std::size_t width = 0, count = 0;
    runtime::ByteBuffer block{};

    core::Result<void> insert(const Session::Run& run) const;
  };

  Session& session_;
  Rows rows_;
};

}  // namespace flexi::connectors::sqlite
