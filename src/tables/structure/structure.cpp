// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/structure.hpp"

#include <algorithm>
#include <utility>

#include "runtime/config/typed_values.hpp"
#include "tables/structure/dialect.hpp"

namespace flexi::tables {

namespace {

class StructureParser {
 public:
  explicit StructureParser(const Schema& source) : source_(source) {}

  std::vector<Rule> parse() {
    for (const auto& object : source_.objects) {
      const auto tokens = ddl_tokens(object.definition, source_.engine);
      if (dialect_.has_native_objects) read_native(object, DdlCursor(tokens));
      else if (object.kind == kStatementKind) read_statements(DdlCursor(tokens));
    }
    for (const auto& column : source_.columns) {
      begin(column.native_type, {column.name});
      if (column.is_required && std::ranges::count(source_.key, column.name) == 0) add(Kind::required);
      if (dialect_.has_checked_types) read_checked_type(column);
      if (dialect_.has_native_objects && column.native_type.ends_with("citext")) add(Kind::ignores_case);
    }
    return std::move(rules_);
  }

 private:
  using Kind = Rule::Kind;

  void begin(std::string written, std::vector<std::string> columns = {}) {
    next_ = {.columns = std::move(columns), .written = std::move(written)};
  }

  Rule& add(Kind kind, DdlTokens expression = {}) {
    auto& rule = rules_.emplace_back(next_);
    rule.kind = kind;
    rule.expression = std::move(expression);
    next_.name.clear();
    return rule;
  }

  static DdlToken name_token(const std::string& name) { return {.kind = DdlToken::Kind::quoted_name, .text = name}; }

  static std::vector<std::string> take_names(DdlCursor& sql) {
    std::vector<std::string> names;
    for (const auto& item : sql.take_group().split()) names.push_back(item.peek().text);
    return names;
  }

  void read_statements(DdlCursor statements) {
    for (auto sql : statements.split(";")) {
      if (sql.is("table", 1)) {
        read_table(sql);
        continue;
      }
      begin(written_text(sql.rest()));
      const auto kind = sql.is("unique", 1) ? Kind::unique : Kind::index;
      while (!sql.empty() && !sql.is("on")) next_.name = sql.take().text;
      read_index(kind, sql);
    }
  }

  void read_table(DdlCursor sql) {
    for (const auto& item : sql.take_group().split()) read_item(item);
    const auto* key = source_.key.size() == 1 ? source_.find(source_.key.front()) : nullptr;
    if (dialect_.has_row_id_keys && key && runtime::in_lower_case(key->native_type) == "integer" &&
        !sql.has("without")) {
      begin("INTEGER PRIMARY KEY", {key->name});
      add(Kind::identity);
    }
    for (; !sql.empty() && !sql.is("partition"); sql.take_term()) {
      begin("COMMENT");
      if (sql.is("comment")) add(Kind::comment, {sql.peek(2)});
    }
    begin(written_text(sql.rest()));
    next_.name = "partitions";
    if (!sql.empty()) add(Kind::other);
  }

  /// A column or a constraint.
  void read_item(DdlCursor sql) {
    begin(written_text(sql.rest()));
    if (dialect_.has_inline_indexes && sql.is("unique key fulltext spatial vector period")) {
      const auto kind = sql.is("unique") ? Kind::unique : sql.is("key") ? Kind::index : Kind::other;
      while (!sql.empty() && !sql.is("(")) next_.name = sql.take().text;
      return read_index(kind, sql);
    }
    if (!sql.is("constraint primary unique check foreign")) next_.columns = {sql.take().text};
    while (!sql.empty()) read_clause(sql);
  }

  void read_clause(DdlCursor& sql) {
    const auto keyword = sql.take_term().front().keyword;
    if (keyword == "constraint") next_.name = sql.take().text;
    else if (keyword == "primary" || keyword == "null") next_.name.clear();
    else if (keyword == "auto_increment") add(Kind::identity);
    else if (keyword == "default") read_default(sql);
    else if (keyword == "check") read_check(sql);
    else if (keyword == "unique") read_unique(sql);
    else if (keyword == "foreign") next_.columns = take_names(sql);
    else if (keyword == "references") read_reference(sql);
    else if (keyword == "as") add(Kind::computed, sql.take_group().rest());
    else if (keyword == "comment" && sql.peek().kind == DdlToken::Kind::string && !next_.columns.empty())
      add(Kind::comment, {sql.take()});
    else if (keyword == "collate" && runtime::in_lower_case(sql.peek().text) == "nocase") add(Kind::ignores_case);
    else if (keyword == "collate" && runtime::in_lower_case(sql.peek().text) == "rtrim") add(Kind::other);
    else if (keyword == "on" && sql.is("update")) add(Kind::on_update);
    else if (keyword == "exclude" || (keyword == "conflict" && sql.is("replace ignore"))) add(Kind::other);
  }

  void read_default(DdlCursor& sql) {
    if (sql.accept("null")) return;
    DdlTokens value;
    if (sql.is("+ -")) value.push_back(sql.take());
    if (sql.peek().kind == DdlToken::Kind::word && sql.is("(", 1)) value.push_back(sql.take());
    for (const auto& token : sql.take_term()) value.push_back(token);
    if (dialect_.takes_names_for_strings && value.size() == 1 && value[0].kind == DdlToken::Kind::quoted_name)
      value[0].kind = DdlToken::Kind::string;
    add(Kind::default_value, std::move(value));
  }

  void read_check(DdlCursor& sql) {
    auto condition = sql.take_group();
    if (sql.is("not") && sql.is("enforced", 1)) return;
    auto& rule = add(Kind::check, condition.rest());
    while (condition.is("(")) condition.take();
    if (!condition.accept("json_valid")) return;
    const auto column = condition.take_group().peek().text;
    if (condition.has("and")) return;
    rule.kind = Kind::holds_json;
    rule.columns = {column};
  }

  void read_unique(DdlCursor& sql) {
    if (sql.is("(") || next_.columns.empty()) return read_index(sql.is("nulls") ? Kind::other : Kind::unique, sql);
    auto& rule = add(Kind::unique);
    rule.parts.push_back({.expression = {name_token(rule.columns.front())}});
  }

  void read_index(Kind kind, DdlCursor& sql) {
    auto& rule = add(kind);
    for (auto item : sql.take_group().split()) {
      auto& part = rule.parts.emplace_back();
      if (dialect_.has_index_prefixes && item.is("(", 1) && !item.is("(")) {
        part.expression = {item.take()};
        part.prefix_length = item.take_group().peek().text;
      }
      while (!item.empty() && !item.is("asc desc collate varchar_pattern_ops text_pattern_ops"))
        for (const auto& token : item.take_term()) part.expression.push_back(token);
      // SQLite takes a string for a name here.
      if (part.expression.size() == 1) part.expression = {name_token(part.expression[0].text)};
      part.ignores_case = item.is("collate") && runtime::in_lower_case(item.peek(1).text) == "nocase";
      part.is_descending = item.has("desc");
    }
    if (sql.has("nulls")) rule.kind = Kind::other;
    while (sql.has("where")) {
      sql.take_term();
      rule.expression = sql.rest();
    }
  }

  void read_reference(DdlCursor& sql) {
    auto& parent = add(Kind::foreign_key).parent;
    parent.table = sql.take().text;
    if (sql.accept(".")) parent.schema = std::exchange(parent.table, sql.take().text);
    if (sql.is("(")) parent.columns = take_names(sql);
    while (sql.is("on match")) {
      if (sql.take().keyword == "on") {
        parent.actions += sql.take().keyword == "delete" ? " ON DELETE " : " ON UPDATE ";
        if (sql.accept("set")) parent.actions += sql.is("null") ? "SET NULL" : "SET DEFAULT";
        else if (sql.accept("no")) parent.actions += "NO ACTION";
        else parent.actions += sql.is("cascade") ? "CASCADE" : "RESTRICT";
      }
      sql.take();
    }
    parent.is_deferred = sql.is("deferrable") && sql.is("deferred", 2);
    if (sql.is("(")) rules_.back().kind = Kind::other;  // SET NULL of only some columns
  }

  void add_type_check(const Column& column, const std::string& suffix, const std::string& condition) {
    auto tokens = ddl_tokens(condition, source_.engine);
    tokens.insert(tokens.begin(), name_token(column.name));
    next_.name = source_.table + "_" + column.name + suffix;
    add(Kind::type_check, std::move(tokens));
  }

  void read_checked_type(const Column& column) {
    const auto tokens = ddl_tokens(column.native_type, source_.engine);
    DdlCursor type(tokens);
    if (type.accept("enum")) add_type_check(column, "_enum", "IN " + written_text(type.take_term()));
    else if (type.is("set")) add_type_check(column, "_set", "SET");  // no other engine can check it
    else if (type.has("unsigned")) add_type_check(column, "_unsigned", ">= 0");
    else if (column.native_type.ends_with("_ci")) add(Kind::ignores_case);
  }

  void read_native(const NativeObject& object, DdlCursor sql) {
    const auto tokens = ddl_tokens(object.name, source_.engine);
    const auto name = tokens.empty() ? std::string() : tokens.back().text;
    const auto& kind = object.kind;
    begin(object.definition, {name});
    if (kind == "identity" || (kind == "default" && sql.is("nextval"))) add(Kind::identity);
    else if (kind == "default") add(Kind::default_value, sql.rest());
    else if (kind == "comment") add(Kind::comment, sql.rest());
    if (kind == "identity" && !object.definition.contains("INCREMENT 1 ")) add(Kind::other);
    begin(object.definition);
    next_.name = name;
    if (kind == "table_comment") add(Kind::comment, sql.rest());
    else if (kind == "enum" || kind.starts_with("domain") || kind == "on_update") add(Kind::other);
    else if (kind.ends_with("index") && !sql.is("btree hash", 1)) add(Kind::other);
    else if (kind.ends_with("index")) read_index(kind == "index" ? Kind::index : Kind::unique, sql);
    if (kind != "check" && kind != "unique" && kind != "foreign_key") return;
    const bool has_own_clause =
        sql.has("full") || (sql.has("deferrable") && (kind == "unique" || !sql.has("deferred")));
    while (!sql.empty()) read_clause(sql);
    next_.name = name;
    if (has_own_clause) add(Kind::other);
  }

  const Schema& source_;
  const Dialect& dialect_ = dialect_of(source_.engine);
  Rule next_;  ///< what the next rule gets from its context
  std::vector<Rule> rules_;
};

}  // namespace

std::string object_text(const Schema& table, std::string_view kind) {
  const auto found = std::ranges::find(table.objects, kind, &NativeObject::kind);
  return found == table.objects.end() ? std::string() : found->definition;
}

void set_object(Schema& table, NativeObject object) {
  std::erase_if(table.objects, [&object](auto& each) { return each.kind == object.kind; });
  table.objects.push_back(std::move(object));
}

const Column* find_in_any_case(const Schema& table, std::string_view name) {
  if (const auto* exact = table.find(name)) return exact;
  for (const auto& column : table.columns)
    if (runtime::in_lower_case(column.name) == runtime::in_lower_case(name)) return &column;
  return nullptr;
}

Structure Structure::of(const Schema& source) { return {StructureParser(source).parse()}; }

bool Structure::has(Rule::Kind kind, std::string_view column) const {
  return std::ranges::any_of(rules, [&](auto& rule) {
    return rule.kind == kind && std::ranges::count(rule.columns, column) > 0;
  });
}

}  // namespace flexi::tables
