// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/other_copies.hpp"

#include <algorithm>
#include <filesystem>

#include "apps/copy/copy_folder.hpp"
#include "apps/copy/saved_copies.hpp"
#include "apps/copy/single_files.hpp"
#include "apps/flows/endpoints.hpp"
#include "core/diagnostics.hpp"
#include "drivers/sqlite/database.hpp"
#include "pipeline/spec.hpp"
#include "runtime/url/url_parts.hpp"
#include "stores/journal/sqlite_journal.hpp"

namespace flexi::apps {

using core::Result;

namespace {

bool is_same_folder(const std::string& one, const std::string& other) {
  std::error_code ignored;
  return std::filesystem::equivalent(one, other, ignored);
}

/// The canonical address with only the port of its last host, because a server can have any number of names.
std::string without_host_names(const std::string& source) {
  auto address = canonical_address(source);
  const auto parts = runtime::split_url(address);
  if (!parts.has_authority || parts.scheme.starts_with("http")) return address;  // its record has no path
  const auto port = runtime::split_host_port(parts.hosts).port;
  return address.erase(parts.authority_offset(), parts.authority.size() - (port ? port->size() + 1 : 0));
}

struct LockedCopy {
  DataDirectory directory;
  core::Journal::Snapshot stored;

  static Result<LockedCopy> open(const std::string& folder) {
    auto directory = DataDirectory::open(folder);
    if (!directory && directory.error().kind == core::ErrorKind::conflict)
      return core::conflict("the copy in " + folder + " is running: stop it first");
    if (!directory) return directory.error();
    if (SingleFiles::has_staged_records(folder))
      return core::conflict("the copy in " + folder + " has rows that are not in their file yet: run it again first");
    const auto file = directory.value().database_file();
    runtime::Metrics metrics;
    FLEXI_TRY(const auto database,
              drivers::sqlite::Database::open({.path = file, .readers = 0}, runtime::LogSink::none(), metrics));
    FLEXI_TRY(const auto journal, stores::journal::open(*database, file));
    FLEXI_TRY(stores::journal::import_queued_deliveries(*database));
    FLEXI_TRY(auto stored, journal->load());
    return LockedCopy{.directory = std::move(directory).value(), .stored = std::move(stored)};
  }
};

/// A copy's destinations are named by their place in the command, and each backlog follows its name.
Result<void> check_same_places(const std::string& id, const core::Journal::Snapshot& other,
                               const CopyAddresses& addresses) {
  if (other.sources.empty() ||
      other.sources.back().identity.address != identities_of(kCopyAction, addresses.action.from).front().address)
    return core::conflict("the copy " + id + " has another source: only its destinations can be corrected");
  auto cursors = other.cursors;
  std::erase_if(cursors, [](auto& row) { return row.parked || row.identity.kind == pipeline::kStepsKind; });
  const auto destinations = identities_of(kCopyAction, addresses.action.to);
  if (cursors.size() != destinations.size())
    return core::conflict("name as many destinations as the copy " + id + " has, which is " +
                          std::to_string(cursors.size()) + ", in the same order");
  for (const auto& row : cursors) {
    const auto same = std::ranges::find(destinations, row.identity.address, &core::EndpointIdentity::address);
    if (same != destinations.end() && std::to_string(same - destinations.begin() + 1) != row.identity.name)
      return core::conflict(same->display + " is destination " + row.identity.name + " of the copy " + id +
                            ": name them in the same order");
    if (same == destinations.end() && row.counts.delivered > 0 && !CopyRecord::of(addresses).instance.empty())
      return core::conflict(
          "the copy " + id +
          " has delivered changes that a new destination would lack: run this copy without --take-over");
  }
  return core::ok();
}

Result<void> remove_replaced_state(const std::string& folder, const CopyAddresses& addresses) {
  FLEXI_TRY(const auto own, LockedCopy::open(folder));
  core::CursorCounts counts;
  for (const auto& row : own.stored.cursors) counts += row.counts;
  if (counts.pending + counts.dead > 0)
    return core::conflict("this copy has waiting or failed messages of its own: first run it without --take-over, and "
                          "with --retry-failed or --discard-failed");
  const bool has_checkpoint =
      std::ranges::any_of(own.stored.sources, [](auto& row) { return !row.checkpoint.empty(); });
  if (counts.accepted > 0 && (addresses.can_restart || (has_checkpoint && !addresses.has_reader_group)))
    return core::conflict("this copy has read the source from its own position, so --take-over could deliver messages "
                          "twice. To accept that, first run `flexiconnect copies remove " +
                          std::filesystem::path(folder).filename().string() + "`");
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  if (error) return core::unavailable(folder + " cannot be removed: " + error.message());
  return core::ok();
}

}  // namespace

std::int64_t announce_other_copies(const std::string& data_dir, const CopyState& state, const CopyAddresses& addresses,
                                   const CopyObserver& observer) {
  std::int64_t total = 0;
  const auto& source = state.record().source;
  const auto may_be_same = [wanted = without_host_names(source)](const CopyRecord& record) {
    return without_host_names(record.source) == wanted;
  };
  for (const auto& other : list_saved_copies(data_dir, may_be_same)) {
    const auto waiting = other.waiting.value_or(0), failed = addresses.can_restart ? 0 : other.failed.value_or(0);
    if (waiting + failed == 0 || is_same_folder(other.folder, state.folder())) continue;
    const auto counts = " (" + std::to_string(waiting) + " waiting" +
                        (failed > 0 ? ", " + std::to_string(failed) + " failed" : "") + ")";
    const auto flags = "--take-over " + other.id + (failed > 0 ? " --retry-failed" : "");
    const auto holds = "the copy to " + other.record.destinations + " holds messages of ";
    if (canonical_address(other.record.source) != canonical_address(source)) {
      if (!addresses.can_restart || addresses.has_reader_group)
        observer.diagnostics->accept({"copy-holds-messages"_code,
                                      holds + other.record.source + ", which may be this source" + counts,
                                      "To deliver them here instead, spell the host that way and add " + flags});
      continue;
    }
    total += waiting;
    const auto remedy =
        addresses.can_restart
            ? "This copy reads what the source still has. If that one is a mistake, run `flexiconnect copies remove " +
                  other.id + " --force`" +
                  (addresses.has_reader_group ? ", or continue it here with --take-over " + other.id : "")
            : "To deliver them here instead, add " + flags;
    observer.diagnostics->accept({"copy-holds-messages"_code, holds + "this source" + counts, remedy});
  }
  return total;
}

Result<void> take_over_copy(const std::string& data_dir, const std::string& id, const CopyAddresses& addresses,
                            const CopyObserver& observer) {
  const auto copies = list_saved_copies(data_dir);
  const auto other = std::ranges::find(copies, id, &SavedCopy::id);
  if (other == copies.end())
    return core::not_found("there is no copy " + id + " in " + data_dir + ": `flexiconnect copies` lists them");
  if (addresses.reads_stdin && addresses.writes_only_stdout())
    return core::invalid_argument("`copy - -` keeps no state: name a file for --take-over");
  const auto record = CopyRecord::of(addresses);
  const auto own = find_copy_folder(data_dir, addresses.identifying_action(), record);
  if (own && is_same_folder(*own, other->folder)) return core::ok();
  for (const auto& output : addresses.journalled_outputs())
    if (record.find_beside(output))
      return core::conflict(output + " already has messages of this source, which --take-over could deliver twice");
  FLEXI_TRY(const auto locked, LockedCopy::open(other->folder));
  FLEXI_TRY(check_same_places(id, locked.stored, addresses));
  FLEXI_TRY(own ? remove_replaced_state(*own, addresses) : core::ok());
  FLEXI_TRY(reassign_copy_folder(data_dir, other->folder, addresses.identifying_action()));
  observer.notice("taking over the copy to " + other->record.destinations +
                  "; what it has delivered is not sent again");
  return core::ok();
}

}  // namespace flexi::apps
