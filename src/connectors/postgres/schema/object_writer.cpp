// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/object_writer.hpp"

#include <algorithm>
#include <utility>

#include "tables/structure/table_plan.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

void add_in_removal_order(const SchemaObject& object, ObjectSet& seen, ObjectList& ordered) {
  if (object.kind == "grants" || !seen.insert(&object).second) return;
  for (const auto* dependent : object.dependents) add_in_removal_order(*dependent, seen, ordered);
  ordered.push_back(&object);
  // Without a restrictive policy, the others would show more rows.
  if (object.keyword != "POLICY" || !object.definition.contains(" AS RESTRICTIVE ")) return;
  for (const auto* sibling : object.subject->dependents)
    if (sibling->keyword == "POLICY" && sibling->subject == object.subject)
      add_in_removal_order(*sibling, seen, ordered);
}

CreatedObject as_pending(const SchemaObject& present, const DatabaseSchema& schema) {
  CreatedObject pending{.owner = present.owner};
  for (const auto& grant : schema.grants)
    if (grant.subject == &present) pending.grants.push_back(grant.statement());
  return pending;
}

/// A live mirror does not follow a change of a comment alone.
bool is_outdated_comment(const SchemaPair& pair, const SchemaObject& wanted, const SchemaObject& present) {
  if (wanted.kind != "comments" || wanted.definition == present.definition || !present.subject) return false;
  return present.subject->kind == "tables" && pair.is_mirrors(*present.subject);
}

std::vector<std::string> refused_table_statements(const SchemaPair& pair) {
  std::vector<std::string> statements;
  const auto& options = pair.options;
  if (!options.is_whole) return statements;
  for (const auto& [name, entry] : pair.mirrored)
    for (const auto& omission : tables::stored_omissions(entry)) {
      if (omission.kind != tables::kRefusedKind || !options.tables.contains(name)) continue;
      const auto& sql = omission.definition;
      const bool is_constraint = sql.starts_with("CREATE UNIQUE") || sql.contains(" ADD CONSTRAINT ");
      if (!options.is_silenced(is_constraint ? "constraint-missing"_code : "definition-incomplete"_code))
        statements.push_back(sql);
    }
  return statements;
}

constexpr const char* kSelectDefaultGrantees = R"(
SELECT DISTINCT coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') FROM pg_default_acl, aclexplode(defaclacl)
WHERE grantee <> $1::text::regrole UNION SELECT 'PUBLIC')";

/// Gives a restored object the grants of its predecessor, instead of those that a new one gets.
Result<void> restore_grants(SchemaSession& session, const SchemaObject& object, const CreatedObject& former) {
  if (former.owner.empty()) return core::ok();
  const auto target = (object.keyword.ends_with("VIEW") ? "TABLE" : object.keyword) + " " + object.identity;
  FLEXI_TRY(const auto grantees, session.texts(kSelectDefaultGrantees, {pg::text(former.owner)}));
  for (const auto& grantee : grantees) {
    FLEXI_TRY(session.attempt("REVOKE ALL ON " + target + " FROM " + grantee));
  }
  for (const auto& sql : former.grants) {
    FLEXI_TRY(session.attempt(sql));  // its column or role may be gone
  }
  return core::ok();
}

}  // namespace

Result<void> ObjectWriter::write(Stage stage) {
  ObjectSet seen;
  ObjectList ordered;
  for (const auto& wanted : pair_.source.objects) add_in_creation_order(wanted, seen, ordered);
  std::erase_if(ordered, [&](auto* wanted) {
    return !pair_.is_moved(*wanted) || (stage == Stage::before_rows && !wanted->traits().precedes_tables);
  });
  std::vector<std::string> refused;
  if (stage == Stage::after_rows) {
    refused = refused_table_statements(pair_);
    FLEXI_TRY(drop_obsolete());
  }
  // Forced row-level security would hide rows from the validation of a foreign key, which also needs the owner's
  // rights.
  auto unforced = ordered;
  std::erase_if(unforced, [](auto* wanted) {
    return wanted->kind == "forced row-level security" || wanted->kind == kOwnerRevocationKind;
  });
  FLEXI_TRY(write_objects(unforced, std::move(refused), stage));
  FLEXI_TRY(unforced == ordered ? core::ok() : write_objects(ordered, {}, stage));
  return pair_.options.is_whole && stage == Stage::after_rows ? write_owners() : core::ok();
}

Result<void> ObjectWriter::write_objects(const ObjectList& ordered, std::vector<std::string> refused, Stage stage) {
  // The catalog does not know all dependencies, so what was refused is tried again while anything else succeeds.
  for (;;) {
    for (const auto* wanted : ordered) {
      FLEXI_TRY(write_object(*wanted, stage));
    }
    FLEXI_TRY(complete_tables(refused));
    if (!has_changed_) return core::ok();
    FLEXI_TRY(pair_.reload());
    has_changed_ = false;
    dropped_.clear();
    for (const auto& key : written_)
      if (const auto* present = pair_.destination.find(key)) pair_.created.entries[key] = {present->fingerprint};
  }
}

Result<void> ObjectWriter::drop_obsolete() {
  for (const auto& present : pair_.destination.objects) {
    if (!pair_.is_ours(present) || pair_.source.find(present.key()) || !pair_.is_moved(present)) continue;
    // A table that the mirror keeps also keeps its protection.
    const auto* subject = present.subject;
    if (subject && subject->kind == "tables" && !pair_.moved_table(present)) continue;
    FLEXI_TRY(drop(present));
  }
  std::erase_if(pair_.created.entries,
                [this](auto& entry) { return entry.second.is_pending() && !pair_.source.find(entry.first); });
  return core::ok();
}

Result<bool> ObjectWriter::is_from_source(const SchemaObject& present) {
  const auto* wanted = pair_.source.find(present.key());
  if (present.removal.empty() || present.traits().handling == Handling::compared) return false;
  if (wanted && pair_.is_excluded(*wanted)) return false;  // it would not return
  if (pair_.is_ours(present) || written_.contains(present.key())) return true;
  if (!wanted || pair_.options.has_seals) return false;
  FLEXI_TRY(const auto likeness, pair_.compare(*wanted, present));
  return likeness == Equivalence::equal;
}

Result<std::string> ObjectWriter::drop(const SchemaObject& present, const std::string& replacement) {
  ObjectSet seen;
  ObjectList ordered;
  add_in_removal_order(present, seen, ordered);
  std::erase_if(ordered, [this](auto* object) { return dropped_.contains(object->key()); });
  std::string sql;
  for (const auto* object : ordered) {
    FLEXI_TRY(const bool is_known, is_from_source(*object));
    if (!is_known) return "it is used by what the source lacks or defines differently (" + object->key() + ")";
    sql += object->removal + "; ";
  }
  FLEXI_TRY(const auto refusal, pair_.session.attempt(sql + replacement));
  if (!refusal.empty()) return refusal;
  for (const auto* object : ordered) {
    pair_.created.entries[object->key()] = as_pending(*object, pair_.destination);
    dropped_.insert(object->key());
    written_.erase(object->key());
  }
  has_changed_ = true;
  return refusal;
}

Result<void> ObjectWriter::write_object(const SchemaObject& wanted, Stage stage) {
  const auto key = wanted.key();
  if (written_.contains(key)) return core::ok();
  const auto* present = dropped_.contains(key) ? nullptr : pair_.destination.find(key);
  if (present && !is_outdated_comment(pair_, wanted, *present)) {
    if (!pair_.created.entries.contains(key)) return core::ok();
    FLEXI_TRY(const auto likeness, pair_.compare(wanted, *present));
    if (likeness == Equivalence::equal) pair_.created.entries[key] = {present->fingerprint};
    if (likeness == Equivalence::equal || !pair_.is_ours(*present)) return core::ok();
    if (pair_.options.is_silenced("definition-differs"_code)) return core::ok();
  }
  if (auto obstacle = pair_.obstacle(wanted); !obstacle.empty()) {
    refusals_[key] = std::move(obstacle);
    return core::ok();
  }
  FLEXI_TRY(const auto refusal, present ? replace(wanted, *present, stage) : create(wanted));
  if (!refusal.empty()) {
    if (stage == Stage::after_rows || pair_.session.was_denied()) refusals_[key] = refusal;
    return core::ok();
  }
  if (pair_.created.is_pending(key)) {
    FLEXI_TRY(restore_grants(pair_.session, wanted, pair_.created.entries.at(key)));
  } else if (!present) {
    new_objects_.insert(key);
  }
  refusals_.erase(key);
  written_.insert(key);
  has_changed_ = true;
  return core::ok();
}

Result<std::string> ObjectWriter::creation_statements(const SchemaObject& wanted, const std::string& owner) {
  // Its rows are read once it has its owner, and the tables have their policies.
  const auto sql = wanted.creation() + (wanted.kind == "materialized views" ? " WITH NO DATA" : "");
  if (owner.empty()) return sql;
  FLEXI_TRY(const auto handover, owner_statements(pair_.session, wanted, owner));
  return sql + "; " + handover;
}

Result<std::string> ObjectWriter::create(const SchemaObject& wanted) {
  std::string owner;
  if (pair_.created.is_pending(wanted.key())) owner = pair_.created.entries.at(wanted.key()).owner;
  else if (pair_.needs_its_owner(wanted)) owner = pair_.roles.counterpart(wanted.owner);
  if (!owner.empty() && !pair_.roles.exists(owner)) return "the role " + owner + " is missing";
  FLEXI_TRY(const auto sql, creation_statements(wanted, owner));
  return pair_.session.attempt(sql);
}

Result<std::string> ObjectWriter::replace(const SchemaObject& wanted, const SchemaObject& present, Stage stage) {
  const auto owner = pair_.needs_its_owner(wanted) ? pair_.roles.counterpart(wanted.owner) : present.owner;
  FLEXI_TRY(auto sql, creation_statements(wanted, owner));
  if (wanted.kind == "views") sql.insert(sql.find(' '), " OR REPLACE");
  FLEXI_TRY(const auto refusal, pair_.session.attempt(sql));
  if (refusal.empty() || stage == Stage::before_rows) return refusal;
  return drop(present, sql);
}

Result<void> ObjectWriter::complete_tables(std::vector<std::string>& statements) {
  // They run the application's functions.
  const auto start = "SELECT set_config('search_path', " + quoted_literal(pair_.source.search_path) + ", true); ";
  for (auto& sql : statements) {
    FLEXI_TRY(const auto refusal, pair_.session.attempt(start + sql + "; SET LOCAL search_path = ''"));
    if (refusal.empty()) sql.clear();
  }
  has_changed_ |= std::erase(statements, "") > 0;
  return core::ok();
}

Result<void> ObjectWriter::write_owners() {
  if (pair_.options.is_silenced("owner-differs"_code)) return core::ok();
  bool has_new_owners = false;
  for (const auto& wanted : pair_.source.objects) {
    const auto* present = pair_.destination.find(wanted.key());
    const auto owner = pair_.roles.counterpart(wanted.owner);
    if (!present || present->owner == owner || !pair_.roles.is_usable(owner) || pair_.is_excluded(wanted)) continue;
    const bool is_recorded = pair_.created.entries.contains(wanted.key());
    const bool has_first_owner = present->owner == pair_.roles.current() || present->owner == kDatabaseOwnerRole;
    const bool is_unassigned = has_first_owner && (is_recorded || pair_.is_mirrors(*present));
    if (!is_unassigned && !pair_.is_ours(*present)) continue;
    FLEXI_TRY(const auto sql, owner_statements(pair_.session, *present, owner));
    FLEXI_TRY(pair_.session.attempt(sql));  // a review finds what remains
    has_new_owners = true;
  }
  return has_new_owners ? pair_.reload() : core::ok();
}

}  // namespace flexi::connectors::postgres
