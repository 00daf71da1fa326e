// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/statement.hpp"

#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::mysql::binlog {

namespace {

bool accept_condition(SqlCursor& sql) { return sql.accept("if") && sql.seek("exists"); }

bool has_pair(SqlCursor sql, std::string_view first, std::string_view second) {
  while (sql.seek(first))
    if (sql.is(second)) return true;
  return false;
}

class StatementParser {
 public:
  StatementParser(Statement& result, SqlCursor sql, std::string_view database)
      : result_(result), sql_(sql), database_(database) {}

  Statement::Kind parse() {
    if (sql_.accept("set") && !(sql_.accept("statement") && sql_.seek("for"))) return Kind::none;
    if (sql_.accept("begin")) return Kind::begin;
    if (sql_.accept("commit")) return Kind::commit;
    if (sql_.accept("savepoint")) return named(Kind::savepoint);
    if (sql_.accept("rollback")) return sql_.accept("to") ? named(Kind::rollback_to) : Kind::rollback;
    if (sql_.accept("xa"))
      return sql_.is("start")      ? Kind::xa_begin
             : sql_.is("commit")   ? Kind::xa_commit
             : sql_.is("rollback") ? Kind::xa_rollback
                                   : Kind::none;
    if (sql_.accept("create")) return parse_create();
    if (sql_.accept("alter")) return parse_alter();
    if (sql_.accept("drop")) return parse_drop();
    if (sql_.accept("rename repair")) return parse_replaced_tables();
    if (sql_.accept("truncate")) {
      sql_.accept("table");
      add_table(sql_);
      return Kind::truncate;
    }
    if (sql_.accept("analyze")) return sql_.is("table tables") ? Kind::none : Kind::write;
    if (sql_.accept("grant")) return Kind::grant;
    return sql_.empty() || sql_.is("revoke flush optimize release install uninstall") ? Kind::none : Kind::write;
  }

 private:
  using Kind = Statement::Kind;

  Kind named(Kind kind) {
    accept_condition(sql_);
    result_.name = sql_.take();
    return kind;
  }

  Kind add_table(SqlCursor& sql) {
    accept_condition(sql);
    result_.tables.push_back(sql.take_table(database_));
    return Kind::define;
  }

  Kind parse_create() {
    const bool replaces = sql_.accept("or") && sql_.accept("replace");
    if (replaces && sql_.accept("database schema")) return named(Kind::drop_database);
    result_.changes_rows = result_.changes_references = replaces && sql_.is("table");
    result_.changes_unique_keys = replaces || sql_.is("unique");
    return sql_.accept("table") || (sql_.accept("unique index") && sql_.seek("on")) ? add_table(sql_) : Kind::none;
  }

  Kind parse_drop() {
    if (sql_.accept("database schema")) return named(Kind::drop_database);
    if (!sql_.accept("index")) return parse_replaced_tables();
    parse_dropped_index(sql_);
    sql_.seek("on");
    return add_table(sql_);
  }

  void parse_dropped_index(SqlCursor& sql) {
    accept_condition(sql);
    result_.changes_unique_keys = true;
    result_.changes_rows |= runtime::in_lower_case(sql.take()) == "primary";
  }

  Kind parse_replaced_tables() {
    if (!sql_.accept("table tables")) return Kind::none;
    add_table(sql_);
    while (sql_.seek(", to")) add_table(sql_);
    result_.changes_rows = result_.changes_references = true;
    return Kind::define;
  }

  Kind parse_alter() {
    while (sql_.is("online ignore")) result_.changes_rows |= runtime::in_lower_case(sql_.take()) == "ignore";
    if (!sql_.accept("table")) return Kind::none;
    add_table(sql_);
    if (sql_.accept("wait") || sql_.is("nowait")) sql_.take();
    for (auto clause : sql_.take_list()) {
      if (!parse_clause(clause)) result_.changes_rows = true;
      if (clause.seek("table")) add_table(clause);  // it is exchanged with a partition
    }
    return Kind::define;
  }

  /// @return false: it may change rows, or the primary key
  bool parse_clause(SqlCursor clause) {
    result_.changes_rows |= clause.has("primary");
    result_.changes_unique_keys |= clause.has("unique");
    if (clause.accept("add")) {
      if (clause.is("index key unique fulltext spatial constraint foreign check partition")) return true;
      if (clause.is("primary") || has_pair(clause, "system period", "versioning for")) return false;
      const auto edit = start_edit(clause);
      for (const auto& column : clause.accept("(") ? clause.take_list() : std::vector{clause})
        parse_column(column, edit);
      return true;
    }
    if (clause.accept("drop")) return parse_drop_clause(clause);
    if (clause.accept("rename")) return parse_rename_clause(clause);
    if (const bool renames = clause.accept("change"); renames || clause.accept("modify")) {
      auto edit = start_edit(clause);
      edit.from = renames ? clause.take() : SqlCursor(clause).take();
      parse_column(clause, edit);
      return true;
    }
    if (clause.has("versioning")) return false;
    if (auto engine = clause; engine.seek("engine")) return engine.has("innodb");
    return clause.is("alter algorithm lock comment auto_increment force enable disable row_format default character "
                     "charset collate analyze optimize");
  }

  bool parse_drop_clause(SqlCursor clause) {
    if (clause.is("primary partition") || has_pair(clause, "system period", "versioning for")) return false;
    result_.changes_references |= clause.is("foreign constraint");
    if (clause.accept("index key constraint")) {
      parse_dropped_index(clause);
    } else if (!clause.is("foreign check")) {
      result_.edits.push_back(start_edit(clause));
      result_.edits.back().from = clause.take();
    }
    return true;
  }

  bool parse_rename_clause(SqlCursor clause) {
    if (clause.is("index key")) return true;
    if (!clause.is("column")) {
      clause.accept("to as =");
      add_table(clause);
      result_.changes_references = true;
      return false;
    }
    auto& edit = result_.edits.emplace_back(start_edit(clause));
    edit.from = clause.take();
    clause.accept("to");
    edit.to = clause.take();
    return true;
  }

  static ColumnEdit start_edit(SqlCursor& clause) {
    clause.accept("column");
    return {.is_conditional = accept_condition(clause)};
  }

  void parse_column(SqlCursor clause, ColumnEdit edit) {
    edit.to = clause.take();
    edit.type = DeclaredType::take(clause);
    edit.is_required = has_pair(clause, "not", "null");
    const bool has_default = edit.is_required || (clause.has("default") && !has_pair(clause, "default", "null"));
    edit.sets_values = clause.has("as auto_increment serial key") || (edit.from.empty() && has_default);
    result_.edits.push_back(std::move(edit));
  }

  Statement& result_;
  SqlCursor sql_;
  std::string_view database_;
};

}  // namespace

DeclaredType DeclaredType::take(SqlCursor& sql) {
  const std::string alias =
      sql.is("integer")        ? "int"
      : sql.is("bool boolean") ? "tinyint"
      : sql.is("numeric")      ? "decimal"
                               : "";
  DeclaredType type{.name = runtime::in_lower_case(sql.take())};
  if (!alias.empty()) type.name = alias;
  if (sql.accept("("))
    for (auto argument : sql.take_list()) type.arguments.push_back(argument.take());
  if (type.name.ends_with("int") || type.name == "year") type.arguments.clear();  // only a display width
  type.is_unsigned = sql.is("unsigned zerofill");
  return type;
}

DeclaredType DeclaredType::of(std::string_view text) {
  const auto tokens = tokenize(text);
  SqlCursor sql(tokens);
  return take(sql);
}

Statement Statement::parse(std::string_view text, std::string_view default_database, std::uint64_t sql_mode) {
  const auto tokens = tokenize(text, sql_mode);
  Statement statement;
  statement.kind = StatementParser(statement, SqlCursor(tokens), default_database).parse();
  if (const auto id = text.find("X'");
      id != text.npos && (statement.kind == Kind::xa_commit || statement.kind == Kind::xa_rollback))
    statement.name = text.substr(id);
  return statement;
}

}  // namespace flexi::connectors::mysql::binlog
