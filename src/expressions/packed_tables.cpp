// SPDX-License-Identifier: Apache-2.0
// Source: https://sqlite.org/vtab.html

#include "expressions/packed_tables.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <new>
#include <span>

#include "expressions/comparison.hpp"
#include "expressions/json_rows.hpp"
#include "expressions/packed_value.hpp"

namespace flexi::expressions {

namespace {

/// In the order of JsonRows::Column.
constexpr const char* kJsonTable =
    "CREATE TABLE t (key COLLATE _packed, value COLLATE _packed, type COLLATE _packed, atom COLLATE _packed, id "
    "COLLATE _packed, parent COLLATE _packed,"
    " fullkey COLLATE _packed, path COLLATE _packed, json HIDDEN COLLATE _packed, root HIDDEN COLLATE _packed)";

struct JsonCursor : sqlite3_vtab_cursor {
  explicit JsonCursor(JsonRows::Depth depth) : sqlite3_vtab_cursor{}, rows(depth) {}
  JsonRows rows;
};

JsonRows& rows_of(sqlite3_vtab_cursor* cursor) { return static_cast<JsonCursor*>(cursor)->rows; }

int fail_cursor(sqlite3_vtab_cursor* cursor, const core::Error& error) {
  sqlite3_free(cursor->pVtab->zErrMsg);
  cursor->pVtab->zErrMsg = sqlite3_mprintf("%s", error.message.c_str());
  return SQLITE_ERROR;
}

int connect_table(sqlite3* db, void*, int, const char* const*, sqlite3_vtab** table, char**) {
  if (const int code = sqlite3_declare_vtab(db, kJsonTable); code != SQLITE_OK) return code;
  *table = new (std::nothrow) sqlite3_vtab{};
  return *table ? SQLITE_OK : SQLITE_NOMEM;
}

int disconnect_table(sqlite3_vtab* table) {
  delete table;
  return SQLITE_OK;
}

/// The function's arguments arrive as constraints on the hidden columns.
int plan_scan(sqlite3_vtab*, sqlite3_index_info* plan) {
  const std::span constraints(plan->aConstraint, plan->nConstraint);
  int arguments = 0;
  for (const auto column : {JsonRows::Column::json, JsonRows::Column::root}) {
    const auto is_argument = [column](auto& each) {
      return each.iColumn == static_cast<int>(column) && each.op == SQLITE_INDEX_CONSTRAINT_EQ;
    };
    const auto found = std::ranges::find_if(constraints, is_argument);
    if (found == constraints.end()) break;
    if (!found->usable) return SQLITE_CONSTRAINT;
    plan->aConstraintUsage[found - constraints.begin()] = {.argvIndex = ++arguments, .omit = 1};
    plan->estimatedCost = 1;
  }
  return SQLITE_OK;
}

template <JsonRows::Depth depth>
int open_cursor(sqlite3_vtab*, sqlite3_vtab_cursor** cursor) try {
  *cursor = new JsonCursor(depth);
  return SQLITE_OK;
} catch (const std::bad_alloc&) {
  return SQLITE_NOMEM;
}

int close_cursor(sqlite3_vtab_cursor* cursor) {
  delete static_cast<JsonCursor*>(cursor);
  return SQLITE_OK;
}

int start_scan(sqlite3_vtab_cursor* cursor, int, const char*, int count, sqlite3_value** arguments) try {
  rows_of(cursor).clear();
  if (count == 0) return SQLITE_OK;
  std::string_view json, root = "$";
  for (int i = 0; i < count; ++i) {
    const auto* text = reinterpret_cast<const char*>(sqlite3_value_text(arguments[i]));
    if (!text) return SQLITE_OK;
    (i == 0 ? json : root) = std::string_view(text, sqlite3_value_bytes(arguments[i]));
  }
  const auto started = rows_of(cursor).start(json, root);
  return started ? SQLITE_OK : fail_cursor(cursor, started.error());
} catch (const std::bad_alloc&) {
  return SQLITE_NOMEM;
}

int next_row(sqlite3_vtab_cursor* cursor) try {
  rows_of(cursor).next();
  return SQLITE_OK;
} catch (const std::bad_alloc&) {
  return SQLITE_NOMEM;
}

int read_column(sqlite3_vtab_cursor* cursor, sqlite3_context* context, int column) try {
  const auto value = rows_of(cursor).read(static_cast<JsonRows::Column>(column));
  if (value.is_null()) return SQLITE_OK;
  const auto packed = PackedValue::pack(value);
  if (!packed) return fail_cursor(cursor, packed.error());
  sqlite3_result_text64(context, packed.value().data(), packed.value().size(), SQLITE_TRANSIENT, SQLITE_UTF8);
  return SQLITE_OK;
} catch (const std::bad_alloc&) {
  return SQLITE_NOMEM;
}

int read_rowid(sqlite3_vtab_cursor* cursor, sqlite3_int64* rowid) {
  *rowid = rows_of(cursor).row_number();
  return SQLITE_OK;
}

template <JsonRows::Depth depth>
void define_table(sqlite3* db, const char* name) {
  static constexpr auto kModule = [] {
    sqlite3_module methods{};
    methods.xConnect = connect_table;
    methods.xBestIndex = plan_scan;
    methods.xDisconnect = disconnect_table;
    methods.xOpen = open_cursor<depth>;
    methods.xClose = close_cursor;
    methods.xFilter = start_scan;
    methods.xNext = next_row;
    methods.xEof = [](sqlite3_vtab_cursor* cursor) -> int { return rows_of(cursor).at_end(); };
    methods.xColumn = read_column;
    methods.xRowid = read_rowid;
    return methods;
  }();
  sqlite3_create_module(db, name, &kModule, nullptr);
}

template <Collation collation>
int collate_packed(void*, int left_size, const void* left, int right_size, const void* right) {
  return compare_packed(std::string_view(static_cast<const char*>(left), left_size),
                        std::string_view(static_cast<const char*>(right), right_size), collation);
}

int collate_times(void* document, int left_size, const void* left, int right_size, const void* right) {
  return sort_packed(std::string_view(static_cast<const char*>(left), left_size),
                     std::string_view(static_cast<const char*>(right), right_size),
                     **static_cast<Document**>(document));
}

}  // namespace

void define_packed_tables(sqlite3* db, Document*& document) {
  sqlite3_create_collation(db, "_packed", SQLITE_UTF8, &document, collate_times);
  // The Bloom filter of an automatic index may assume that equal texts have equal lengths, which 19.9 and 19.90 have
  // not.
  sqlite3_exec(db, "PRAGMA automatic_index = OFF", nullptr, nullptr, nullptr);
  sqlite3_create_collation(db, "_bytes", SQLITE_UTF8, nullptr, collate_packed<Collation::binary>);
  sqlite3_create_collation(db, "NOCASE", SQLITE_UTF8, nullptr, collate_packed<Collation::nocase>);
  sqlite3_create_collation(db, "RTRIM", SQLITE_UTF8, nullptr, collate_packed<Collation::rtrim>);
  define_table<JsonRows::Depth::members>(db, "json_each");
  define_table<JsonRows::Depth::tree>(db, "json_tree");
}

}  // namespace flexi::expressions
