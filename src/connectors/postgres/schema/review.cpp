// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/review.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "connectors/postgres/schema/access_repairs.hpp"
#include "connectors/postgres/schema/extension_rows.hpp"
#include "connectors/postgres/schema/grants.hpp"
#include "connectors/postgres/schema/kept_parts.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// Joins the names that have the same problem.
class FindingGroups {
 public:
  void add(core::Code code, const std::string& problem, const std::string& name, const std::string& remedy = {}) {
    names_[{std::string(code->name), problem, remedy}].push_back(name);
  }

  tables::Findings findings() const {
    tables::Findings all;
    for (auto [group, names] : names_) {
      const auto& [code, problem, remedy] = group;
      std::ranges::sort(names);
      all.push_back({core::Code::find(code).value(), problem + ": " + tables::listed(names), remedy});
    }
    return all;
  }

 private:
  std::map<std::tuple<std::string, std::string, std::string>, std::vector<std::string>> names_;
};

core::Code code_unless_setting(const SchemaObject& object, core::Code code) {
  if (object.traits().handling == Handling::privilege) return "grants-differ"_code;
  return object.traits().handling == Handling::setting ? "settings-differ"_code : code;
}

/// Systems spell the same locale as en_US.UTF-8 and en_US.utf8.
std::string comparable_locale(const std::string& locale) {
  auto plain = runtime::in_lower_case(locale);
  std::erase(plain, '-');
  return plain;
}

/// In the table's order.
std::vector<std::string> shared_columns(const SchemaObject& table, const DatabaseSchema& other_side) {
  std::map<int, std::string> by_number;
  for (const auto* part : table.dependents)
    if (part->kind == "columns" && part->subject == &table && other_side.find(part->key()))
      by_number.emplace(std::stoi(part->id.substr(part->id.rfind('/') + 1)), part->plain_name);
  std::vector<std::string> names;
  for (const auto& [number, name] : by_number) names.push_back(name);
  return names;
}

/// Empty: it is no enum type.
std::string enum_label_list(const SchemaObject& object) {
  const auto start = "CREATE TYPE " + object.identity + " AS ENUM ";
  return object.definition.starts_with(start) ? object.definition.substr(start.size()) : "";
}

class SchemaReview {
 public:
  SchemaReview(SchemaPair& pair, const Refusals& refusals, Outlook outlook)
      : pair_(pair), refusals_(refusals), outlook_(outlook) {}

  Result<tables::Review> run() {
    for (const auto& wanted : pair_.source.objects) {
      const auto* present = pair_.destination.find(wanted.key());
      if (!present) check_missing(wanted);
      if (pair_.is_excluded(wanted)) continue;
      FLEXI_TRY(present ? check_definition(wanted, *present) : core::ok());
      if (present) check_unalterable(wanted, *present);
      FLEXI_TRY(check_owner(wanted, present));
    }
    for (const auto& present : pair_.destination.objects) {
      check_extra(present);
      check_kept(present);
      check_kept_table(present);
    }
    check_grants();
    FLEXI_TRY(check_access());
    check_locale();
    tables::Review review{findings_.findings(), notes_.findings()};
    FLEXI_TRY(const auto of_extensions, move_extension_rows(pair_.options, pair_.session, extension_mode()));
    review.add({of_extensions});
    return review;
  }

 private:
  bool is_forecast() const { return outlook_ == Outlook::complete; }
  /// Whether this command has yet to run the mirror, which may still rename and migrate tables.
  bool precedes_migrations() const { return is_forecast() && pair_.options.is_whole; }
  std::string reason_for(const std::string& key, const std::string& otherwise) const {
    return refusals_.contains(key) ? refusals_.at(key) : otherwise;
  }

  ExtensionRows extension_mode() const {
    if (pair_.options.is_staging || outlook_ == Outlook::resume) return ExtensionRows::compare;
    if (is_forecast()) return ExtensionRows::forecast;
    return pair_.options.is_whole ? ExtensionRows::trial : ExtensionRows::compare;
  }

  void check_missing(const SchemaObject& wanted) {
    const auto handling = wanted.traits().handling;
    if (handling == Handling::named)
      return findings_.add("never-copied"_code, fmt::format("the mirror lacks {}", wanted.kind), wanted.name,
                           "create those that it needs yourself");
    if (handling != Handling::required && handling != Handling::setting && handling != Handling::privilege) return;
    if (pair_.is_excluded(wanted)) {
      if (!wanted.subject) notes_.add("not-copied"_code, wanted.kind + " that need an excluded table", wanted.name);
      return;
    }
    auto reason = reason_for(wanted.key(), pair_.obstacle(wanted));
    if (has_name_of_kept_table(wanted))
      reason = "the mirror has kept a dropped table of that name: drop or rename that table";
    const bool is_resumed = outlook_ == Outlook::resume && pair_.created.is_pending(wanted.key());
    if (reason.empty() && (is_forecast() || is_resumed)) return;
    const auto code = pair_.options.is_whole && pair_.is_moved(wanted) ? "not-created"_code : "not-copied"_code;
    findings_.add(code_unless_setting(wanted, code), "the mirror lacks " + wanted.kind, wanted.name, reason);
  }

  bool has_name_of_kept_table(const SchemaObject& wanted) const {
    if (precedes_migrations() || !(wanted.keyword.ends_with("VIEW") || wanted.kind == "types")) return false;
    const auto* table = pair_.destination.find("tables: " + wanted.name);
    return table && is_kept_table(pair_, *table);
  }

  /// PostgreSQL can neither move a column nor drop a label, so a migration may leave these differences.
  void check_unalterable(const SchemaObject& wanted, const SchemaObject& present) {
    if (precedes_migrations() || (wanted.kind != "tables" && wanted.kind != "types")) return;
    auto& group = pair_.is_mirrors(present) && !pair_.options.is_staging ? findings_ : notes_;
    const std::string remedy = " from the mirror, and copy each table again with --snapshot TABLE or --once";
    if (pair_.moved_table(wanted) == &wanted &&
        shared_columns(wanted, pair_.destination) != shared_columns(present, pair_.source))
      group.add("definition-differs"_code, "these tables have their columns in another order", wanted.name,
                "If the application relies on it, as in INSERT without column names, drop these tables" + remedy);
    if (pair_.is_column_type(wanted) && enum_label_list(wanted) != enum_label_list(present))
      group.add("definition-differs"_code, "these enum types have other labels",
                wanted.name + " has " + enum_label_list(present) + " instead of " + enum_label_list(wanted),
                "If that matters, drop these types and their tables" + remedy);
  }

  Result<void> check_definition(const SchemaObject& wanted, const SchemaObject& present) {
    if (wanted.is_populated && !present.is_populated && !is_forecast())
      findings_.add("view-not-refreshed"_code, "these materialized views are not populated", wanted.name);
    const auto handling = wanted.traits().handling;
    if (handling == Handling::none || handling == Handling::optional) return core::ok();
    const bool follows_table = handling == Handling::compared || wanted.kind == "constraints of domains";
    if (is_forecast() && (follows_table || pair_.is_ours(present))) return core::ok();
    // A migration that the mirror has yet to apply, such as a renamed column, also changes what uses the table.
    if (precedes_migrations() && awaits_migration(wanted)) return core::ok();
    FLEXI_TRY(const auto likeness, pair_.compare(wanted, present));
    const auto code = code_unless_setting(wanted, "definition-differs"_code);
    if (likeness == Equivalence::different)
      findings_.add(code, "these " + wanted.kind + " differ from the source's", wanted.name,
                    reason_for(wanted.key(), remedy_for(present)));
    // What we have just written equals the source's.
    if (likeness != Equivalence::unknown ||
        (pair_.options.is_whole && pair_.is_ours(present) && !refusals_.contains(wanted.key())))
      return core::ok();
    findings_.add(code, "these " + wanted.kind + " may differ from the source's", wanted.name,
                  "their texts differ, and the role may not create the temporary objects that would compare them");
    return core::ok();
  }

  bool awaits_migration(const SchemaObject& wanted) const {
    return std::ranges::any_of(wanted.uses, [this](auto* used) { return !pair_.destination.find(used->key()); });
  }

  std::string remedy_for(const SchemaObject& present) const {
    if (pair_.is_ours(present)) return "--cut-over and --whole-schema update them";
    return "give them the source's definitions";
  }

  void check_extra(const SchemaObject& present) {
    if (!present.traits().acts_unasked || pair_.source.find(present.key())) return;
    const auto* subject = present.subject ? pair_.source.find(present.subject->key()) : nullptr;
    if (present.subject && (!subject || pair_.is_excluded(*subject))) return;
    if (is_forecast() && pair_.is_ours(present)) return;
    findings_.add(code_unless_setting(present, "definition-differs"_code), "only the mirror has " + present.kind,
                  present.name);
  }

  void check_kept(const SchemaObject& present) {
    if (!is_forecast() && is_kept_column(pair_, present))
      findings_.add("column-kept"_code, "the mirror still has columns that the source has dropped", present.name,
                    "--cut-over and --whole-schema drop them, unless an object of yours uses them");
    const bool will_be_detached = is_forecast() && pair_.mirrored.contains(present.plain_name);
    if (!will_be_detached && !parents_of_extra_child(pair_, present).empty())
      findings_.add("definition-differs"_code, "only the mirror has these child tables", present.name,
                    "their parents show their rows until you run ALTER TABLE … NO INHERIT");
  }

  void check_kept_table(const SchemaObject& present) {
    if (precedes_migrations() || !is_kept_table(pair_, present)) return;
    if (may_hide_relation(pair_, present))
      findings_.add("table-kept"_code, "these dropped tables may hide others of the same names in the search path",
                    present.identity, "drop or rename them in the mirror");
    else
      notes_.add("table-left"_code, "the mirror still has tables that the source has dropped", present.name,
                 "drop them when you no longer need them");
  }

  /// It is only a note, because many moves change the locale on purpose.
  void check_locale() {
    const auto &wanted = pair_.source.locale, &present = pair_.destination.locale;
    if (comparable_locale(wanted) == comparable_locale(present)) return;
    notes_.add("settings-differ"_code, "text may sort and change case differently, because the locales differ",
               wanted + " in the source, but " + present + " in the mirror", "only CREATE DATABASE can set a locale");
  }

  /// Empty: it will not exist.
  std::string expected_owner(const SchemaObject& wanted, const SchemaObject* present) const {
    if (!is_forecast()) return present ? present->owner : "";
    if (!present && wanted.traits().handling == Handling::required && !pair_.obstacle(wanted).empty()) return {};
    const auto role = pair_.roles.counterpart(wanted.owner);
    const bool is_set = !present || pair_.is_ours(*present) || pair_.is_mirrors(*present);
    if (is_set && pair_.roles.is_usable(role)) return role;
    return present ? present->owner : pair_.roles.current();
  }

  /// Whether the former owner loses its rights, or the new one gains or lends others.
  Result<bool> changes_rights(const SchemaObject& wanted, const std::string& owner) {
    if (wanted.lends_rights || !pair_.roles.exists(wanted.owner)) return true;
    if (wanted.kind == "tables" && pair_.source.find(fmt::format("row-level security: {}", wanted.name))) return true;
    const auto& access = pair_.source.access;
    const bool is_private = wanted.kind != "functions" && wanted.kind != "types";
    if (is_private && access.users.contains(owner) && !access.memberships.contains({owner, wanted.owner})) return true;
    FLEXI_TRY(const bool keeps_access, has_rights_of(pair_.session, wanted.owner, owner));
    return !keeps_access;
  }

  Result<void> check_owner(const SchemaObject& wanted, const SchemaObject* present) {
    const auto owner = expected_owner(wanted, present);
    if (wanted.owner.empty() || owner.empty() || owner == wanted.owner) return core::ok();
    FLEXI_TRY(const bool matters, changes_rights(wanted, owner));
    const auto problem = owner + " takes the place of " + wanted.owner + " as the owner of";
    if (matters)
      findings_.add("owner-differs"_code, problem, wanted.name,
                    fmt::format("{} the mirror's role a member of {}, and run ALTER … OWNER TO for your own objects",
                                pair_.roles.exists(wanted.owner) ? "make" : "create that role, make", wanted.owner));
    else if (!pair_.source.superusers.contains(wanted.owner)) notes_.add("owner-differs"_code, problem, wanted.name);
    return core::ok();
  }

  Result<void> check_access() {
    FLEXI_TRY(const auto repairs, find_access_repairs(pair_));
    for (const auto& repair : repairs)
      if (!is_forecast() || !repair.is_automatic)
        findings_.add("access-differs"_code, "roles have other rights in the mirror, which needs", repair.statement,
                      "have a superuser run this there, after creating any extension that it names");
    return core::ok();
  }

  void check_grants() {
    const auto differences = GrantDifferences::of(pair_);
    for (const auto& grant : differences.missing) {
      const auto reason = reason_for(grant.statement(), grant_obstacle(pair_, grant));
      const bool lacks_object = grant.subject && !pair_.destination.find(grant.subject->key());
      if (is_forecast() ? reason.empty() : lacks_object) continue;
      findings_.add("grants-differ"_code, "the mirror lacks", grant.statement(), reason);
    }
    for (const auto& grant : differences.extra)
      if (!is_forecast() || !is_our_grant(pair_, grant))
        findings_.add("grants-differ"_code, "only the mirror has", grant.statement());
  }

  SchemaPair& pair_;
  const Refusals& refusals_;
  const Outlook outlook_;
  FindingGroups findings_, notes_;
};

}  // namespace

Result<tables::Review> review_schemas(SchemaPair& pair, const Refusals& refusals, Outlook outlook) {
  return SchemaReview(pair, refusals, outlook).run();
}

}  // namespace flexi::connectors::postgres
