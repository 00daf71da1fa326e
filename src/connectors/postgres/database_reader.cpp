// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/database_reader.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "connectors/postgres/application_catalog.hpp"
#include "connectors/postgres/changes/row_values.hpp"
#include "connectors/postgres/column_types.hpp"
#include "connectors/postgres/database_identity.hpp"
#include "connectors/postgres/driver_options.hpp"
#include "connectors/postgres/estimated_rows.hpp"
#include "connectors/postgres/foreign_keys.hpp"
#include "connectors/postgres/inherited_rows.hpp"
#include "connectors/postgres/migrations/enum_types.hpp"
#include "connectors/postgres/native_script.hpp"
#include "connectors/postgres/table.hpp"
#include "connectors/postgres/uncopied_objects.hpp"
#include "drivers/postgres/errors.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_members.hpp"
#include "tables/masks/inheritance.hpp"
#include "tables/structure/mirror_options.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::seconds kReaderQueryTimeout{30}, kReaderScanSilence{1800};

// With row_security off, a query fails instead of leaving rows out.
constexpr const char* kBeginReading =
    "BEGIN READ ONLY; SET LOCAL DateStyle = ISO; SET LOCAL TimeZone = 'UTC'; SET LOCAL IntervalStyle = iso_8601; SET "
    "LOCAL extra_float_digits = 3;"
    "SET LOCAL bytea_output = hex; SET LOCAL row_security = off; SET LOCAL statement_timeout = 0; SET LOCAL "
    "lock_timeout = '60s'; SET LOCAL jit = off";

constexpr const char* kSelectFlushedLsn =
    "SELECT CASE WHEN pg_is_in_recovery() THEN '0/0' ELSE pg_current_wal_flush_lsn()::text END";

constexpr const char* kSelectComparedTables = R"(
SELECT c.oid::bigint FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind IN ('r', 'p') AND nspname !~ '^pg_' AND nspname <> 'information_schema' AND CASE
  WHEN $1::text <> '' THEN (nspname, relname) IN (SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = $1::text)
  ELSE nspname || '.' || relname = ANY($2::text[]) OR (nspname = 'public' AND relname = ANY($2::text[])) OR (NOT relispartition
       AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')) END)";

constexpr const char* kSelectAncestorNames = R"(
WITH RECURSIVE tree(heir, ancestor, depth) AS (
  SELECT inhrelid, inhparent, 1 FROM pg_inherits UNION
  SELECT heir, inhparent, depth + 1 FROM tree JOIN pg_inherits ON inhrelid = ancestor)
SELECT hn.nspname::text, h.relname::text, an.nspname::text, a.relname::text FROM tree
JOIN pg_class h ON h.oid = heir AND h.relkind IN ('r', 'p', 'f') JOIN pg_namespace hn ON hn.oid = h.relnamespace
JOIN pg_class a ON a.oid = ancestor JOIN pg_namespace an ON an.oid = a.relnamespace ORDER BY depth, 3, 4)";

constexpr const char* kUnlistedOid = R"((
SELECT u.oid FROM pg_class u JOIN pg_namespace s ON s.oid = u.relnamespace WHERE u.relkind IN ('r', 'p', 'v', 'm', 'f')
  AND (s.nspname || '.' || u.relname = $1::text OR (s.nspname = 'public' AND u.relname = $1::text)) LIMIT 1))";

// Before version 15, pg_publication_tables has neither rowfilter nor attnames.
constexpr const char* kSelectComparedTable = R"(
SELECT c.oid::bigint, nspname::text, relname::text, relkind = 'p', published ->> 'rowfilter', coalesce(published ->> 'attnames', 'null')
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace LEFT JOIN LATERAL )";

constexpr const char* kPublished = R"((
SELECT to_jsonb(p) FROM pg_publication_tables p WHERE pubname = $2::text AND schemaname = nspname AND tablename = relname))";

// Follows domains and arrays down to the base type.
constexpr const char* kSelectComparedColumns = R"(
WITH RECURSIVE resolved(number, type, is_array, depth) AS (
  SELECT attnum, atttypid, false, 0 FROM pg_attribute
  WHERE attrelid = $1::oid AND attnum > 0 AND NOT attisdropped AND ($2::text = 'null' OR $2::text::jsonb ? attname)
  UNION ALL
  SELECT number, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, is_array OR typtype <> 'd', depth + 1 FROM resolved JOIN pg_type t ON t.oid = type
  WHERE typtype = 'd' OR (typoutput = 'array_out'::regproc AND typdelim = ','))
SELECT DISTINCT ON (number) attname::text, type::bigint, is_array, format_type(atttypid, atttypmod),
  (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE (adrelid, adnum) = (attrelid, attnum) AND attgenerated <> ''), (
  SELECT array_position(indkey[0:indnkeyatts - 1], number) FROM pg_index WHERE indrelid = attrelid AND (indisreplident OR indisprimary)
  ORDER BY indisreplident DESC LIMIT 1)
FROM resolved JOIN pg_attribute ON attrelid = $1::oid AND attnum = number ORDER BY number, depth DESC)";

// The counters show nothing while a mirror runs one long statement, or while its stream decodes a large transaction.
constexpr const char* kSelectWriteMarker = R"(
WITH RECURSIVE tree(id) AS (SELECT unnest($1::text[])::oid UNION SELECT inhrelid FROM tree JOIN pg_inherits ON inhparent = id)
SELECT concat('rows ', sum(pg_stat_get_tuples_inserted(id) + pg_stat_get_tuples_updated(id) + pg_stat_get_tuples_deleted(id)), (
  SELECT now() FROM pg_stat_activity a LEFT JOIN pg_stat_replication r USING (pid)
  WHERE datname = current_database() AND a.application_name IN ('flexiconnect', current_setting('application_name'))
    AND (backend_xid IS NOT NULL OR sent_lsn < $2::text::pg_lsn) LIMIT 1))
FROM tree)";

// A partitioned table has the size of its partitions.
std::string select_table_size() {
  return "SELECT " + sum_of_estimated_rows() + R"(, coalesce(sum(pg_total_relation_size(oid)), 0)::bigint
FROM pg_class WHERE relkind <> 'p' AND oid IN (
  SELECT $1::text::oid UNION SELECT relid::oid FROM pg_partition_tree($1::text::oid)))";
}

/// @return empty if a key cannot be written as a constant
std::string key_condition(const rows::Schema& table, std::span<const std::string> keys) {
  std::string names, rows;
  for (const auto& name : table.key) names += (names.empty() ? "" : ", ") + pg::quoted_name(name);
  runtime::JsonMembers parser;
  for (const auto& key : keys) {
    if (!parser.parse(key)) return {};
    std::string row;
    for (const auto& name : table.key) {
      const auto* column = table.find(name);
      const auto value = std::ranges::find(parser.members(), name, &runtime::JsonMember::name);
      if (!column || column->is_array || column->type == rows::Type::json || value == parser.members().end() ||
          !pg::is_text(value->text))
        return {};
      row += (row.empty() ? "" : ", ") + quoted_literal(value->text) + "::" + column->native_type;
    }
    rows += (rows.empty() ? "(" : ", (") + row + ")";
  }
  return rows.empty() ? "" : " AND (" + names + ") IN (VALUES " + rows + ")";
}

/// The first cells of a line of COPY, which escapes the tabs within values.
/// @param count 0: all
std::string_view leading_cells(std::string_view line, std::size_t count) {
  for (std::size_t at = 0; count > 0 && at < line.size(); ++at) {
    if (line[at] == '\t') --count;
    if (count == 0) return line.substr(0, at);
  }
  return line;
}

class DatabaseReader final
    : public tables::Database,
      public tables::ForeignKeyCatalog,
      public tables::InheritanceCatalog,
      public tables::NativeScriptSource,
      public PostgresApplicationCatalog,
      tables::RawRows {
 public:
  DatabaseReader(TableAddress address, drivers::Endpoint endpoint)
      : address_(std::move(address)), endpoint_(std::move(endpoint)) {}

  Result<std::string> identity() override {
    FLEXI_TRY(const auto rows, ask(kSelectIdentity, {}));
    return std::string(rows.text(0, 0));
  }

  bool names_table() const override { return !address_.table.empty(); }

  Result<std::vector<rows::Schema>> tables() override {
    if (names_table()) {
      FLEXI_TRY(auto table, describe(address_.table));
      if (!table) return about(address_, core::not_found("there is no table " + address_.table));
      return std::vector{std::move(*table)};
    }
    const auto named = runtime::parse_list(endpoint_.option("changes"));
    FLEXI_TRY(const auto oids,
              ask(kSelectComparedTables, {pg::text(endpoint_.option("publication")), pg::text_array(named)}));
    // A name could not be looked up in a schema that the role may not use.
    std::vector<pg::BoundStatement> lookups;
    for (int row = 0; row < oids.size(); ++row) lookups.push_back(lookup("$1::oid", pg::number(oids.integer(row, 0))));
    FLEXI_TRY(auto found, describe_all(lookups));
    if (!address_.schema.empty()) std::erase_if(found, [this](auto& table) { return table.schema != address_.schema; });
    return found;
  }

  Result<std::optional<rows::Schema>> find_unlisted(const std::string& name) override {
    FLEXI_TRY(auto found, describe_all({lookup(kUnlistedOid, pg::text(name))}));
    const bool is_visible = !found.empty() && (address_.schema.empty() || found.front().schema == address_.schema);
    return is_visible ? std::optional(std::move(found.front())) : std::nullopt;
  }

  Result<tables::Ancestors> ancestors() override {
    FLEXI_TRY(const auto found, ask(kSelectAncestorNames, {}));
    tables::Ancestors all;
    for (int row = 0; row < found.size(); ++row)
      all[tables::display_name(found.text(row, 0), found.text(row, 1))]
          .push_back(tables::display_name(found.text(row, 2), found.text(row, 3)));
    return all;
  }

  Result<std::vector<std::string>> assign_inherited_rows(std::span<const rows::Schema> chosen) override {
    std::vector<std::string> oids, conditions;
    for (const auto& table : chosen) oids.push_back(relations_.at({table.schema, table.table}).oid);
    FLEXI_TRY(const auto found, ask(select_own_rows("$1::text[]::oid[]"), {pg::text_array(oids)}));
    std::map<std::string, std::string> condition_by_oid;
    for (int row = 0; row < found.size(); ++row) condition_by_oid.emplace(found.text(row, 0), found.text(row, 1));
    for (const auto& table : chosen) {
      auto& relation = relations_.at({table.schema, table.table});
      const auto& condition = conditions.emplace_back(condition_by_oid[relation.oid]);
      relation.has_children_rows = true;
      if (!condition.empty()) relation.condition += " AND " + condition;
    }
    return conditions;
  }

  Result<std::optional<rows::Schema>> mirror_of(const rows::Schema& source) override {
    const auto [schema, table] = address_.mirror_name(source.schema, source.table);
    const bool uses_search_path =
        schema == "public" && !runtime::parse_switch(endpoint_.option("create")).value_or(false);
    const auto name = (uses_search_path ? "" : pg::quoted_name(schema) + ".") + pg::quoted_name(table);
    FLEXI_TRY(auto mirror, describe(names_table() ? address_.table : name));
    if (!mirror && !names_table() && !uses_search_path) {
      FLEXI_TRY(mirror, describe_namesake(schema, table));
    }
    if (!mirror) {
      FLEXI_TRY(check_cast_types(source));
      FLEXI_TRY(check_enum_casts(source));
    }
    if (const auto unit = endpoint_.option("durations"); mirror && !unit.empty())
      mirror->objects.push_back({.kind = tables::kDurationsKind, .name = {}, .definition = unit});
    return mirror;
  }

  Result<void> read(const rows::Schema& table, std::span<const std::string> keys, const RowHandler& handle) override {
    const auto condition = key_condition(table, keys);
    bool has_rows = false;
    auto scanned = scan(table, condition, [&](std::string_view row) {
      has_rows = true;
      return handle(row);
    });
    // A key from the other side may not be a value of this column.
    return scanned || has_rows || condition.empty() ? std::move(scanned) : scan(table, "", handle);
  }

  Result<void> read_first(const rows::Schema& table, std::size_t count, const RowHandler& handle) override {
    std::size_t seen = 0;
    // Stopping at the last row would close the connection for nothing.
    return scan(table, " LIMIT " + std::to_string(count), [&](std::string_view row) {
      ++seen;
      return handle(row) || seen == count;
    });
  }

  Result<tables::TableSize> size_of(const rows::Schema& table) override {
    FLEXI_TRY(const auto found, ask(select_table_size(), {pg::text(relations_.at({table.schema, table.table}).oid)}));
    return tables::TableSize{.rows = static_cast<std::uint64_t>(found.integer(0, 0)),
                             .bytes = static_cast<std::uint64_t>(found.integer(0, 1))};
  }

  Result<std::vector<tables::ForeignKey>> foreign_keys() override { return read_catalog(read_foreign_keys); }
  Result<tables::NativeScript> native_script() override { return read_catalog(read_native_script); }
  Result<tables::Omissions> uncopied_objects() override {
    return read_catalog<tables::Omissions>([](pg::BlockingConnection& connection) {
      return read_uncopied_objects(connection, PublicSchema::implied);
    });
  }
  Result<std::vector<rows::Schema>> mirrored_tables() override { return read_catalog(read_mirrored_tables); }

  RawRows* raw_rows() override { return this; }

  std::unique_ptr<pg::BlockingConnection> take_connection() {
    if (connection_) connection_->set_interrupted({});
    return std::move(connection_);
  }

  Result<void> read_filtered(const rows::Schema& table, const Filter& filter, const RowHandler& handle) override {
    return scan(table, "", handle, filter);
  }

  Result<std::string> write_marker() override {
    if (first_lsn_.empty()) {
      FLEXI_TRY(const auto rows, ask(kSelectFlushedLsn, {}));
      first_lsn_ = rows.text(0, 0);
    }
    FLEXI_TRY(const auto rows, ask(kSelectWriteMarker, {pg::text_array({scanned_oids_.begin(), scanned_oids_.end()}),
                                                        pg::text(first_lsn_)}));
    return std::string(rows.text(0, 0));
  }

 private:
  struct Relation {
    std::string oid, condition;
    bool has_children_rows = false;
    std::map<std::string, ValueType> types{};
  };

  /// A failure closes the connection, and with it the transaction.
  Result<void> in_transaction(const std::function<Result<void>()>& work) {
    const auto done = [&]() -> Result<void> {
      if (!connection_ || !connection_->is_alive()) {
        FLEXI_TRY(connection_, connect(address_, [this] { return is_abandoned_; }));
        FLEXI_TRY(connection_->configure(pg::stall_limits(tables::kComparisonStallTimeout), kReaderQueryTimeout));
      }
      FLEXI_TRY(connection_->run(kBeginReading, kReaderQueryTimeout));
      FLEXI_TRY(work());
      FLEXI_TRY(connection_->run("COMMIT", kReaderQueryTimeout));
      return core::ok();
    }();
    if (!done) connection_.reset();
    if (std::exchange(is_abandoned_, false) || done) return core::ok();
    const auto& error = done.error();
    if (error.code == kNotConnected) return core::unavailable(error.message, error.detail);
    if (!pg::is_from_server(error)) return about(address_, core::unavailable(error.message, error.detail));
    const bool is_denied = error.code == pg::kPrivilegeMissing;
    return about(address_,
                 core::unavailable(error.detail +
                                   (is_denied ? ". The role needs SELECT, and BYPASSRLS for row-level security" : "")));
  }

  Result<void> read_with(const Reading& reading) override {
    return in_transaction([&] { return reading(*connection_); });
  }

  template <class Found>
  Result<Found> read_catalog(Result<Found> (*reader)(pg::BlockingConnection&)) {
    Found found;
    const auto query = [&]() -> Result<void> {
      FLEXI_TRY(connection_->run("SET LOCAL lock_timeout = '3s'", kReaderQueryTimeout));
      FLEXI_TRY(found, reader(*connection_));
      return core::ok();
    };
    FLEXI_TRY(in_transaction(query));
    return found;
  }

  Result<void> check_enum_casts(const rows::Schema& source) {
    if (!find_object(source, tables::kStatementKind, source.table)) return core::ok();  // its labels are unknown
    FLEXI_TRY(const auto casts, tables::Cast::parse(endpoint_.option("cast")));
    for (const auto& column : source.columns) {
      const auto cast = tables::EnumCast::of(casts, source, column);
      if (!cast) continue;
      const auto object = cast_enum_object(*cast, source);
      if (!object) return core::invalid_argument(object.error().message);
      const auto& type = object.value();
      FLEXI_TRY(const auto existing, ask(kSelectIsEnum, {pg::text(type.name)}));
      if (const auto problem = cast_enum_problem(type, existing); !problem.empty())
        return core::invalid_argument("--cast of " + source.table + "." + column.name + ": " + problem);
    }
    return core::ok();
  }

  /// @return invalid_argument if a cast to an unknown type would prevent the table's creation
  Result<void> check_cast_types(const rows::Schema& source) {
    if (source.engine == "postgresql") return core::ok();  // the mirror may yet copy the type from the source
    FLEXI_TRY(const auto casts, tables::Cast::parse(endpoint_.option("cast")));
    std::set<std::string> accepted{""};
    for (const auto& column : source.columns) {
      const auto name = type_name_to_check(tables::cast_type(casts, source, column));
      if (!accepted.insert(name).second) continue;
      FLEXI_TRY(const auto found, ask("SELECT to_regtype($1::text)::text", {pg::text(name)}));
      if (found.is_null(0, 0)) return unknown_cast_type(name, source.table + "." + column.name);
    }
    return core::ok();
  }

  /// The only table whose name differs just in case.
  Result<std::optional<rows::Schema>> describe_namesake(const std::string& schema, const std::string& table) {
    FLEXI_TRY(const auto names, ask("SELECT format('%I.%I', schemaname, tablename) FROM pg_tables WHERE schemaname = "
                                    "$1::text AND lower(tablename) = lower($2::text)",
                                    {pg::text(schema), pg::text(table)}));
    if (names.size() != 1) return std::optional<rows::Schema>();
    return describe(std::string(names.text(0, 0)));
  }

  Result<std::vector<pg::Rows>> ask_all(const std::vector<pg::BoundStatement>& statements) {
    std::vector<pg::Rows> answers;
    if (statements.empty()) return answers;
    const auto timeout = kReaderQueryTimeout + std::ssize(statements) * std::chrono::milliseconds(100);
    const auto query = [&]() -> Result<void> {
      FLEXI_TRY(answers, connection_->ask_all(statements, timeout));
      return core::ok();
    };
    FLEXI_TRY(in_transaction(query));
    return answers;
  }

  Result<pg::Rows> ask(const std::string& sql, const std::vector<pg::Value>& values) {
    FLEXI_TRY(auto answers, ask_all({{.sql = sql, .values = values}}));
    return std::move(answers.at(0));
  }

  /// @param oid an SQL expression of `value`
  pg::BoundStatement lookup(const char* oid, pg::Value value) const {
    const auto publication = endpoint_.option("publication");
    const auto select = [oid](const std::string& published) {
      return kSelectComparedTable + published + " p(published) ON true WHERE c.oid = " + oid;
    };
    // Planning the view of publications takes longer than all else.
    if (publication.empty()) return {select("(SELECT NULL::jsonb)"), {std::move(value)}};
    return {select(kPublished), {std::move(value), pg::text(publication)}};
  }

  Result<std::optional<rows::Schema>> describe(const std::string& quoted) {
    FLEXI_TRY(auto found, describe_all({lookup("to_regclass($1::text)", pg::text(quoted))}));
    return found.empty() ? std::nullopt : std::optional(std::move(found.front()));
  }

  /// Those that exist.
  Result<std::vector<rows::Schema>> describe_all(const std::vector<pg::BoundStatement>& lookups) {
    FLEXI_TRY(auto found, ask_all(lookups));
    std::erase_if(found, [](const pg::Rows& rows) { return rows.size() == 0; });
    std::vector<pg::BoundStatement> queries;
    for (const auto& rows : found)
      queries.push_back({kSelectComparedColumns,
                         {pg::number(rows.integer(0, 0)), pg::text(std::string(rows.text(0, 5)))}});
    FLEXI_TRY(const auto columns, ask_all(queries));
    std::vector<rows::Schema> described;
    for (std::size_t i = 0; i < found.size(); ++i) described.push_back(add_relation(found[i], columns[i]));
    return described;
  }

  rows::Schema add_relation(const pg::Rows& found, const pg::Rows& columns) {
    const auto cell = [&found](int column) { return std::string(found.text(0, column)); };
    rows::Schema table{
        .engine = "postgresql", .schema = cell(1), .table = cell(2), .document = endpoint_.option("document")};
    auto& relation = relations_[{table.schema, table.table}];
    relation.oid = std::to_string(found.integer(0, 0));
    relation.has_children_rows = found.integer(0, 3) != 0;
    relation.condition = "(" + (found.is_null(0, 4) ? "true" : cell(4)) + ")";
    std::map<std::int64_t, std::string> key;
    for (int row = 0; row < columns.size(); ++row) {
      const auto type = static_cast<std::uint32_t>(columns.integer(row, 1));
      const auto& column = table.columns.emplace_back(rows::Column{
          .name = std::string(columns.text(row, 0)),
          .type = common_type(type),
          .is_array = columns.integer(row, 2) != 0,
          .native_type = std::string(columns.text(row, 3)),
          .generated = std::string(columns.text(row, 4))});
      relation.types[column.name] = {.kind = ValueType::kind_of(type), .is_array = column.is_array};
      if (!columns.is_null(row, 5)) key[columns.integer(row, 5)] = column.name;
    }
    for (const auto& [place, name] : key) table.key.push_back(name);
    return table;
  }

  Result<void> scan(const rows::Schema& table, const std::string& condition, const RowHandler& handle,
                    const Filter& filter = {}) {
    const auto& relation = relations_.at({table.schema, table.table});
    scanned_oids_.insert(relation.oid);
    std::string list, buffer, row;
    std::vector<std::pair<std::string, ValueType>> fields;
    for (const auto& column : table.columns) {
      list += (list.empty() ? "" : ", ") + pg::quoted_name(column.name);
      fields.emplace_back(runtime::JsonWriter().value(column.name).take() + ":", relation.types.at(column.name));
    }
    Tuple cells;
    const auto on_line = [&](std::string_view line) {
      if (is_abandoned_) return;
      const auto key = leading_cells(line, table.key.size());
      if (filter && !filter(key, line.substr(key.size()))) return;
      split_copy_line(line, cells, buffer);
      row = "{";
      for (std::size_t i = 0; i < std::min(fields.size(), cells.size()); ++i)
        if (cells[i].kind == TupleCell::Kind::text)
          append_json_value(row.append(row.size() > 1 ? "," : "").append(fields[i].first), cells[i].text,
                            fields[i].second);
      is_abandoned_ = !handle(row += '}');
    };
    const auto sql = "COPY (SELECT " + list + (relation.has_children_rows ? " FROM " : " FROM ONLY ") +
                     pg::quoted_name(table.schema) + "." + pg::quoted_name(table.table) + " AS t WHERE " +
                     relation.condition + condition + ") TO STDOUT";
    return in_transaction([&] { return connection_->copy_out(sql, on_line, kReaderScanSilence); });
  }

  const TableAddress address_;
  const drivers::Endpoint endpoint_;
  bool is_abandoned_ = false;  ///< the caller needs no more rows
  std::unique_ptr<pg::BlockingConnection> connection_;
  std::map<std::pair<std::string, std::string>, Relation> relations_;
  std::set<std::string> scanned_oids_;
  std::string first_lsn_;
};

}  // namespace

Result<TableAddress> reader_address(const drivers::Endpoint& endpoint) {
  auto connection = endpoint;
  std::erase_if(connection.options, [](auto& option) { return !is_connection_option(option.first); });
  TableAddress::Tls tls;
  FLEXI_TRY(read_own_options(connection, [&tls](runtime::OptionVisitor& v) { tls.describe(v); }));
  const bool names_table = std::min(endpoint.path.find('/'), endpoint.path.size()) + 1 < endpoint.path.size();
  return names_table ? TableAddress::of(connection, tls) : TableAddress::of_database(connection, tls);
}

std::unique_ptr<pg::BlockingConnection> take_connection(tables::Database* database) {
  auto* reader = dynamic_cast<DatabaseReader*>(database);
  return reader ? reader->take_connection() : nullptr;
}

Result<std::unique_ptr<tables::Database>> open_database(const drivers::Endpoint& endpoint) {
  if (!endpoint.option("query").empty())
    return endpoint.wrong("a query cannot be compared: create a view, and name it as the table");
  FLEXI_TRY(check_source_schema(endpoint));
  FLEXI_TRY(auto address, reader_address(endpoint));
  return std::unique_ptr<tables::Database>(std::make_unique<DatabaseReader>(std::move(address), endpoint));
}

}  // namespace flexi::connectors::postgres
