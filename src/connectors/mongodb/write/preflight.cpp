// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/preflight.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "connectors/mongodb/write/document_id.hpp"
#include "connectors/mongodb/write/safe_documents.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

struct CollectionRules {
  std::vector<View> upserts;  ///< the operations' entries
  std::vector<View> indexes;  ///< without that of _id
  bool takes_deletes = false, takes_upserts = false, has_collation = false;
};
using RulesByCollection = std::map<std::string, CollectionRules>;

/// None if the command has failed, or has further results.
std::optional<std::vector<View>> complete_batch(const Document& reply) {
  const auto cursor = reply.view()["cursor"];
  if (!cursor || cursor["id"].integer() != 0) return std::nullopt;
  return cursor["firstBatch"].view().documents();
}

bool is_ordinary_namespace(const std::string& database, const std::string& name) {
  constexpr std::size_t kMaxNamespaceBytes = 120;  // MongoDB 4.2
  if (database == "admin" || database == "config" || database == "local") return false;
  if (("." + name).find(".system.") != name.npos || name.starts_with("enxcol_.") || name.starts_with('.')) return false;
  const bool has_reserved_character = name.find_first_of(std::string_view("$\0", 2)) != name.npos;
  return !has_reserved_character && database.size() + name.size() < kMaxNamespaceBytes;
}

/// @param login the authInfo of connectionStatus
bool is_granted(View login, const std::string& database, const std::string& collection, std::string_view action) {
  // A server that lists its collections without a login has no access control.
  if (login && !login["authenticatedUsers"]["0"]) return true;
  const auto covers = [](const Element& pattern, const std::string& name) {
    return pattern && (pattern.bytes().empty() || pattern.bytes() == name);
  };
  for (const auto privilege : login["authenticatedUserPrivileges"].view().documents()) {
    const auto resource = privilege["resource"];
    const bool is_named = covers(resource["db"], database) && covers(resource["collection"], collection);
    if (!is_named && !resource["anyResource"]) continue;
    for (auto granted = privilege["actions"].view().first(); granted; granted.next())
      if (granted.bytes() == action || granted.bytes() == "anyAction") return true;
  }
  return false;
}

/// Views, time series, and capped, clustered or encrypted collections have others.
bool has_ordinary_options(View options) {
  constexpr std::string_view kKnown[] = {
      "validator", "validationLevel", "validationAction",    "collation",
      "flags",     "storageEngine",   "indexOptionDefaults", "changeStreamPreAndPostImages"};
  for (auto option = options.first(); option; option.next())
    if (std::ranges::count(kKnown, option.name()) == 0) return false;
  return true;
}

bool enforces_validator(View options) {
  return options["validator"].view().first() && options["validationLevel"].bytes() != "off" &&
         options["validationAction"].bytes() != "warn";
}

/// The privileges, the options, and then the indexes of each collection.
std::vector<Document> catalog_queries(const RulesByCollection& collections) {
  std::vector<Document> queries(2);
  Document names;
  for (const auto& [name, rules] : collections) {
    names.text(names.next_index(), name);
    queries.emplace_back().text("listIndexes", name);
  }
  queries[0].int32("connectionStatus", 1).boolean("showPrivileges", true);
  queries[1]
      .int32("listCollections", 1)
      .document("filter", Document().document("name", Document().array("$in", names)));
  return queries;
}

/// @param replies to catalog_queries(); the rules refer to their bytes
void read_catalog(std::span<const Document> replies, const std::string& database,
                  const std::set<std::string>& unvalidated, RulesByCollection& collections) {
  const auto login = replies[0].view()["authInfo"].view();
  const auto listed = complete_batch(replies[1]);
  if (!listed) return;
  std::map<std::string_view, View> options;
  for (const auto collection : *listed) options[collection["name"].bytes()] = collection["options"].view();
  for (std::size_t next = 2; auto& [name, rules] : collections) {
    const auto may = [&, &name = name](std::string_view action) { return is_granted(login, database, name, action); };
    const auto& reply = replies[next++];
    const auto indexes = complete_batch(reply);
    if (!indexes && reply.view()["code"].integer() != codes::kNoCollection) continue;
    if (indexes) rules.indexes = *indexes;
    std::erase_if(rules.indexes, [](View index) { return index["name"].bytes() == "_id_"; });
    const bool is_valid =
        unvalidated.contains(name) ? may("bypassDocumentValidation") : !enforces_validator(options[name]);
    rules.takes_deletes = is_ordinary_namespace(database, name) && has_ordinary_options(options[name]) && may("remove");
    rules.takes_upserts = rules.takes_deletes && is_valid && may("insert") && may("update");
    rules.has_collation = static_cast<bool>(options[name]["collation"]);
  }
}

/// One possible conflict makes all upserts of its collection unsafe.
Result<void> check_unique_keys(CommandPipeline& pipeline, const std::string& database, RulesByCollection& collections) {
  std::vector<Document> queries;
  std::vector<CollectionRules*> asked;
  for (auto& [name, rules] : collections) {
    for (const auto index : rules.indexes) {
      if (!rules.takes_upserts || rules.upserts.empty() || !is_unique_index(index)) continue;
      auto query = conflict_query(name, index, rules.upserts);
      rules.takes_upserts = query.has_value();
      if (!query) continue;
      queries.push_back(std::move(*query));
      asked.push_back(&rules);
    }
  }
  FLEXI_TRY(const auto replies, pipeline.query(database, std::move(queries)));
  for (std::size_t i = 0; i < replies.size(); ++i) {
    const auto conflicts = complete_batch(replies[i]);
    if (!conflicts || !conflicts->empty()) asked[i]->takes_upserts = false;
  }
  return core::ok();
}

bool is_safe_operation(const Operation& operation, const CollectionRules& rules) {
  const auto entry = operation.entry.view();
  const auto id = id_of_entry(entry);
  if (!is_safe_id(id)) return false;
  if (operation.kind == Operation::Kind::remove) return rules.takes_deletes;
  // The result of a partial update depends on the stored document, and may be too large.
  if (!rules.takes_upserts || is_pipeline_entry(entry)) return false;
  // The stored _id may be spelled differently, and cannot change.
  if (rules.has_collation && (id.type() == BSON_TYPE_UTF8 || id.view())) return false;
  return is_safe_document(entry["u"].view(), rules.indexes);
}

}  // namespace

Result<std::vector<bool>> preflight(CommandPipeline& pipeline, const std::string& database,
                                    const std::set<std::string>& unvalidated, std::span<const Operation> operations) {
  RulesByCollection collections;
  for (const auto& operation : operations) {
    auto& rules = collections[operation.table->collection];
    if (operation.kind == Operation::Kind::upsert) rules.upserts.push_back(operation.entry.view());
  }
  FLEXI_TRY(const auto catalog, pipeline.query(database, catalog_queries(collections)));
  read_catalog(catalog, database, unvalidated, collections);
  FLEXI_TRY(check_unique_keys(pipeline, database, collections));
  std::vector<bool> is_safe;
  for (const auto& operation : operations)
    is_safe.push_back(is_safe_operation(operation, collections[operation.table->collection]));
  return is_safe;
}

}  // namespace flexi::connectors::mongodb
