// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/grants.hpp"

#include <algorithm>
#include <map>

namespace flexi::connectors::postgres {

using core::Result;

namespace {

bool is_compared_grant(const SchemaPair& pair, const Grant& grant) {
  constexpr int kFirstVersionWithMaintain = 17;
  const bool both_maintain = std::min(pair.source.version, pair.destination.version) >= kFirstVersionWithMaintain;
  if (grant.privilege.starts_with("MAINTAIN ") && !both_maintain) return false;
  if (!grant.subject) return grant.grantee != grant.creator;
  const auto* wanted = pair.source.find(grant.subject->key());
  return wanted && !pair.is_excluded(*wanted);
}

/// A sequence has the owner of its table.
bool is_owned_by(const SchemaObject* object, const std::string& role) {
  return object && (object->owner.empty() ? is_owned_by(object->subject, role) : object->owner == role);
}

/// The source's objects through which a grant could show more here than there.
Result<ObjectSet> find_unprotected(SchemaPair& pair) {
  ObjectSet found;
  for (const auto& wanted : pair.source.objects) {
    const bool protects_rows = wanted.subject && (wanted.kind.ends_with("security") || wanted.keyword == "POLICY");
    const auto* present = pair.destination.find(wanted.key());
    if (pair.is_excluded(wanted) || wanted.traits().handling != Handling::required) continue;
    if (!present && !protects_rows) continue;
    FLEXI_TRY(const auto likeness,
              present ? pair.compare(wanted, *present) : Result<Equivalence>(Equivalence::different));
    if (likeness != Equivalence::equal) add_with_dependents(protects_rows ? *wanted.subject : wanted, found);
  }
  return found;
}

bool is_on_public_schema(const Grant& grant) { return grant.subject && grant.subject->key() == kPublicSchemaKey; }

/// Whether the user has let a certain role into `public`, as the owners of the moved objects may need.
bool is_admission(const SchemaPair& pair, const Grant& grant) {
  return is_on_public_schema(grant) && grant.grantee != "PUBLIC" && !is_our_grant(pair, grant);
}

/// In one round trip, unless one is refused.
Result<void> run_grants(SchemaPair& pair, const std::vector<std::string>& statements, Refusals& refusals) {
  std::string all;
  for (const auto& sql : statements) all += sql + ";";
  FLEXI_TRY(const auto first_refusal, pair.session.attempt(all));
  for (const auto& sql : statements) {
    std::string refusal;
    if (!first_refusal.empty()) {
      FLEXI_TRY(refusal, pair.session.attempt(sql));
    }
    if (refusal.empty()) pair.created.entries[sql] = {"granted"};
    else refusals[sql] = refusal;
  }
  return core::ok();
}

}  // namespace

GrantDifferences GrantDifferences::of(const SchemaPair& pair) {
  std::map<std::string, Grant> wanted;
  for (auto grant : pair.source.grants) {
    grant.grantee = pair.roles.counterpart(grant.grantee);
    grant.creator = pair.roles.counterpart(grant.creator);
    if (is_compared_grant(pair, grant)) wanted.emplace(grant.statement(), grant);
  }
  GrantDifferences differences;
  for (const auto& grant : pair.destination.grants) {
    const bool is_wanted = wanted.erase(grant.statement()) > 0;
    if (is_wanted || !is_compared_grant(pair, grant)) continue;
    // The source's owner had every privilege, and the user's default privileges change no object that has moved.
    const bool is_harmless =
        grant.subject ? is_owned_by(pair.source.find(grant.subject->key()), grant.grantee) : !is_our_grant(pair, grant);
    const bool is_for_mirror = grant.grantee == pair.roles.current() || is_admission(pair, grant);
    if (!is_harmless && !is_for_mirror) differences.extra.push_back(grant);
  }
  for (const auto& [sql, grant] : wanted)
    if (!grant.subject || !is_owned_by(pair.destination.find(grant.subject->key()), grant.grantee))
      differences.missing.push_back(grant);
  return differences;
}

std::string grant_obstacle(const SchemaPair& pair, const Grant& missing) {
  for (const auto& role : {missing.grantee, missing.creator})
    if (!role.empty() && !pair.roles.exists(role)) return "the role " + role + " is missing";
  if (const auto* schema = is_on_public_schema(missing) ? pair.destination.find(kPublicSchemaKey) : nullptr)
    return pair.roles.is_usable(schema->owner) ? "" : "have the owner of that schema run this";
  if (missing.subject || pair.roles.is_usable(missing.creator)) return {};
  return pair.roles.current() + " is no member of " + missing.creator;
}

bool is_our_grant(const SchemaPair& pair, const Grant& extra) {
  if (pair.options.has_seals) return false;
  const bool is_open_by_default = is_on_public_schema(extra) || (extra.subject && extra.subject->kind == "types");
  if (is_open_by_default && extra.grantee == "PUBLIC" && pair.is_mirrors(*extra.subject)) return true;
  return pair.created.entries.contains(extra.statement());
}

Result<void> revoke_grants(SchemaPair& pair, const std::set<std::string>& new_objects) {
  const auto differences = GrantDifferences::of(pair);
  for (const auto& grant : differences.extra) {
    const bool is_default = grant.subject && new_objects.contains(grant.subject->key());
    if (!is_default && !is_our_grant(pair, grant)) continue;
    FLEXI_TRY(pair.session.attempt(grant.reversal()));  // a review finds what remains
    pair.created.entries.erase(grant.statement());
  }
  FLEXI_TRY(differences.extra.empty() ? core::ok() : pair.reload());
  for (const auto& grant : pair.destination.grants)
    if (grant.subject && new_objects.contains(grant.subject->key()))
      pair.created.entries[grant.statement()] = {"granted"};
  return core::ok();
}

Result<void> give_grants(SchemaPair& pair, Refusals& refusals) {
  const auto differences = GrantDifferences::of(pair);
  FLEXI_TRY(const auto unprotected, find_unprotected(pair));
  std::vector<std::string> statements;
  for (const auto& grant : differences.missing) {
    if (!grant_obstacle(pair, grant).empty() || (grant.subject && !pair.destination.find(grant.subject->key())))
      continue;
    if (unprotected.contains(grant.subject))
      refusals[grant.statement()] = "a definition or row-level security differs from the source's";
    else statements.push_back(grant.statement());
  }
  return run_grants(pair, statements, refusals);
}

Result<void> suspend_default_privileges(SchemaPair& pair) {
  for (const auto& grant : pair.destination.grants) {
    if (grant.subject || grant.is_withheld || !is_our_grant(pair, grant)) continue;
    FLEXI_TRY(pair.session.attempt(grant.reversal()));
  }
  return core::ok();
}

}  // namespace flexi::connectors::postgres
