// SPDX-License-Identifier: Apache-2.0
#include "tables/write/mirror_structure.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <string_view>

#include "rows/engine.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "tables/structure/mirror_options.hpp"
#include "tables/write/narrow_columns.hpp"

namespace flexi::tables {

using core::Result;

namespace {

constexpr std::string_view kAddedPrefix = "has ";

bool is_added(const NativeObject& object) { return object.kind.starts_with(kAddedPrefix); }
bool is_foreign_key(const TablePlan::Object& object) { return object.kind == Rule::Kind::foreign_key; }

/// An index refuses a row only if its arithmetic overflows.
bool may_refuse(const TablePlan::Object& object) {
  return object.kind != Rule::Kind::index || object.sql.find_first_of("+-*") != std::string::npos;
}

StructureDialect::Objects added_objects(const RegistryEntry& entry) {
  StructureDialect::Objects objects;
  for (const auto& object : entry.definition.objects)
    if (is_added(object))
      objects.push_back({static_cast<Rule::Kind>(std::strtol(object.kind.c_str() + kAddedPrefix.size(), nullptr, 10)),
                         object.name, object.definition});
  return objects;
}

void set_added_objects(RegistryEntry& entry, const StructureDialect::Objects& objects) {
  std::erase_if(entry.definition.objects, is_added);
  for (const auto& [kind, name, sql] : objects)
    entry.definition.objects.push_back({std::string(kAddedPrefix) + std::to_string(static_cast<int>(kind)), name, sql});
}

bool has_mark(const RegistryEntry& entry, std::string_view kind) {
  return !object_text(entry.definition, kind).empty();
}

void set_mark(RegistryEntry& entry, const char* kind, bool is_set) {
  std::erase_if(entry.definition.objects, [kind](auto& object) { return object.kind == kind; });
  if (is_set) entry.definition.objects.push_back({kind, "", "yes"});
}

/// @param name of a sequence's value: pg_get_serial_sequence('public.orders', 'id'), or 'public.orders_id_seq'
bool is_sequence_of(const std::string& name, const Schema& source) {
  const auto tokens = ddl_tokens(name, source.engine);
  if (tokens.size() == 1) return tokens.front().text == object_text(source, "serial");
  const auto table = ddl_tokens(DdlCursor(tokens).peek(2).text, source.engine);
  return table.size() == 3 && table.front().text == source.schema && table.back().text == source.table;
}

/// 0: it is unknown.
std::uint64_t next_key_of(const Schema& source, const Schema& settled) {
  for (const auto& [kind, name, definition] : settled.objects) {
    const auto number = definition.starts_with('-') ? 0 : std::strtoull(definition.c_str(), nullptr, 10);
    if (kind == kNextKeyKind && name == source.table) return number;
    if (kind == "value" && is_sequence_of(name, source)) return definition.ends_with("true") ? number + 1 : number;
  }
  return 0;
}

bool are_unequal_integers(const Schema& child, const std::string& column, const Schema& parent,
                          const std::string& referenced) {
  const auto *from = find_in_any_case(child, column), *to = find_in_any_case(parent, referenced);
  return from && to && from->type == Type::integer && to->type == Type::integer &&
         rows::type_of(*from, child.engine) != rows::type_of(*to, parent.engine);
}

}  // namespace

bool MirrorStructure::has_constraints(const RegistryEntry& entry) {
  return std::ranges::any_of(added_objects(entry), may_refuse);
}

bool MirrorStructure::is_settled(const RegistryEntry& entry) { return !has_mark(entry, "unsettled"); }

std::vector<NativeObject> MirrorStructure::redefined(const Schema& former, const Schema& source) {
  auto objects = source.objects;
  for (const auto& object : former.objects)
    if (is_added(object) || object.kind == "in doubt") objects.push_back(object);
  objects.push_back({"unsettled", "", "yes"});
  return objects;
}

Result<bool> MirrorStructure::keep_only(const std::string& table, RegistryEntry& entry, const Objects& kept) {
  const auto present = added_objects(entry);
  if (present == kept) return true;
  const bool was_in_doubt = has_mark(entry, "in doubt");
  set_mark(entry, "unsettled", true);
  set_mark(entry, "in doubt", true);
  FLEXI_TRY(store_.save_entry(table, entry));
  FLEXI_TRY(const auto refusal, dialect_.change(table, present, kept));
  if (!refusal) set_added_objects(entry, kept);
  set_mark(entry, "in doubt", was_in_doubt && !added_objects(entry).empty());
  FLEXI_TRY(store_.save_entry(table, entry));
  return !refusal;
}

Result<void> MirrorStructure::remove_references(const std::string& table) {
  const auto reference = "REFERENCES " + store_.quote(table);
  const auto json = runtime::JsonWriter().value(reference).take();
  FLEXI_TRY(const auto children, dialect_.find_entries(json.substr(1, json.size() - 2)));
  for (const auto& child : children) {
    if (store_.canonical_name(child) == store_.canonical_name(table)) continue;
    FLEXI_TRY(store_.lock_definition(child));
    FLEXI_TRY(auto entry, store_.load_entry(child));
    auto kept = added_objects(entry);
    std::erase_if(kept, [&reference](auto& object) { return object.sql.contains(reference); });
    FLEXI_TRY(keep_only(child, entry, kept));
  }
  return core::ok();
}

Result<void> MirrorStructure::strip(const std::string& table, RegistryEntry& entry) {
  FLEXI_TRY(remove_references(table));
  FLEXI_TRY(keep_only(table, entry, {}));
  return core::ok();
}

Result<void> MirrorStructure::relax(const std::string& table, const core::Error& refusal) {
  FLEXI_TRY(store_.lock_definition(table));
  FLEXI_TRY(auto entry, store_.load_entry(table));
  auto kept = added_objects(entry);
  std::erase_if(kept, may_refuse);
  FLEXI_TRY(const bool is_removed, keep_only(table, entry, kept));
  FLEXI_TRY(is_removed ? core::ok() : strip(table, entry));
  if (has_constraints(entry)) return refusal;
  diagnostics_.report("constraint-deferred"_code,
                      table + " lacks its constraints until the mirror has caught up, because it refused a change");
  return core::ok();
}

/// Of the event's source, with the event's statements.
Result<std::vector<MirrorStructure::Table>> MirrorStructure::load_tables(const Schema& settled) {
  std::vector<Table> tables;
  FLEXI_TRY(const auto names, dialect_.find_entries(R"("origin":)"));
  FLEXI_TRY(store_.prefetch(names));
  for (const auto& name : names) {
    FLEXI_TRY(auto entry, store_.load_entry(name));
    if (entry.definition.origin != settled.origin) continue;
    for (const auto& object : settled.objects) {
      if (object.kind != kStatementKind || object.name != entry.definition.table) continue;
      if (object_text(entry.definition, kStatementKind) == object.definition ||
          !TableStyle::stored_in(entry.definition).is_whole)
        continue;
      set_object(entry.definition, object);
      set_mark(entry, "unsettled", true);
      FLEXI_TRY(store_.save_entry(name, entry));
    }
    FLEXI_TRY(auto mirror, dialect_.describe(name));
    if (!mirror.columns.empty()) tables.push_back({name, std::move(entry), std::move(mirror)});
  }
  return tables;
}

Result<bool> MirrorStructure::widen_key_column(const Table& table, const std::string& column) {
  FLEXI_TRY(const auto definition, store_.describe(table.name));
  const auto* target = definition.find(column);
  if (!target || !NarrowColumns(definition, table.entry.definition).contains(*target)) return false;
  FLEXI_TRY(widen_mirror_column(store_, table.name, target->name));
  return true;
}

Result<bool> MirrorStructure::align_foreign_keys(const std::vector<Table>& tables) {
  const auto name_of = [](const auto& table) {
    return runtime::in_lower_case(display_name(table.schema, table.table));
  };
  std::map<std::string, const Table*> by_source;
  for (const auto& table : tables) by_source[name_of(table.entry.definition)] = &table;
  bool has_widened = false;
  for (const auto& child : tables) {
    const auto style = TableStyle::stored_in(child.entry.definition);
    if (!style.is_whole || !store_.traits().enforces_sizes) continue;
    for (const auto& rule : Structure::of(child.entry.definition).rules) {
      if (rule.kind != Rule::Kind::foreign_key || !by_source.contains(name_of(rule.parent))) continue;
      const auto& parent = *by_source.at(name_of(rule.parent));
      const auto& referenced = rule.parent.columns.empty() ? parent.mirror.key : rule.parent.columns;
      for (std::size_t i = 0; i < std::min(rule.columns.size(), referenced.size()); ++i) {
        if (!are_unequal_integers(child.mirror, rule.columns[i], parent.mirror, referenced[i])) continue;
        FLEXI_TRY(const bool in_child, widen_key_column(child, rule.columns[i]));
        FLEXI_TRY(const bool in_parent, widen_key_column(parent, referenced[i]));
        has_widened |= in_child || in_parent;
      }
    }
  }
  return has_widened;
}

Result<void> MirrorStructure::remove_outdated(Table& table) {
  FLEXI_TRY(store_.lock_definition(table.name));
  FLEXI_TRY(table.entry, store_.load_entry(table.name));
  if (has_mark(table.entry, "in doubt")) return strip(table.name, table.entry);
  const auto present = added_objects(table.entry);
  const auto outdated = StructureDialect::difference(present, table.plan.objects);
  FLEXI_TRY(const bool is_removed, keep_only(table.name, table.entry, StructureDialect::difference(present, outdated)));
  return is_removed ? core::ok() : strip(table.name, table.entry);
}

Result<void> MirrorStructure::add(Table& table, bool of_foreign_keys) {
  auto present = added_objects(table.entry);
  auto missing = StructureDialect::difference(table.plan.objects, present);
  if (!of_foreign_keys) std::erase_if(missing, is_foreign_key);
  if (missing.empty()) return core::ok();
  auto all = present;
  all.insert(all.end(), missing.begin(), missing.end());
  set_added_objects(table.entry, all);
  set_mark(table.entry, "in doubt", true);
  FLEXI_TRY(store_.save_entry(table.name, table.entry));
  FLEXI_TRY(const auto refusal_of_all, dialect_.change(table.name, present, all));
  for (const auto& object : refusal_of_all ? missing : Objects()) {
    const auto before = present;
    present.push_back(object);
    FLEXI_TRY(const auto refusal, dialect_.change(table.name, before, present));
    if (!refusal) continue;
    present.pop_back();
    std::erase(table.plan.objects, object);
    table.plan.omissions.push_back({kRefusedKind, table.name + "." + object.name, refusal->sql});
    diagnostics_.report("definition-incomplete"_code,
                        table.name + " lacks part of its definition (" + refusal->reason + ")",
                        "Add it before a cut-over: " + refusal->sql);
  }
  if (refusal_of_all) set_added_objects(table.entry, present);
  set_mark(table.entry, "in doubt", false);
  return store_.save_entry(table.name, table.entry);
}

Result<void> MirrorStructure::finish(Table& table) {
  FLEXI_TRY(add(table, true));
  store_omissions(table.entry.definition, table.plan.omissions);
  set_mark(table.entry, "unsettled", false);
  return store_.save_entry(table.name, table.entry);
}

Result<void> MirrorStructure::complete(std::vector<Table> tables) {
  Neighbours neighbours;
  FLEXI_TRY(neighbours.names, dialect_.taken_names());
  for (const auto& [name, entry, mirror, plan] : tables)
    neighbours.parents[display_name(entry.definition.schema, entry.definition.table)] = {store_.quote(name), mirror};
  std::erase_if(tables, [](auto& table) { return !TableStyle::stored_in(table.entry.definition).is_whole; });
  for (auto& table : tables) {
    table.plan = dialect_.plan(table.entry.definition, table.mirror, neighbours);
    FLEXI_TRY(has_mark(table.entry, "unsettled") ? remove_outdated(table) : core::ok());
  }
  for (auto& table : tables) {  // it may have lost a foreign key meanwhile
    FLEXI_TRY(table.entry, store_.load_entry(table.name));
  }
  std::erase_if(tables, [](auto& table) {
    return !has_mark(table.entry, "unsettled") && !awaits_parent(stored_omissions(table.entry.definition));
  });
  for (auto& table : tables) {
    for (const auto& omission : table.plan.omissions)
      if (!omission.definition.empty()) diagnostics_.report(omission_warning(omission));
    // A server needs the parent's index before a foreign key.
    FLEXI_TRY(add(table, !store_.traits().ddl_commits));
  }
  for (auto& table : tables) {
    FLEXI_TRY(finish(table));
  }
  return core::ok();
}

Result<void> MirrorStructure::settle(const Schema& settled) {
  FLEXI_TRY(const auto unsettled, dialect_.find_entries(R"(["unsettled",)"));
  // Between the first event of a run and a migration, the rows themselves advance the next keys.
  if (unsettled.empty() && object_text(settled, kStatementKind).empty()) return core::ok();
  std::vector<Table> tables;
  for (bool has_changed = true; has_changed;) {
    FLEXI_TRY(tables, load_tables(settled));
    FLEXI_TRY(has_changed, align_foreign_keys(tables));
  }
  FLEXI_TRY(complete(tables));
  for (const auto& table : tables) {
    const auto key = next_key_of(table.entry.definition, settled);
    FLEXI_TRY(key > 1 ? dialect_.set_next_key(table.name, key) : core::ok());
  }
  return core::ok();
}

}  // namespace flexi::tables
