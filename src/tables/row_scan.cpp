// SPDX-License-Identifier: Apache-2.0
#include "tables/row_scan.hpp"

#include <algorithm>
#include <utility>

#include "core/source.hpp"

namespace flexi::tables {

using core::Result;

namespace {

core::Error cannot_resume_read(const std::string& name, const ScanPosition& position, const std::string& reason) {
  return core::invalid_argument(
      name + ": reading was interrupted after " + std::to_string(position.rows) + " rows, and cannot resume, because " +
      reason + ". Remove them from the destination and start again, with copy --restart or by resetting the source");
}

Result<void> read_unordered(RowScan& scanner, const std::string& name, ScanPosition& position,
                            const std::string& condition, const std::function<void()>& add_row) {
  auto to_skip = position.rows, difference = position.checksum;
  FLEXI_TRY(scanner.scan(condition, {}, 0, [&] {
    if (to_skip > 0) {
      --to_skip;
      difference -= scanner.row_hash();
    } else if (difference == 0) {
      position.checksum += scanner.row_hash();
      add_row();
    }
  }));
  if (to_skip > 0 || difference != 0)
    return cannot_resume_read(name, position, "those rows have changed or moved, and have no key");
  return core::ok();
}

}  // namespace

Result<void> read_all(RowScan& scanner, core::Intake& intake, const std::string& name,
                      const std::function<Result<SingleRead>()>& begin) {
  constexpr std::uint64_t kRowsPerReport = 1'024;
  auto position = ScanPosition::parse(intake.checkpoint()).value_or(ScanPosition());
  if (position.is_complete) {
    intake.report_notice(
        name + " has already been read (to read it again, use copy --restart or --replace, or reset the source)");
    return core::ok();
  }
  intake.report_progress(0, 1);
  FLEXI_TRY(const auto plan, begin());
  if (position.rows > 0 && position.order != plan.identity)
    return cannot_resume_read(name, position, "the table or its key was replaced");
  position.order = plan.identity;
  const auto add_row = [&, is_first = true]() mutable {
    if (std::exchange(is_first, false)) intake.report_connected();
    scanner.add_row(intake, position);
    if (plan.estimated_rows > 0 && position.rows % kRowsPerReport == 0)
      intake.report_progress(position.rows, std::max(plan.estimated_rows, position.rows + 1));
  };
  const auto condition = intake.scan_request().condition;
  if (plan.order.empty()) {
    FLEXI_TRY(intake.scan_request().may_resume ? read_unordered(scanner, name, position, condition, add_row)
                                               : scanner.scan(condition, {}, 0, add_row));
  } else {
    FLEXI_TRY(scanner.resume(position, condition, plan.order, add_row));
  }
  if (intake.stopping()) return core::ok();
  (void)scanner.end();  // all rows are read, even if the server has closed the connection since
  position.is_complete = true;
  position.last.clear();  // a step may mask the key
  if (intake.push(position.str())) intake.report_progress(1, 1);
  return core::ok();
}

Result<void> read_in_snapshot(RowScan& scanner, core::Intake& intake, const RowScan::Order& cheap_order,
                              const std::function<void()>& on_row) {
  const auto wanted = intake.scan_request();
  ScanPosition position;
  const auto add_row = [&] {
    if (on_row) on_row();
    scanner.add_row(intake, position);
  };
  return scanner.scan(wanted.condition, wanted.prefers_order ? cheap_order : RowScan::Order(), 0, add_row);
}

}  // namespace flexi::tables
