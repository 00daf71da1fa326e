// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string>

#include "connectors/sqlite/address.hpp"
#include "connectors/sqlite/session.hpp"
#include "core/destination.hpp"
#include "drivers/changes/divergence_detector.hpp"
#include "tables/control_event.hpp"

namespace flexi::connectors::sqlite {

core::Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to);

/// Turns records into statements, inside the destination's transaction. It is replaced after a rollback, and when
/// another connection has written.
class Applier {
 public:
  /// `dropped`: by a trigger or an ON CONFLICT clause
  enum class Outcome { written, duplicate, dropped };

  virtual ~Applier() = default;
  /// Starts a transaction that will have some of the first records. An error makes them wait.
  virtual core::Result<void> begin(const core::Delivery& delivery) = 0;
  /// @return invalid_argument for a dead letter; any other error makes the record wait
  virtual core::Result<Outcome> apply(const core::Outgoing& outgoing) = 0;
  /// Precedes the commit. An error makes the records wait.
  virtual core::Result<void> finish() { return core::ok(); }
};

std::unique_ptr<Applier> make_row_applier(Session& session, const WriteOptions& options);
std::unique_ptr<Applier> make_change_applier(Session& session, const WriteOptions& options,
                                             drivers::changes::DivergenceDetector& divergence);

/// Creates or widens the table of `options`, so that it takes these rows. @return whether it has changed
core::Result<bool> fit_table_to_rows(Session& session, const WriteOptions& options,
                                     std::span<const core::Outgoing> records);
/// Applies a `snapshot` or `alter` event to a mirror's table.
core::Result<void> fit_table_to_source(Session& session, const WriteOptions& options, const std::string& name,
                                       const tables::ControlEvent& event, std::string_view action,
                                       const drivers::changes::DivergenceDetector& divergence);

}  // namespace flexi::connectors::sqlite
