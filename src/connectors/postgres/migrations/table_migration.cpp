// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/migrations/table_migration.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "connectors/postgres/column_types.hpp"
#include "connectors/postgres/migrations/dependent_views.hpp"
#include "connectors/postgres/migrations/detach_partition.hpp"
#include "connectors/postgres/migrations/enum_types.hpp"
#include "connectors/postgres/migrations/kept_column.hpp"
#include "connectors/postgres/migrations/translation.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "tables/column_renames.hpp"
#include "tables/structure/ddl_tokens.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using pg::quoted_name;
using rows::NativeObject;
using rows::Schema;

namespace {

constexpr const char* kHasKeyIndex = R"(EXISTS (
SELECT FROM pg_index, LATERAL (SELECT array_agg(attname::text) FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY(indkey[0:indnkeyatts - 1])) k(names)
WHERE indrelid = $1::text::regclass AND indisunique AND indisvalid AND indimmediate AND indpred IS NULL AND indexprs IS NULL AND names @> $2::text[] AND names <@ $2::text[]))";

bool has_object(const Schema& table, const NativeObject& object) {
  return std::ranges::count(table.objects, object) > 0;
}

bool names_column(const NativeObject& object) {
  const auto kind = std::ranges::find(object_kinds(), object.kind, &ObjectKind::name);
  return kind == object_kinds().end() ? object.kind == kProvisionalKind : kind->names_column;
}

/// A suspended key is not validated during a migration.
NativeObject as_restored(NativeObject actual, const NativeObject& former) {
  constexpr std::string_view kNotValid = " NOT VALID";
  if (actual.kind == "foreign_key" && actual.definition.ends_with(kNotValid) && !former.definition.ends_with(kNotValid))
    actual.definition.resize(actual.definition.size() - kNotValid.size());
  return actual;
}

bool is_widened(const Schema& definition, const rows::Column& actual) {
  const auto* widest = find_object(definition, kProvisionalKind, quoted_name(actual.name));
  return widest && (actual.native_type == widest->definition || actual.native_type == "smallint");
}

/// The catalog quotes the name of an enum type only where that is necessary.
bool has_wanted_type(const Schema& wanted, const rows::Column& actual) {
  const auto& type = wanted.find(actual.name)->native_type;
  if (!find_cast_enum(wanted, actual.name)) return actual.native_type == type;
  const auto tokens = tables::ddl_tokens(actual.native_type, "postgresql");
  const auto wanted_tokens = tables::ddl_tokens(type, "postgresql");
  return std::ranges::equal(tokens, wanted_tokens, {}, &tables::DdlToken::text, &tables::DdlToken::text);
}

/// Lets a cut-over tell the columns that the source has dropped from those that the user has added.
void record_kept_columns(MirroredTable& table, const Schema& actual, const Schema& wanted) {
  if (!table.is_owner || wanted.engine != "postgresql") return;
  for (const auto& earlier : table.definition.columns) {
    const auto* now = wanted.find(earlier.name);
    const auto* own = actual.find(earlier.name);
    if (!own || (now && now->number == earlier.number)) continue;
    const NativeObject record{.kind = kKeptColumnKind, .name = std::to_string(own->number), .definition = {}};
    if (!has_object(table.omitted, record)) table.omitted.objects.push_back(record);
  }
}

/// It fits into PostgreSQL's 63 bytes.
std::string former_name(std::string name, int number) {
  constexpr std::size_t kMaxStem = 50;
  auto end = std::min(name.size(), kMaxStem);
  while ((name[end] & 0xc0) == 0x80) --end;
  name.resize(end);
  return name + "_former_" + std::to_string(number);
}

}  // namespace

Result<std::string> rename_relation_aside(DdlSession& session, const std::string& schema, std::string_view name) {
  for (int number = 1;; ++number) {
    auto aside = quoted_name(former_name(std::string(name), number));
    FLEXI_TRY(const bool is_free, session.is_true("to_regclass($1::text) IS NULL", {pg::text(schema + aside)}));
    if (!is_free) continue;
    FLEXI_TRY(session.run("ALTER TABLE " + schema + quoted_name(name) + " RENAME TO " + aside));
    return aside;
  }
}

Result<void> TableMigration::refresh() {
  FLEXI_TRY(auto described, session_.describe(table_.name));
  actual_ = std::move(described).value_or(Schema());
  return core::ok();
}

Result<void> TableMigration::unlink() {
  if (std::exchange(is_unlinked_, true)) return core::ok();
  FLEXI_TRY(const auto links, session_.ask(R"(
SELECT format('ALTER TABLE %s NO INHERIT %s', inhrelid::regclass, inhparent::regclass) FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
WHERE $1::text::regclass IN (inhrelid, inhparent) AND NOT relispartition
AND inhrelid IN (SELECT to_regclass(name) FROM )" +
                                               registry_.table() + R"( WHERE strpos(definition, '["parent",') > 0))",
                                           {pg::text(table_.name)}));
  for (int row = 0; row < links.size(); ++row) {
    FLEXI_TRY(session_.run(std::string(links.text(row, 0))));
  }
  return links.size() > 0 ? registry_.unsettle_all() : core::ok();
}

Result<void> TableMigration::alter(const std::string& action) {
  FLEXI_TRY(unlink());
  return session_.run("ALTER TABLE " + table_.name + " " + action);
}

std::string column_clause(const rows::Column& column) {
  return quoted_name(column.name) + " " + column.native_type + (column.generated.empty() ? "" : " " + column.generated);
}

std::string create_table_statement(const std::string& name, const Schema& wanted) {
  std::string columns;
  for (const auto& column : wanted.columns)
    columns.append(columns.empty() ? "" : ", ")
        .append(column_clause(column))
        .append(find_object(wanted, "not_null", quoted_name(column.name)) ? " NOT NULL" : "");
  const auto* partition_key = find_object(wanted, "partition_key");
  return "CREATE TABLE " + name + " (" + columns + ")" +
         (partition_key ? " PARTITION BY " + partition_key->definition : "");
}

Result<void> TableMigration::create(const Schema& wanted) {
  FLEXI_TRY(session_.run(create_table_statement(table_.name, wanted)));
  table_.definition = table_.omitted = {};
  FLEXI_TRY(refresh());
  FLEXI_TRY(create_partitions(wanted));
  table_.definition = wanted;
  return check_composites(wanted);
}

Result<void> TableMigration::adopt(const Schema& wanted) {
  table_.definition = wanted;
  for (const auto& object : wanted.objects)
    if (!find_object(actual_, object.kind, object.name))
      table_.omitted.objects.push_back({.kind = object.kind, .name = object.name, .definition = {}});
  const auto is_own_sequence = [&](const NativeObject& object) {
    if (plain_name(table_.name) != wanted.table) return object.kind == "serial" || object.kind == "identity";
    return object.kind == "serial" ? !has_object(wanted, object)
                                   : object.kind == "identity" && !find_object(wanted, object.kind, object.name);
  };
  if (wanted.engine == "postgresql" && std::ranges::any_of(actual_.objects, is_own_sequence))
    table_.omitted.objects.push_back({kOwnSequenceKind, "", ""});
  Table matched;
  FLEXI_TRY(matched.describe({.table = table_.name}, session_.connection()));
  // Documents go into the columns that the table has, and a column may be spelt differently.
  for (const auto& column : wanted.columns)
    if (!actual_.find(column.name) && (!wanted.document.empty() || matched.find_similar(column.name)))
      table_.omitted.columns.push_back({.name = column.name});
  return core::ok();
}

Result<void> TableMigration::migrate(Schema wanted, Rows rows, std::string_view action) {
  const auto& earlier = table_.definition;
  const auto* partition_key = find_object(actual_, "partition_key");
  const auto* id = find_object(wanted, "id");
  const bool is_replaced = id && !has_object(earlier, *id);
  if (is_replaced && rows == Rows::cleared && partition_key && has_object(earlier, *partition_key) &&
      !has_object(wanted, *partition_key)) {
    FLEXI_TRY(drop_objects([](auto&, auto&) { return true; }));
    FLEXI_TRY(rename_table_aside(table_.name));
    return create(wanted);
  }
  FLEXI_TRY(check_composites(wanted));
  record_kept_columns(table_, actual_, wanted);
  FLEXI_TRY(is_replaced ? core::ok() : rename_columns(wanted, id || rows == Rows::current));
  FLEXI_TRY(follows_declarations(table_) ? choose_new_types(wanted) : core::ok());
  // The first comparison covers an object that the two servers print differently, the second one whose column was
  // renamed.
  FLEXI_TRY(drop_objects([&](auto&, auto& object) {
    const auto& former = *find_object(earlier, object.kind, object.name);
    return !has_object(wanted, former) && !has_object(wanted, as_restored(object, former));
  }));
  if (rows == Rows::cleared) {
    FLEXI_TRY(clear_table(session_, scope()));
    FLEXI_TRY(detach_partitions(wanted, action));
  }
  for (const auto& column : earlier.columns) {
    if (wanted.find(column.name) || !actual_.find(column.name)) continue;
    session_.findings.push_back({"column-kept"_code, "the source no longer has the column " + quoted_name(column.name) +
                                                         "; " + table_.name + " keeps it until you drop it"});
    FLEXI_TRY(column.generated.ends_with("STORED")
                  ? alter("ALTER " + quoted_name(column.name) + " DROP EXPRESSION IF EXISTS")
                  : core::ok());
  }
  for (const auto& column : wanted.columns) {
    FLEXI_TRY(table_.omitted.find(column.name) ? core::ok() : migrate_column(column, wanted, rows));
  }
  FLEXI_TRY(follows_declarations(table_) ? follow_declarations(wanted) : core::ok());
  FLEXI_TRY(create_partitions(wanted));
  table_.definition = std::move(wanted);
  return core::ok();
}

Result<void> TableMigration::check_composites(const Schema& wanted) const {
  for (const auto& object : wanted.objects)
    if (object.kind == "composite" && find_object(actual_, object.kind, object.name) && !has_object(actual_, object))
      return drivers::lasting_error(
          "the type " + object.name + " of " + table_.name +
          " has other fields than on the source. Changes wait until you repeat its ALTER TYPE, so that it is: " +
          object.definition);
  return core::ok();
}

Result<void> clear_table(DdlSession& session, const std::string& scope) {
  constexpr std::string_view kOnly = "ONLY ";
  if (session.suspend) {
    FLEXI_TRY(session.suspend(scope.substr(scope.starts_with(kOnly) ? kOnly.size() : 0)));
  }
  // A foreign key rules out TRUNCATE even if it is not enforced.
  FLEXI_TRY(const auto refusal, session.attempt("TRUNCATE " + scope));
  return refusal.empty() ? core::ok() : session.run("DELETE FROM " + scope);
}

Result<bool>
TableMigration::drop_objects(const std::function<bool(const ObjectKind&, const NativeObject&)>& is_dropped) {
  bool has_dropped = false;
  const auto kinds = object_kinds();
  for (auto kind = kinds.rbegin(); kind != kinds.rend(); ++kind)
    for (const auto& object : actual_.objects) {
      if (object.kind != kind->name || !find_object(table_.definition, object.kind, object.name) ||
          !is_dropped(*kind, object))
        continue;
      FLEXI_TRY(unlink());
      FLEXI_TRY(const auto refusal, session_.attempt(object_statement(kind->drop, table_.name, object)));
      has_dropped |= refusal.empty();
      std::erase(table_.omitted.objects, NativeObject{.kind = object.kind, .name = object.name, .definition = {}});
    }
  if (!has_dropped) return false;
  FLEXI_TRY(registry_.unsettle_all());
  FLEXI_TRY(refresh());
  return true;
}

Result<void> TableMigration::rename_column_aside(const std::string& name) {
  FLEXI_TRY(drop_objects([&name](auto& kind, auto& object) {
    return kind.names_column && object.name == quoted_name(name);
  }));
  int number = 1;
  while (actual_.find(former_name(name, number))) ++number;
  const auto aside = quoted_name(former_name(name, number));
  FLEXI_TRY(actual_.find(name)->generated.ends_with("STORED") ? alter("ALTER " + quoted_name(name) + " DROP EXPRESSION")
                                                              : core::ok());
  FLEXI_TRY(alter("RENAME " + quoted_name(name) + " TO " + aside));
  session_.findings.push_back({"column-kept"_code, "the source has another column " + quoted_name(name) + "; " +
                                                       table_.name + " keeps the former one as " + aside});
  return refresh();
}

/// Also renames them in the earlier definition, which can then be compared by names.
Result<void> TableMigration::rename_columns(const Schema& wanted, bool has_lasting_numbers) {
  auto& earlier = table_.definition;
  const auto rename = [&](rows::Column& column, const std::string& name) -> Result<void> {
    FLEXI_TRY(alter("RENAME " + quoted_name(column.name) + " TO " + quoted_name(name)));
    for (auto& object : earlier.objects)
      if (names_column(object) && object.name == quoted_name(column.name)) object.name = quoted_name(name);
    column.name = name;
    return refresh();
  };
  const auto exists = [this](std::string_view name) { return actual_.find(name) != nullptr; };
  std::vector<std::pair<rows::Column*, std::string>> renamed;
  for (auto& column : earlier.columns) {
    const auto now = std::ranges::find(wanted.columns, column.number, &rows::Column::number);
    if (column.number == 0 || now == wanted.columns.end() || now->name == column.name) continue;
    if (!actual_.find(column.name)) {  // it has been renamed on both sides
      column.name = now->name;
      continue;
    }
    if (!has_lasting_numbers && tables::may_be_renumbered(column, wanted, exists)) continue;
    // Two columns may have swapped their names.
    FLEXI_TRY(rename(column, "flexiconnect_" + std::to_string(column.number)));
    renamed.emplace_back(&column, now->name);
  }
  for (const auto& [column, name] : renamed) {
    FLEXI_TRY(actual_.find(name) ? rename_column_aside(name) : core::ok());
    FLEXI_TRY(rename(*column, name));
  }
  if (!has_lasting_numbers) return core::ok();
  std::erase_if(earlier.columns, [&wanted](auto& column) {
    return wanted.find(column.name) && wanted.find(column.name)->number != column.number;
  });
  return core::ok();
}

Result<void> TableMigration::migrate_column(const rows::Column& column, const Schema& wanted, Rows rows) {
  const auto* earlier = table_.definition.find(column.name);
  const auto* actual = actual_.find(column.name);
  const auto name = quoted_name(column.name);
  if (!actual) return alter("ADD " + column_clause(column));
  const auto style = style_of(table_);
  const bool is_provisional = find_object(wanted, kProvisionalKind, name) != nullptr;
  const bool has_own_types = style.is_adopted && wanted.engine != "postgresql" && !is_provisional;
  bool is_another = actual->generated != column.generated &&
                    (!earlier || (rows != Rows::current && earlier->generated != column.generated));
  // It is left from a column that the source had dropped, or has been added on both sides.
  if (!earlier && !is_another && rows == Rows::current && table_.is_owner) {
    FLEXI_TRY(is_another,
              session_.is_true("EXISTS (SELECT FROM " + scope() + " WHERE " + name + " IS DISTINCT FROM NULL)"));
    is_another |= !has_own_types && !has_wanted_type(wanted, *actual);
  }
  if (is_another) {
    FLEXI_TRY(rename_column_aside(column.name));
    return alter("ADD " + column_clause(column));
  }
  if (has_wanted_type(wanted, *actual)) return core::ok();
  if (earlier && earlier->native_type == column.native_type) {
    if (rows != Rows::cleared || !is_widened(table_.definition, *actual)) return core::ok();
    // The new rows may fit the nearest type. If a view is in the way, the wider one stays.
    FLEXI_TRY(session_.attempt("ALTER TABLE " + table_.name + " ALTER " + name + " TYPE " + column.native_type +
                               " USING NULL"));
    return core::ok();
  }
  FLEXI_TRY(const bool is_kept, has_own_types ? keeps_type(*actual, wanted) : Result<bool>(false));
  if (is_kept) return core::ok();
  if (style.is_whole && rows == Rows::current) return follow_nearest_type(column, *actual, rows);
  const bool stays_in_family = earlier && earlier->type == column.type && !find_cast_enum(wanted, column.name);
  const bool is_uncast = is_provisional || column.native_type == widest_postgres_type(column);
  const bool has_nearest_type = style.has_nearest_types || (style.is_adopted && is_provisional);
  if (has_nearest_type && rows != Rows::cleared && stays_in_family && is_uncast)
    return follow_nearest_type(column, *actual, rows);
  // This changes no value. The user could not run it, as a new type exists only in this transaction.
  if (rows != Rows::cleared && find_cast_enum(wanted, column.name))
    return alter_type(column.name, column.native_type, name + "::text::" + column.native_type);
  return change_type(column, *actual, rows);
}

Result<void> TableMigration::change_type(const rows::Column& column, const rows::Column& actual, Rows rows) {
  const auto action = "ALTER " + quoted_name(column.name) + " TYPE " + column.native_type;
  const bool is_exact =
      column.type == actual.type && (column.type == rows::Type::integer || column.type == rows::Type::text);
  if (rows == Rows::kept && !is_exact)
    return drivers::lasting_error("a new type may change the rows that " + table_.name +
                                  " keeps. Changes wait until you run: ALTER TABLE " + table_.name + " " + action);
  return alter_type(column.name, column.native_type, rows == Rows::cleared && column.generated.empty() ? "NULL" : "");
}

Result<void> TableMigration::alter_type(const std::string& column, const std::string& type, const std::string& value) {
  FLEXI_TRY(unlink());
  const auto statement = fmt::format("ALTER TABLE {} ALTER {} TYPE {}{}{}", table_.name, quoted_name(column), type,
                                     value.empty() ? "" : " USING ", value);
  DependentViews views(session_, table_.name, {&column, 1});
  FLEXI_TRY(auto refusal, views.attempt(statement, {&type, 1}));
  if (refusal.empty()) return core::ok();
  // A default or an index may not suit the new type, and a foreign key of another table does not hold while this one is
  // empty.
  FLEXI_TRY(drop_objects([](auto& kind, auto&) {
    return kind.name != "not_null" && !kind.name.starts_with("domain");
  }));
  FLEXI_TRY(refusal, views.attempt(statement, {&type, 1}));
  if (refusal.empty()) return core::ok();
  if (views.were_in_the_way()) return drivers::lasting_error("changes wait, because " + refusal);
  return drivers::lasting_error("changes wait until this statement succeeds (" + refusal + "): " + statement);
}

Result<void> TableMigration::rename_table_aside(const std::string& name) {
  FLEXI_TRY(const auto found, session_.ask("SELECT relname::text, nspname::text FROM pg_class c JOIN pg_namespace n ON "
                                           "n.oid = relnamespace WHERE c.oid = to_regclass($1::text)",
                                           {pg::text(name)}));
  if (found.size() == 0) return core::ok();
  const auto schema = quoted_name(found.text(0, 1)) + ".";
  FLEXI_TRY(const auto indexes, session_.ask("SELECT relname::text FROM pg_index JOIN pg_class c ON c.oid = indexrelid "
                                             "WHERE indrelid = $1::text::regclass",
                                             {pg::text(name)}));
  for (int row = 0; row < indexes.size(); ++row) {
    FLEXI_TRY(rename_relation_aside(session_, schema, indexes.text(row, 0)));
  }
  FLEXI_TRY(const auto aside, rename_relation_aside(session_, schema, found.text(0, 0)));
  session_.findings.push_back({"table-kept"_code, "the source has another table " + name +
                                                      "; the mirror keeps the former one as " + aside});
  return registry_.forget(schema + quoted_name(found.text(0, 0)));
}

Result<void> TableMigration::detach_partitions(const Schema& wanted, std::string_view action) {
  for (const auto& object : table_.definition.objects) {
    if (object.kind != "partition" || has_object(wanted, object) || !find_object(actual_, object.kind, object.name))
      continue;
    FLEXI_TRY(detach_partition(session_, registry_, table_, object.name, action));
    FLEXI_TRY(refresh());
  }
  return core::ok();
}

Result<void> TableMigration::create_partitions(const Schema& wanted) {
  const auto* key = find_object(actual_, "partition_key");
  if (!key || (!has_object(wanted, *key) && !table_.definition.columns.empty())) return core::ok();
  for (const auto& object : wanted.objects) {
    if (object.kind != "partition" || find_object(table_.omitted, object.kind, object.name) ||
        find_object(actual_, object.kind, object.name))
      continue;
    FLEXI_TRY(rename_table_aside(object.name));
    FLEXI_TRY(session_.run("CREATE TABLE " + object.name + " PARTITION OF " + object.definition));
  }
  return core::ok();
}

Result<void> TableMigration::create_key() {
  const auto& key = table_.definition.key;
  if (key.empty() || std::ranges::any_of(key, [this](auto& name) { return table_.omitted.find(name); }))
    return core::ok();
  const auto has_key = [&] { return session_.is_true(kHasKeyIndex, {pg::text(table_.name), pg::text_array(key)}); };
  for (const auto& kind : object_kinds())
    for (const auto& object : table_.definition.objects) {
      if (object.kind != kind.name || (kind.name != "primary_key" && !kind.name.starts_with("unique"))) continue;
      FLEXI_TRY(const bool is_done, has_key());
      if (is_done) return core::ok();
      FLEXI_TRY(session_.attempt(object_statement(kind.create, table_.name, object)));
    }
  FLEXI_TRY(const bool is_done, has_key());
  if (is_done) return core::ok();
  return drivers::lasting_error("no unique index covers the key of " + table_.name +
                                ". Changes wait until you run: CREATE UNIQUE INDEX ON " + table_.name + " (" +
                                quoted_names(key) + ")");
}

}  // namespace flexi::connectors::postgres
