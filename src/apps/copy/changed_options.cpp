// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/changed_options.hpp"

#include "apps/copy/single_files.hpp"
#include "connectors/file/open_file.hpp"
#include "core/diagnostics.hpp"

namespace flexi::apps {

namespace {

/// A queue may have dropped messages that only the destinations still have, and --restart writes to all of them.
std::string restart_remedy(const CopyAddresses& addresses) {
  const std::string remedy = "if the source still has all its messages, empty every destination and add --restart";
  return addresses.is_finite ? remedy + ", or use --replace" : remedy;
}

}  // namespace

core::Result<void> check_earlier_steps(const pipeline::Status& status, const CopyRequest& request) {
  for (const auto& row : status.destinations)
    if (row.is_steps && request.steps.empty() &&
        (row.counts.pending > 0 || (request.retry_failed && row.counts.dead > 0)))
      return core::invalid_argument("messages of an earlier run wait for its steps: repeat the --step flags, or "
                                    "deliver them unchanged with --step 'where true'");
  return core::ok();
}

void announce_changes(const CopyRecord& record, const core::CursorCounts& earlier, const CopyRequest& request,
                      const CopyAddresses& addresses, const CopyObserver& observer) {
  const bool has_other_steps =
      !record.earlier_steps_digest.empty() && record.earlier_steps_digest != record.steps_digest;
  const bool has_other_format =
      !record.earlier_format_digest.empty() && record.earlier_format_digest != record.format_digest;
  const std::string changed = has_other_steps ? "--step, --when or --shape" : "a format option";
  // `mirror` has checked that each table with other masks gets a new snapshot.
  const bool has_only_rules =
      !request.snapshot.empty() && !record.table_steps.empty() && record.table_steps == request.steps;
  if ((has_other_steps || has_other_format) && !request.retry_failed && !has_only_rules &&
      (earlier.delivered + earlier.filtered > 0 || !record.checkpoint.empty()))
    observer.diagnostics
        ->accept({"copy-options-changed"_code,
                  changed + " has changed, which does not affect what earlier runs wrote or filtered",
                  addresses.can_restart ? "to apply it to earlier messages: " + restart_remedy(addresses) : ""});
  if (has_other_format && request.retry_failed && earlier.delivered > 0 && addresses.can_restart)
    observer.notice("the new format options do not change the rows that earlier runs wrote. To apply them to those: " +
                    restart_remedy(addresses));
  if (earlier.delivered == 0 || earlier.pending > 0 || !addresses.can_restart ||
      SingleFiles::has_staged_records(record.folder))
    return;
  for (const auto& output : addresses.journalled_outputs())
    if (const auto status = connectors::file::status_of(output); !status || (status->is_regular && status->size == 0))
      observer.notice(output + " no longer has the messages of earlier runs, and gets only new ones (to copy all: " +
                      restart_remedy(addresses) + ")");
}

}  // namespace flexi::apps
