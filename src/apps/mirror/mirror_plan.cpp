// SPDX-License-Identifier: Apache-2.0
#include "apps/mirror/mirror_plan.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "apps/flows/endpoints.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "tables/cut_over/shifted_times.hpp"
#include "tables/read/single_snapshot.hpp"
#include "tables/sync_state.hpp"
#include "tables/verify/verify.hpp"

namespace flexi::apps {

using core::Result;

namespace {

/// Null: the mirror will create it.
Result<std::unique_ptr<tables::Database>> open_existing_database(const std::string& url) {
  if (file_path_of(url)) return std::unique_ptr<tables::Database>();
  auto opened = open_database(url);
  if (!opened && opened.error().kind == core::ErrorKind::not_found) return std::unique_ptr<tables::Database>();
  return opened;
}

Result<MirrorPlan::Target> inspect_target(tables::Database* database, const rows::Schema& source) {
  if (!database) return MirrorPlan::Target::missing;
  FLEXI_TRY(const auto table, database->mirror_of(source));
  if (!table) return MirrorPlan::Target::missing;
  auto target = MirrorPlan::Target::empty;
  const auto note_row = [&target](std::string_view) {
    target = MirrorPlan::Target::has_rows;
    return false;
  };
  FLEXI_TRY(database->read(*table, {}, note_row));
  return target;
}

Result<void> diagnose_patterns(const MirrorAddresses& addresses, const core::Diagnostics& diagnostics) {
  const auto& selection = addresses.selection;
  const bool selects_all = selection.included() == std::vector<std::string>{"*"} && selection.excluded().empty();
  // The other sources report a database without tables themselves.
  if (selects_all && !addresses.source.starts_with("mongodb")) return core::ok();
  FLEXI_TRY(const auto source, open_database(addresses.source));
  FLEXI_TRY(auto definitions, source->tables());  // a mirror follows no view
  // An exact exclusion that matches nothing is refused.
  auto excluded = selection.excluded();
  std::erase_if(excluded, std::not_fn(tables::Selection::is_pattern));
  const tables::Selection patterns(tables::comma_separated(selection.included()), tables::comma_separated(excluded));
  report_unmatched_patterns(tables::Catalog(std::move(definitions)), patterns, diagnostics);
  return core::ok();
}

}  // namespace

Result<void> check_pairing(const MirrorAddresses& addresses) {
  FLEXI_TRY(const auto source, open_database(addresses.source));
  FLEXI_TRY(const auto destination, open_existing_database(addresses.destination));
  return destination ? tables::check_pairing(*source, *destination, addresses.selection) : core::ok();
}

void report_unmatched_patterns(const tables::Catalog& catalog, const tables::Selection& selection,
                               const core::Diagnostics& diagnostics) {
  for (const auto* patterns : {&selection.included(), &selection.excluded()})
    for (const auto& pattern : *patterns)
      if (!catalog.has_match(pattern))
        diagnostics.report("pattern-unmatched"_code,
                           "no table matches " + pattern + " (names are case-sensitive)" + catalog.suggestion(pattern));
}

void MirrorDiagnosis::start() {
  if (!diagnose_patterns(addresses_, diagnostics_)) return;
  auto writer = check_destination(addresses_.destination);
  if (!writer) return;
  writer_ = std::move(writer).value();
  writer_->report_to(diagnostics_);
  if (is_database_server(addresses_.destination))
    probe_ = std::async(std::launch::async, &core::Destination::probe, writer_.get());
  else (void)std::exchange(writer_, nullptr)->probe();
}

void MirrorDiagnosis::wait() const {
  if (probe_.valid()) probe_.wait();
}

void MirrorDiagnosis::release_connection() {
  wait();
  writer_.reset();
}

Result<void> report_shifted_times(const MirrorAddresses& addresses, const core::Diagnostics& diagnostics) {
  FLEXI_TRY(const auto source, open_database(addresses.source));
  FLEXI_TRY(const auto zone, tables::ApplicationCatalog::of(*source).default_zone());
  if (zone.name.empty()) return core::ok();
  FLEXI_TRY(const auto destination, open_existing_database(addresses.destination));
  if (!destination) return core::ok();
  FLEXI_TRY(const auto moved, tables::MovedTables::of(*source, *destination, addresses.selection));
  tables::Findings findings;
  FLEXI_TRY(tables::find_shifted_times(moved, findings));
  for (const auto& finding : findings) diagnostics.report(finding);
  return core::ok();
}

bool is_database_server(const std::string& address) {
  const auto endpoint = drivers::Endpoint::parse(address);
  const auto* connector = endpoint ? connector_of(endpoint.value()) : nullptr;
  return connector && connector->open_database && !connector->addressing.path_is_file;
}

Result<MirrorPlan> MirrorPlan::of(const MirrorAddresses& addresses) {
  FLEXI_TRY(const auto reader, open_source(addresses.source));
  FLEXI_TRY(const auto writer, check_destination(addresses.destination));
  FLEXI_TRY(check_pairing(addresses));
  MirrorPlan plan{.creates_tables = writer->takes_control_events()};
  FLEXI_TRY(plan.source, reader.source->plan());
  if (!plan.source.problems.empty()) {
    const auto probed = reader.source->probe();
    plan.cannot_follow = !probed && probed.error().code == tables::kCannotFollow;
  }
  FLEXI_TRY(const auto source, open_database(addresses.source));
  FLEXI_TRY(const auto destination, open_existing_database(addresses.destination));
  FLEXI_TRY(const auto definitions, source->tables());
  for (const auto& definition : definitions) {
    const auto name = tables::display_name(definition.schema, definition.table);
    if (std::ranges::count(plan.source.tables, name, &core::SourcePlan::Table::name) == 0) continue;
    if (const auto target = inspect_target(destination.get(), definition)) plan.targets[name] = target.value();
    else plan.source.problems.push_back(name + ": " + target.error().message);
  }
  return plan;
}

}  // namespace flexi::apps
