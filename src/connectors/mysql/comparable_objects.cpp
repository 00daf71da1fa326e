// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/comparable_objects.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/catalog.hpp"
#include "connectors/mysql/statements.hpp"
#include "tables/structure/ddl_tokens.hpp"

namespace flexi::connectors::mysql {

namespace {

struct ProgramKind {
  const char* name;
  const char* last_of_header;  ///< the body begins somewhere after this token
  std::size_t column;          ///< of the statement in the result of SHOW CREATE
  /// Gives the keyword, the name, the properties, the body and the sql_mode. Unlike the header of SHOW CREATE, the
  /// properties do not depend on how they were written. The body's strings have lost their escapes.
  const char* query;
};

constexpr ProgramKind kProgramKinds[] = {{"triggers", "each", 2, R"(
SELECT 'TRIGGER', trigger_name, concat_ws(' ', action_timing, event_manipulation, 'ON', concat('`', event_object_table, '`'), action_order), action_statement, sql_mode
FROM information_schema.triggers WHERE trigger_schema = DATABASE())"},
                                         {"events", "do", 3, R"(
SELECT 'EVENT', event_name, concat_ws(' ', execute_at, interval_value, interval_field, ends), event_definition, sql_mode
FROM information_schema.events WHERE event_schema = DATABASE())"},
                                         {"routines", "(", 2, R"(
SELECT routine_type, routine_name, concat_ws(' ', routine_type, security_type, is_deterministic, (
  SELECT sum(crc32(lower(concat_ws(' ', ordinal_position, parameter_mode, parameter_name, IF(p.data_type LIKE '%int', p.data_type, p.dtd_identifier), p.dtd_identifier LIKE '%unsigned%'))))
  FROM information_schema.parameters p WHERE p.specific_schema = DATABASE() AND p.specific_name = r.specific_name AND p.routine_type = r.routine_type)),
  coalesce(routine_definition, ''), sql_mode FROM information_schema.routines r WHERE routine_schema = DATABASE())"}};

/// Of the quoted text at its start.
std::size_t quoted_text_length(std::string_view sql) {
  std::size_t at = 1;
  while (at < sql.size() && sql[at] != sql.front()) at += sql[at] == '\\' && sql.front() != '`' ? 2U : 1U;
  return at + 1;
}

/// The client may remove them when it loads a dump.
std::string without_sql_comments(std::string_view sql) {
  std::string kept;
  while (!sql.empty()) {
    const bool has_dashes = sql.starts_with("--") && (sql.size() == 2 || static_cast<unsigned char>(sql[2]) <= ' ');
    const bool is_line_comment = has_dashes || sql.starts_with('#');
    const bool is_block_comment = sql.starts_with("/*") && !sql.starts_with("/*!");
    std::size_t length = 1;
    if (is_line_comment) length = sql.find('\n');
    else if (is_block_comment) length = std::min(sql.find("*/", 2), sql.size()) + 2;
    else if (sql.starts_with('\'') || sql.starts_with('"') || sql.starts_with('`')) length = quoted_text_length(sql);
    kept += is_line_comment || is_block_comment ? " " : sql.substr(0, length);
    sql.remove_prefix(std::min(length, sql.size()));
  }
  return kept;
}

/// A table may be called like its database, so `shop.x` is taken for a column unless a table or a call is expected.
std::string comparable_body(std::string_view body, const std::string& database) {
  const auto tokens = tables::ddl_tokens(without_sql_comments(body), kEngine);
  std::string text;
  bool expects_table = false;
  for (tables::DdlCursor sql(tokens); !sql.empty();) {
    if (sql.peek().text == database && sql.is(".", 1) && (expects_table || sql.is(". (", 3))) {
      sql.take();
      sql.take();
    }
    if (!sql.is("(")) expects_table = sql.is("from join into update call table");
    text += " " + sql.take().written;
  }
  return text;
}

/// @param row of the kind's query
/// @return empty if the user may not read it
core::Result<std::string> read_exact_body(Connection& connection, const ProgramKind& kind,
                                          const std::vector<std::string>& row) {
  const auto inexact = tables::ddl_tokens(without_sql_comments(row[3]), kEngine);
  const auto shown = connection.query("SHOW CREATE " + row[0] + " " + quoted_name(row[1]));
  if (!shown && connection.is_broken()) return shown.error();
  if (!shown || shown.value().empty() || inexact.empty()) return std::string();
  auto tokens = tables::ddl_tokens(without_sql_comments(shown.value().front().at(kind.column)), kEngine);
  while (!tokens.empty() && tokens.back().keyword == ";") tokens.pop_back();
  tables::DdlCursor sql(tokens);
  while (!sql.empty() && !sql.is(kind.last_of_header)) sql.take();
  sql.take_term();
  while (!sql.empty() && sql.peek().text != inexact.front().text) sql.take_term();
  return tables::written_text(sql.empty() ? tokens : sql.rest());
}

/// Those that change what a body means. The others have different defaults in each version.
std::string parsing_modes(const std::string& sql_mode) {
  std::string modes;
  for (const std::string mode : {"ANSI_QUOTES", "HIGH_NOT_PRECEDENCE", "NO_BACKSLASH_ESCAPES", "PIPES_AS_CONCAT"})
    if (sql_mode.contains(mode)) modes += " " + mode;
  return modes;
}

core::Result<bool> may_see_triggers(Connection& connection, const std::string& database) {
  FLEXI_TRY(const auto grants, connection.query("SHOW GRANTS"));
  return std::ranges::any_of(grants, [&database](const auto& row) {
    auto grant = row[0];
    std::erase(grant, '\\');
    const auto has = [&grant](const std::string& text) { return grant.contains(text); };
    return (has(" TRIGGER") || has(" ALL PRIVILEGES")) &&
           (has(" ON *.*") || has(" ON " + quoted_name(database) + ".*"));
  });
}

}  // namespace

core::Result<tables::ComparableObjects> read_comparable_objects(Connection& connection) {
  FLEXI_TRY(const auto names, connection.query("SELECT DATABASE()"));
  const auto& database = names.at(0)[0];
  FLEXI_TRY(const bool sees_triggers, may_see_triggers(connection, database));
  tables::ComparableObjects found{.vendor = connection.is_mariadb() ? "MariaDB" : "MySQL",
                                  .may_hide_triggers = !sees_triggers};
  for (const auto& kind : kProgramKinds) {
    FLEXI_TRY(const auto rows, connection.query(kind.query, std::chrono::minutes(1)));
    for (const auto& row : rows) {
      FLEXI_TRY(const auto exact, read_exact_body(connection, kind, row));
      const auto body = comparable_body(exact, database);
      found.objects.push_back({kind.name, row[1], body.empty() ? "" : row[2] + parsing_modes(row[4]) + body});
    }
  }
  FLEXI_TRY(const auto shown, read_uncopied_objects(connection));
  for (const auto& [kind, name, sql] : shown) {
    if (kind != "views") continue;
    const auto start = std::min(sql.find(" SQL SECURITY "), sql.size());
    found.objects.push_back({kind, name, comparable_body(sql.substr(start), database)});
  }
  return found;
}

}  // namespace flexi::connectors::mysql
