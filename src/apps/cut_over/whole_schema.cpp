// SPDX-License-Identifier: Apache-2.0
#include "apps/cut_over/whole_schema.hpp"

#include <algorithm>
#include <set>

#include "apps/mirror/mirror_destination.hpp"
#include "connectors/postgres/database_reader.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/cut_over/change_watch.hpp"
#include "tables/cut_over/kept_keys.hpp"
#include "tables/cut_over/object_check.hpp"

namespace flexi::apps {

using connectors::postgres::Outlook;
using connectors::postgres::SchemaMove;
using connectors::postgres::SchemaMoveOptions;
using core::Result;
using tables::Findings;
using tables::Review;

namespace {

/// None: it is another kind of database.
std::optional<connectors::postgres::TableAddress> postgres_address(const std::string& url) {
  const auto endpoint = drivers::Endpoint::parse(url);
  if (!endpoint || !endpoint.value().scheme.starts_with("postgres")) return std::nullopt;
  auto address = connectors::postgres::reader_address(endpoint.value());
  if (!address) return std::nullopt;
  return std::move(address).value();
}

bool has_same_schemas(const MirrorAddresses& addresses) {
  const auto is_whole = [](const auto& address) {
    return address && address->table.empty() && address->schema.empty();
  };
  return is_whole(postgres_address(addresses.source)) && is_whole(postgres_address(addresses.destination));
}

std::set<std::string> display_names(const std::vector<rows::Schema>& chosen) {
  std::set<std::string> names;
  for (const auto& table : chosen) names.insert(tables::display_name(table.schema, table.table));
  return names;
}

SchemaMoveOptions move_options(const MirrorAddresses& addresses, const std::vector<rows::Schema>& originals) {
  return {postgres_address(addresses.source).value(), postgres_address(addresses.destination).value(),
          display_names(originals)};
}

Result<Review> review_other_objects(const MirrorAddresses& addresses, const tables::MovedTables& moved,
                                    tables::MirrorState state) {
  if (!has_same_schemas(addresses)) return tables::review_objects(moved);
  const bool will_move = state == tables::MirrorState::running && can_move_schema(addresses);
  return SchemaMove(move_options(addresses, moved.source.tables))
      .review(will_move ? Outlook::complete : Outlook::nothing);
}

/// Roles, settings, jobs and links to other servers may well differ, unless an application is about to move.
void take_access_for_notes(Review& review) {
  const auto is_note = [](const core::Diagnostic& each) {
    return each.code == "grants-differ"_code || each.code == "owner-differs"_code ||
           each.code == "settings-differ"_code || each.code == "access-differs"_code ||
           each.code == "never-copied"_code || each.code == "extension-rows-differ"_code;
  };
  for (const auto& finding : review.findings)
    if (is_note(finding)) review.notes.push_back(finding);
  std::erase_if(review.findings, is_note);
}

/// A sealed table belongs to an application, whatever has become of its source.
Result<void> drop_kept_keys(const MirrorAddresses& addresses, const tables::MovedTables& moved, Review& review) {
  FLEXI_TRY(const auto keys, tables::KeptKey::all_of(moved));
  FLEXI_TRY(auto destination, MirrorDestination::of(addresses));
  for (const auto& key : keys) {
    FLEXI_TRY(const auto seal, destination.find_seal({&key.original, 1}));
    if (seal || key.removal.empty()) continue;
    const auto dropped = destination.execute({&key.removal, 1});  // otherwise it is a finding
    if (dropped)
      review.notes.push_back({"table-left"_code,
                              "the source no longer has the table " + key.table +
                                  ", so the mirror keeps it without its foreign key to " + key.parent});
  }
  return core::ok();
}

}  // namespace

bool can_move_schema(const MirrorAddresses& addresses) {
  if (!has_same_schemas(addresses)) return false;
  const auto to = drivers::Endpoint::parse(addresses.destination);
  return runtime::parse_switch(to.value().option("create")).value_or(false);
}

std::vector<std::string> with_resolved_warnings(std::vector<std::string> silenced, const MirrorAddresses& addresses) {
  if (can_move_schema(addresses)) silenced.emplace_back("column-kept"_code->name);
  return silenced;
}

Result<Review> review_catalogs(const MirrorAddresses& addresses, const tables::MovedTables& moved,
                               tables::MirrorState state) {
  Review review;
  FLEXI_TRY(review.findings, tables::find_obstacles(moved, state));
  FLEXI_TRY(const auto others, review_other_objects(addresses, moved, state));
  review.add(others);
  take_access_for_notes(review);
  return review;
}

Result<void> WholeSchema::open_move() {
  FLEXI_TRY(const auto source, open_database(addresses_.source));
  FLEXI_TRY(const auto originals, tables::tables_in(*source, addresses_.selection));
  auto options = move_options(addresses_, originals);
  options.silenced = options_.silenced;
  options.is_whole = options_.purpose != Purpose::snapshot;
  options.is_staging = options_.purpose == Purpose::staging;
  options.is_cancelled = options_.is_cancelled;
  FLEXI_TRY(auto destination, MirrorDestination::of(addresses_));
  FLEXI_TRY(options.has_seals, destination.has_seals());
  move_.emplace(std::move(options));
  return core::ok();
}

Findings WholeSchema::report(Review review) const {
  if (options_.purpose != Purpose::cut_over) take_access_for_notes(review);
  for (const auto& note : review.notes) options_.diagnostics.report(note);
  std::erase_if(review.findings, [this](auto& finding) { return is_silenced(finding.code); });
  return std::move(review.findings);
}

bool WholeSchema::is_silenced(core::Code code) const { return std::ranges::count(options_.silenced, code->name) > 0; }

Result<Findings> WholeSchema::prepare() {
  Findings findings;
  if (!can_move_schema(addresses_)) return findings;
  if (options_.purpose == Purpose::snapshot) {
    const auto has_work = SchemaMove::has_work(*postgres_address(addresses_.destination), options_.is_cancelled);
    if (!has_work || !has_work.value()) return findings;  // the mirror waits for a busy server
  }
  FLEXI_TRY(open_move());
  const auto approve = [&](const Review& forecast) {
    findings = report(forecast);
    return findings.empty() && !options_.is_dry_run;
  };
  FLEXI_TRY(move_->prepare(approve));
  is_unfinished_ = options_.purpose != Purpose::snapshot || move_->has_dropped_objects();
  return findings;
}

Result<Findings> WholeSchema::complete(const tables::MovedTables& moved) {
  Review review;
  const bool drops_keys = options_.purpose != Purpose::snapshot && !is_silenced("foreign-key-kept"_code);
  FLEXI_TRY(drops_keys ? drop_kept_keys(addresses_, moved, review) : core::ok());
  FLEXI_TRY(const auto objects, can_move_schema(addresses_) ? move_objects() : refresh_and_compare(moved));
  review.add(objects);
  return report(std::move(review));
}

Result<void> WholeSchema::drop_kept_columns() {
  if (!can_move_schema(addresses_) || options_.purpose == Purpose::snapshot) return core::ok();
  FLEXI_TRY(open_move());
  return move_->drop_kept_columns();
}

Result<Findings> WholeSchema::complete() {
  FLEXI_TRY(drop_kept_columns());
  FLEXI_TRY(const auto source, open_database(addresses_.source));
  FLEXI_TRY(const auto mirror, open_database(addresses_.destination));
  FLEXI_TRY(const auto moved, tables::MovedTables::of(*source, *mirror, addresses_.selection));
  return complete(moved);
}

Result<Review> WholeSchema::move_objects() {
  Review review;
  FLEXI_TRY(open_move());
  FLEXI_TRY(review.findings, move_->complete());
  if (options_.purpose == Purpose::snapshot) {
    for (const auto& [key, reason] : move_->refusals())
      review.findings.push_back({"not-created"_code, "after a migration, the mirror lacks " + key + " (" + reason + ")",
                                 "If they need new objects of the source, add --whole-schema"});
    return review;
  }
  FLEXI_TRY(const auto remaining, move_->review(Outlook::nothing));
  review.add(remaining);
  FLEXI_TRY(options_.purpose == Purpose::cut_over ? move_->suspend() : core::ok());
  owes_extension_rows_ = options_.purpose == Purpose::cut_over;
  return review;
}

Result<Review> WholeSchema::refresh_and_compare(const tables::MovedTables& moved) const {
  Review review;
  if (const auto to = postgres_address(addresses_.destination); to && !is_silenced("view-not-refreshed"_code)) {
    FLEXI_TRY(review.findings,
              connectors::postgres::refresh_views_of(*to, display_names(moved.mirror.tables), options_.is_cancelled));
  }
  FLEXI_TRY(const auto compared, review_other_objects(addresses_, moved, tables::MirrorState::ended));
  review.add(compared);
  return review;
}

Result<Findings> WholeSchema::check(const tables::MovedTables& moved, tables::MirrorState state) {
  if (!can_move_schema(addresses_)) {
    FLEXI_TRY(auto review, review_other_objects(addresses_, moved, state));
    return report(std::move(review));
  }
  FLEXI_TRY(open_move());
  FLEXI_TRY(auto review, move_->review(state == tables::MirrorState::running ? Outlook::complete : Outlook::resume));
  return report(std::move(review));
}

Result<void> WholeSchema::finish() {
  if (!move_) return core::ok();
  FLEXI_TRY(move_->resume());
  return owes_extension_rows_ ? move_->copy_extension_rows() : core::ok();
}

std::string findings_advice(const Findings& findings) {
  std::set<std::string> codes;
  for (const auto& finding : findings) codes.emplace(finding.code->name);
  std::string list;
  for (const auto& code : codes) list.append(list.empty() ? "" : ",").append(code);
  return "Fix the findings and run this again, or accept them with --silence " + list;
}

}  // namespace flexi::apps
