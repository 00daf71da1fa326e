// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <span>
#include <vector>

#include "tables/sync/sink_sessions.hpp"
#include "tables/table_sink.hpp"

namespace flexi::tables {

/// The tables of a transaction, and what is already known about them.
struct SqlGroup {
  SinkSessions& sessions;
  std::vector<ReplaceableTable*> tables{};
  std::vector<StateRow> state_rows{};     ///< one for each table; without a name if there was no database to survey
  std::vector<TableTriggers> triggers{};  ///< likewise
  std::vector<Reference> references{};
  std::chrono::steady_clock::time_point references_expire_at{};  ///< from then on, they are read again
};

/// @param contents one for each table
std::unique_ptr<SinkTransaction> begin_sql_transaction(std::unique_ptr<SinkSession> session, SqlGroup group,
                                                       std::span<const TableContent> contents,
                                                       const LoadContext& context);

}  // namespace flexi::tables
