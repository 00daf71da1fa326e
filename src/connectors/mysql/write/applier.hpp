// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string>

#include "connectors/mysql/options.hpp"
#include "connectors/mysql/write/session.hpp"
#include "core/destination.hpp"
#include "drivers/changes/divergence_detector.hpp"
#include "tables/control_event.hpp"

namespace flexi::connectors::mysql {

/// Turns the records of one delivery into statements.
class Applier {
 public:
  /// DDL commits, so a record that needs it is `postponed` unless it is the first of its transaction, and is then
  /// `committed`. It must be repeatable.
  enum class Outcome { queued, postponed, committed };

  virtual ~Applier() = default;
  /// Checks the table, and changes nothing.
  virtual core::Result<void> open() = 0;
  /// Called before each transaction; drops what a failed one has queued. @return how many of the records it may have;
  /// an error concerns the first
  virtual core::Result<std::size_t> prepare(std::span<const core::Outgoing> records) = 0;
  virtual core::Result<Outcome> apply(const core::Outgoing& outgoing, bool is_first) = 0;
  virtual core::Result<void> flush() = 0;
  /// Whether the last record, which has failed alone, is a dead letter. Otherwise it waits.
  virtual bool rejects(const core::Error& error) const = 0;
};

std::unique_ptr<Applier> make_row_applier(WriteSession& session, const WriteOptions& options,
                                          const core::Delivery& delivery);
std::unique_ptr<Applier> make_change_applier(WriteSession& session, const WriteOptions& options,
                                             const core::Delivery& delivery,
                                             drivers::changes::DivergenceDetector& divergence);

/// Creates or widens the table, and updates its description. @param id the column for ids in a new table; empty: none
/// @return as Applier::prepare()
core::Result<std::size_t> fit_table_to_rows(WriteSession& session, const WriteOptions& options, const std::string& id,
                                            Table& table, std::span<const core::Outgoing> records);
/// Applies a `snapshot` or `alter` event to a mirror's table.
core::Result<void> fit_table_to_source(WriteSession& session, const WriteOptions& options, const std::string& name,
                                       const tables::ControlEvent& event, std::string_view action,
                                       const drivers::changes::DivergenceDetector& divergence);

}  // namespace flexi::connectors::mysql
