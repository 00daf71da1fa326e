// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/table_plan.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "rows/engine.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/structure/dialect.hpp"
#include "tables/structure/rule_shape.hpp"

namespace flexi::tables {

namespace {

constexpr const char* kWithoutParent = "foreign keys to tables outside the mirror";
/// In characters, where an index needs prefixes.
constexpr std::size_t kIndexPrefix = 191, kMaxIndexLength = 750;

class TablePlanner {
 public:
  TablePlanner(const TablePair& pair, Neighbours& neighbours) : pair_(pair), neighbours_(neighbours) {}

  TablePlan plan() {
    for (const auto& rule : structure_.rules) {
      const auto* column = rule.columns.empty() ? nullptr : find_in_any_case(pair_.mirror, rule.columns.front());
      if (column || rule.columns.empty()) add(rule, column ? *column : Column());
    }
    return std::move(plan_);
  }

 private:
  using Kind = Rule::Kind;
  using Sql = std::optional<std::string>;

  bool is_same_engine() const { return pair_.source.engine == pair_.mirror.engine; }

  void add(const Rule& rule, const Column& column) {
    switch (rule.kind) {
      case Kind::default_value: return add_default(rule, column);
      case Kind::required:
        // An application does not write a generated column.
        if (!structure_.has(Kind::computed, rule.columns.front())) plan_.objects.push_back({rule.kind, column.name});
        return;
      case Kind::identity:
      case Kind::on_update:
      case Kind::ignores_case: return plan_.objects.push_back({rule.kind, column.name});
      case Kind::comment: return add_comment(rule, column);
      case Kind::holds_json:
        if (column.type != Type::json) add_check(rule, column);
        return;
      case Kind::type_check:
        if (!is_same_engine() && column.type != Type::boolean && !is_link(rule.columns.front()))
          add_check(rule, column);
        return;
      case Kind::check: return add_check(rule, column);
      case Kind::index:
      case Kind::unique: return add_index(rule);
      case Kind::foreign_key: return add_foreign_key(rule, column);
      case Kind::computed: return omit("expressions of generated columns", rule);
      case Kind::other: return omit("special indexes and clauses", rule);
    }
  }

  bool is_link(const std::string& column) const {
    return structure_.has(Kind::identity, column) || structure_.has(Kind::foreign_key, column);
  }

  std::string subject_of(const Rule& rule) const {
    const auto& name = rule.name.empty() && !rule.columns.empty() ? rule.columns.front() : rule.name;
    return table_ + (name.empty() ? "" : "." + name);
  }

  /// Whether the user has added one, as a cut-over would judge. A statement does not tell the user's rules from ours.
  bool has_equivalent(const Rule& rule) const {
    const bool is_unnamed_clause = rule.kind == Kind::other && rule.name.empty();
    if (!dialect_.has_native_objects || is_unnamed_clause) return false;
    const auto wanted = RuleShape::of(rule, pair_.source);
    return std::ranges::any_of(shapes_of(pair_.mirror), [&wanted](auto& own) { return satisfies(own, wanted); });
  }

  void omit(const char* kind, const Rule& rule) {
    if (has_equivalent(rule)) return;
    plan_.omissions.push_back({kind, subject_of(rule), as_sql_comment(rule.written)});
  }

  /// The rule is created, but lacks this part of its meaning.
  void omit_part(const char* kind, const Rule& rule) { plan_.omissions.push_back({kind, subject_of(rule), ""}); }

  Sql translate(const DdlTokens& expression, ExpressionUse use, const Rule& rule) {
    const auto translation = translate_expression(expression, use, pair_, structure_);
    if (!translation) return std::nullopt;
    if (translation->differs_beyond_ascii) omit_part("what lower() and upper() do to letters other than A to Z", rule);
    return translation->sql;
  }

  void add_default(const Rule& rule, const Column& column) {
    const auto value = translate_default(rule.expression, column, pair_, structure_);
    if (!value) return omit("defaults", rule);
    plan_.objects.push_back({rule.kind, column.name, *value});
  }

  void add_comment(const Rule& rule, const Column& column) {
    auto text = DdlCursor(rule.expression).peek().text;
    std::ranges::replace(text, '\0', ' ');
    plan_.objects.push_back({rule.kind, column.name, pair_.literal(text)});
  }

  /// @param is_global it must differ from the names in other tables
  std::string free_name(const std::string& given, const std::string& stem, const char* suffix, bool is_global) {
    const auto derived = table_ + (stem.empty() ? "" : "_" + stem) + suffix;
    for (int attempt = given.empty() ? 1 : 0;; ++attempt) {
      auto name = bounded_name(attempt == 0 ? given : derived + (attempt == 1 ? "" : std::to_string(attempt)));
      const auto folded = runtime::in_lower_case(name);
      if (is_global && neighbours_.names.try_emplace(folded, table_).first->second != table_) continue;
      if (own_names_.insert(suffix + folded).second) return name;
    }
  }

  void add_check(const Rule& rule, const Column& column) {
    const auto condition = translate(rule.expression, ExpressionUse::condition, rule);
    if (!condition) return omit("checks", rule);
    plan_.objects.push_back({Kind::check,
                             free_name(rule.name, column.name, "_check", dialect_.has_global_constraint_names),
                             "CHECK (" + *condition + ")"});
  }

  const Column* column_of(const Rule::IndexPart& part) const {
    return part.expression.size() == 1 ? find_in_any_case(pair_.mirror, part.expression.front().text) : nullptr;
  }

  /// MySQL indexes only the start of a LONGTEXT. That of a unique index must be the whole value.
  std::string prefix_of(const Column& column, bool is_unique) const {
    if (!is_unique) return "(" + std::to_string(kIndexPrefix) + ")";
    const auto* original = find_in_any_case(pair_.source, column.name);
    if (!original) return {};
    const auto tokens = ddl_tokens(original->native_type, pair_.source.engine);
    const auto length = DdlCursor(tokens).take_group().peek();
    return length.kind == DdlToken::Kind::number ? "(" + length.text + ")" : "";
  }

  /// 0: it is no text with a length.
  std::size_t length_of(const Column* column) const {
    const auto type = column ? rows::type_of(*column, pair_.mirror.engine) : std::nullopt;
    return type ? type->length : 0;
  }

  /// Whether its texts are too long for an index of their whole values.
  bool is_too_long(const Rule& index) const {
    std::size_t length = 0;
    for (const auto& part : index.parts) {
      const auto* column = column_of(part);
      length += column && column->native_type.starts_with("long") ? kIndexPrefix : length_of(column);
    }
    return length > kMaxIndexLength && !is_same_engine();
  }

  Sql index_part(const Rule::IndexPart& part, const Rule& index) {
    const bool is_unique = index.kind == Kind::unique;
    const auto* column = column_of(part);
    const auto sql = column ? pair_.quote(column->name) : translate(part.expression, ExpressionUse::value, index);
    if (!sql) return std::nullopt;
    if (part.ignores_case) return is_same_engine() ? *sql + " COLLATE NOCASE" : "(lower(" + *sql + "))";
    if (!column) return "(" + *sql + ")";
    const auto& type = column->native_type;
    if (part.prefix_length.empty()) {
      const bool is_long =
          type.starts_with("long") || (!is_unique && length_of(column) > kIndexPrefix && is_too_long(index));
      return dialect_.has_index_prefixes && is_long ? *sql + prefix_of(*column, is_unique) : *sql;
    }
    if (dialect_.has_index_prefixes) return *sql + "(" + part.prefix_length + ")";
    // Only an index of the whole value serves the application's queries, but PostgreSQL limits its entries.
    if (!is_unique && type != "text" && type != "bytea") return *sql;
    return "(substr(" + *sql + ", 1, " + part.prefix_length + "))";
  }

  void add_index(const Rule& rule) {
    const bool is_unique = rule.kind == Kind::unique;
    std::string list, stem;
    for (const auto& part : rule.parts) {
      const auto sql = index_part(part, rule);
      if (!sql) return omit("indexes", rule);
      list += (list.empty() ? "" : ", ") + *sql + (part.is_descending ? " DESC" : "");
      if (const auto* column = column_of(part)) stem += (stem.empty() ? "" : "_") + column->name;
    }
    const auto condition = translate(rule.expression, ExpressionUse::condition, rule);
    if (!condition) return omit("indexes", rule);
    if (is_unique && condition->empty() && list == column_list(pair_.mirror, pair_.source.key)) return;
    // MySQL names an index after its column, and a later table may need that name.
    const bool keeps_name = dialect_.has_inline_indexes || !pair_.source.find(rule.name);
    plan_.objects.push_back({rule.kind,
                             free_name(keeps_name ? rule.name : "", stem, is_unique ? "_key" : "_idx",
                                       !dialect_.has_global_constraint_names),
                             "(" + list + ")" + (condition->empty() ? "" : " WHERE " + *condition)});
  }

  std::string column_list(const Schema& table, const std::vector<std::string>& names) const {
    std::string list;
    for (const auto& name : names) {
      const auto* column = find_in_any_case(table, name);
      list += (list.empty() ? "" : ", ") + pair_.quote(column ? column->name : name);
    }
    return list;
  }

  const Neighbours::Parent* find_parent(const std::string& name) const {
    if (neighbours_.parents.contains(name)) return &neighbours_.parents.at(name);
    for (const auto& [other, parent] : neighbours_.parents)
      if (runtime::in_lower_case(other) == runtime::in_lower_case(name)) return &parent;
    return nullptr;
  }

  void add_foreign_key(const Rule& rule, const Column& column) {
    const auto& reference = rule.parent;
    const auto* parent = find_parent(display_name(reference.schema, reference.table));
    if (!parent) return omit(kWithoutParent, rule);
    if (!dialect_.has_set_default && reference.actions.contains("SET DEFAULT")) return omit("foreign keys", rule);
    if (reference.is_deferred && !dialect_.has_deferred_keys) omit_part("the deferral of foreign keys", rule);
    const auto& referenced = reference.columns.empty() ? parent->definition.key : reference.columns;
    auto sql = "FOREIGN KEY (" + column_list(pair_.mirror, rule.columns) + ") REFERENCES " + parent->sql + " (" +
               column_list(parent->definition, referenced) + ")" + reference.actions;
    // Django defers its foreign keys in every database that can, and its fixtures and deletes depend on that.
    const bool is_deferred = reference.is_deferred || object_text(pair_.source, kFrameworkKind) == "django";
    if (is_deferred && dialect_.has_deferred_keys) sql += " DEFERRABLE INITIALLY DEFERRED";
    plan_.objects.push_back({rule.kind,
                             free_name(rule.name, column.name, "_fkey", dialect_.has_global_constraint_names), sql});
  }

  const TablePair& pair_;
  Neighbours& neighbours_;
  const std::string& table_ = pair_.mirror.table;
  const Dialect& dialect_ = dialect_of(pair_.mirror.engine);
  const Structure structure_ = Structure::of(pair_.source);
  std::set<std::string> own_names_;
  TablePlan plan_;
};

}  // namespace

TablePlan TablePlan::of(const TablePair& pair, Neighbours& neighbours) { return TablePlanner(pair, neighbours).plan(); }

bool awaits_parent(const Omissions& omissions) {
  return std::ranges::count(omissions, kWithoutParent, &NativeObject::kind) > 0;
}

core::Diagnostic omission_warning(const NativeObject& omission) {
  return {"definition-incomplete"_code, "the mirror cannot express " + omission.name + " " + omission.definition,
          "add an equivalent before a cut-over"};
}

std::string bounded_name(const std::string& name) {
  constexpr std::size_t kMaxBytes = 63, kDigestDigits = 8;
  if (name.size() <= kMaxBytes) return name;
  auto end = kMaxBytes - kDigestDigits - 1;
  while (end > 0 && (name[end] & 0xc0) == 0x80) --end;
  return name.substr(0, end) + "_" + std::to_string(runtime::murmur64(name)).substr(0, kDigestDigits);
}

}  // namespace flexi::tables
