// SPDX-License-Identifier: Apache-2.0
// Reads one snapshot.
// Recovery: a read continues only if the result still starts with the rows that were read.

#include "connectors/sqlite/positions.hpp"
#include "connectors/sqlite/sources.hpp"
#include "connectors/sqlite/surveyed_rows.hpp"
#include "core/source.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

Result<void> read_once(const Address& address, const ReadOptions& options, core::Intake& intake) {
  if (ScanPosition::parse(intake.checkpoint()).is_complete) {
    intake.report_notice(
        address.name +
        " was read once, and later changes are not looked for (to follow them, use ?cursor= or ?changes=)");
    return core::ok();
  }
  FLEXI_TRY(auto snapshot, Session::open_snapshot(address.path, stop_of(intake)));
  FLEXI_TRY(const auto checkpoint, read_snapshot(*snapshot, address, options, intake));
  snapshot.reset();
  return push_batch(intake, checkpoint);
}

Result<std::string> read_snapshot(Session& snapshot, const Address& address, const ReadOptions& options,
                                  core::Intake& intake) {
  auto position = ScanPosition::parse(intake.checkpoint());
  FLEXI_TRY(auto relation, Relation::open(snapshot, address, options));
  const auto& request = intake.scan_request();
  // A read that cannot resume is the engine's, whose own spool shares the temporary disk.
  SurveyedRows rows(snapshot, relation,
                    {.condition = request.condition,
                     .has_hashes = request.may_resume,
                     .compresses = !request.may_resume});
  FLEXI_TRY(const auto total, rows.survey());

  const auto changed =
      core::invalid_argument("the read was interrupted after row " + std::to_string(position.read.rows) +
                             ", and those rows have changed since. Remove them from the destination unless it has "
                             "?upsert=, and use `copy --restart` or `flexiconnect sources reset`");
  const auto earlier = std::exchange(position.read, {});
  const auto send = [&](std::span<const Value> row, std::uint64_t hash) -> Result<void> {
    if (position.read.rows == earlier.rows) {
      if (position.read != earlier) return changed;
      intake.report_connected();
    }
    position.read.add(hash);
    if (position.read.rows <= earlier.rows) return core::ok();
    FLEXI_TRY(const bool has_room, relation.add(intake, row, "once", position.read.rows));
    if (has_room) return core::ok();
    intake.report_progress(position.read.rows, total);
    return push_snapshot_batch(intake, position.str());
  };
  FLEXI_TRY(rows.for_each(send));
  if (position.read.rows <= earlier.rows && position.read != earlier) return changed;
  position.is_complete = true;
  return position.str();
}

}  // namespace flexi::connectors::sqlite
