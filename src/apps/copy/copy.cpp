// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/copy.hpp"

#include <algorithm>
#include <fstream>
#include <optional>

#include "apps/copy/copy_folder.hpp"
#include "apps/copy/copy_parts.hpp"
#include "apps/copy/copy_run.hpp"
#include "apps/copy/other_copies.hpp"
#include "apps/copy/replace.hpp"
#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/step_settings.hpp"
#include "connectors/file/open_file.hpp"
#include "core/diagnostics.hpp"
#include "tables/write/options.hpp"
#include "tables/write/replacement.hpp"

namespace flexi::apps {

using core::Result;

namespace {

void announce_start(const CopyState& state, const CopyAddresses& addresses, const CopyRequest& request,
                    const CopyObserver& observer) {
  if (request.job.replace) return;
  const auto keeps_rows = [](auto& entry) { return file_path_of(sample_address(entry.url)) || is_database(entry.url); };
  if (request.restart && !carries_changes(addresses.action) && std::ranges::any_of(addresses.action.to, keeps_rows))
    observer.notice("--restart adds to what the destination already has; to replace that, use --replace");
  const auto kept = "; state is kept in " + state.folder();
  if (request.peek) observer.notice("peeking: no position is changed");
  else if (state.is_temporary()) return;
  else if (request.restart && !request.is_mirror && std::ranges::any_of(addresses.action.to, [](auto& entry) {
             return !file_path_of(sample_address(entry.url));
           }))
    observer.notice("starting from the beginning; destinations that recognise a message's id still skip it" + kept);
  else if (state.is_fresh() && addresses.has_reader_group && !request.restart)
    observer.notice("starting; if the server already has this copy's consumer group, at that group's position" + kept);
  else if (state.is_fresh())
    observer.notice((addresses.can_restart ? "starting from the beginning" : "starting") + kept);
  else if (!addresses.source_path && !addresses.reads_stdin)
    observer.notice("resuming where the last run stopped" + kept);
}

/// The name of a destination's file, or of a table that it would create, if that is known not to exist.
std::optional<std::string> missing_output(const std::string& url) {
  if (const auto path = file_path_of(url)) return connectors::file::status_of(*path) ? std::nullopt : path;
  const auto destination = check_destination(url);
  if (!destination) return std::nullopt;
  const auto* table = dynamic_cast<const tables::ReplaceableTable*>(destination.value().get());
  if (!table || !table->write_options().create) return std::nullopt;
  const auto remark = destination.value()->probe();
  if (!remark || remark.value().empty()) return std::nullopt;  // an existing table gets none
  return table->address_name();
}

void announce_nothing_new(const Copied& copied, const CopyAddresses& addresses, const CopyObserver& observer) {
  if (copied.waiting > 0 || copied.failed > 0 || addresses.is_mirror)
    return observer.notice("the source has nothing new");
  std::string notice = "already copied: the source has nothing new";
  for (const auto& entry : addresses.action.to)
    if (const auto name = missing_output(entry.url)) notice += ", although " + *name + " does not exist";
  observer.notice(notice + " (--restart copies it again, and --replace replaces the content of a file or table)");
}

void announce_missing_outputs(const CopyAddresses& addresses, const CopyObserver& observer) {
  for (const auto& entry : addresses.action.to)
    if (const auto path = file_path_of(entry.url); path && !connectors::file::status_of(*path))
      observer.notice(*path + " was not created, because there was nothing to write");
}

/// The copy's own action, and the configured services that its steps may call.
Result<services::broker::CustomActions> actions_of_copy(services::broker::CustomActions actions,
                                                        const CopyAddresses& addresses) {
  std::erase_if(actions,
                [&addresses](auto& entry) { return addresses.action.steps.empty() || entry.second.url.empty(); });
  for (auto& [name, action] : actions) action.from.clear();
  actions[kCopyAction] = addresses.action;
  derive_flow_settings(actions);
  auto problems = check_steps(actions, Buffer::journal);
  if (problems.empty()) problems = check_step_files(actions);
  if (!problems.empty()) return core::invalid_argument(problems.front().message);
  return actions;
}

}  // namespace

Result<Copied> copy(Settings settings, const CopyRequest& request, const CopyObserver& observer) {
  FLEXI_TRY(const auto parts, parts_of_copy(request));
  if (request.job.replace) return replace_contents(settings, parts, observer);
  return run_parts(parts, observer, [&](std::size_t index, const CopyObserver& of_part) {
    return copy_part(settings, parts[index], of_part);
  });
}

Result<Copied> copy_part(Settings settings, const CopyRequest& request, const CopyObserver& observer) {
  FLEXI_TRY(const auto addresses, CopyAddresses::of(request));
  FLEXI_TRY(settings.actions, actions_of_copy(std::move(settings.actions), addresses));
  if (!request.rejects.empty() && !std::ofstream(request.rejects, std::ios::app))
    return core::invalid_argument("--rejects " + request.rejects + " can't be written");
  FLEXI_TRY(request.take_over.empty() ? core::ok()
                                      : take_over_copy(settings.data_dir, request.take_over, addresses, observer));
  FLEXI_TRY(const auto state, CopyState::open(settings.data_dir, addresses, request));
  const auto waiting_elsewhere =
      state->is_temporary() ? 0 : announce_other_copies(settings.data_dir, *state, addresses, observer);
  settings.data_dir = state->folder();
  diagnose_endpoints(settings.actions, core::Diagnostics(observer.diagnostics));
  FLEXI_TRY(const auto files, SingleFiles::open(addresses, state->folder(), observer));
  announce_start(*state, addresses, request, observer);

  FLEXI_TRY(auto outcome, run_copy(settings, request, addresses, *state, files, observer));
  if (!outcome.has_started && state->is_fresh() && state->record().restart.empty()) state->discard();
  if (outcome.mistake) return *outcome.mistake;
  auto& copied = outcome.copied;
  copied.waiting_elsewhere = waiting_elsewhere;
  if (!outcome.has_started && copied.end == Copied::End::warned) return std::move(copied);
  FLEXI_TRY(outcome.has_started ? files.finish(copied, observer) : core::ok());
  copied.checkpoint = outcome.checkpoint;
  if (copied.end == Copied::End::complete && copied.read == 0 && copied.written == 0 && !state->is_fresh() &&
      addresses.can_restart)
    announce_nothing_new(copied, addresses, observer);
  else if (copied.end == Copied::End::complete && copied.written == 0 && !request.job.replace)
    announce_missing_outputs(addresses, observer);
  // `copy FILE - | head` starts at the top each time, and a mistyped name leaves nothing behind.
  const bool is_abandoned = (copied.end == Copied::End::broken_pipe && addresses.writes_only_stdout()) ||
                            (copied.end == Copied::End::source_failed && copied.read == 0);
  if (is_abandoned && state->is_fresh() && addresses.source_path) state->discard();
  else if (copied.waiting == 0) state->complete(std::move(outcome.checkpoint));
  const bool has_other_fault = copied.end == Copied::End::source_failed || copied.end == Copied::End::broken_pipe;
  if (request.strict && observer.diagnostics->has_warned() && !has_other_fault) copied.end = Copied::End::warned;
  if (!state->is_temporary()) copied.folder = state->folder();
  return std::move(copied);
}

}  // namespace flexi::apps
