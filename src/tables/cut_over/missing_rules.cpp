// SPDX-License-Identifier: Apache-2.0
#include "tables/cut_over/missing_rules.hpp"

#include <algorithm>
#include <set>

#include "runtime/config/typed_values.hpp"
#include "tables/cut_over/moved_tables.hpp"
#include "tables/structure/rule_shape.hpp"

namespace flexi::tables {

namespace {

std::string column_list_of(const RuleShape& shape) {
  return "(" + listed({shape.columns.begin(), shape.columns.end()}) + ")";
}

/// The columns that ignore case only in the source, in lower case. In MySQL nearly all do, whether or not the
/// application relies on it, so only SQLite's explicit NOCASE counts.
std::set<std::string> columns_losing_nocase(const Schema& source, const Schema& mirror) {
  std::set<std::string> names;
  if (source.engine != "sqlite" || mirror.engine != "postgresql") return names;
  const auto structure = Structure::of(source);
  for (const auto& column : source.columns) {
    const auto* own = find_in_any_case(mirror, column.name);
    if (!own || own->type != Type::text || !structure.has(Rule::Kind::ignores_case, column.name)) continue;
    if (!own->native_type.ends_with("citext") && !own->native_type.contains(" COLLATE "))
      names.insert(runtime::in_lower_case(column.name));
  }
  return names;
}

bool compares_any_of(const RuleShape& key, const std::set<std::string>& names) {
  return std::ranges::any_of(whole_columns(key), [&names](auto& name) { return names.contains(name); });
}

/// Whether the mirror accepts 'A' beside 'a', which this key of the source refuses.
bool is_weakened_key(const RuleShape& wanted, const std::vector<RuleShape>& present,
                     const std::set<std::string>& nocase) {
  if (wanted.rule.kind != Rule::Kind::unique || !compares_any_of(wanted, nocase)) return false;
  return std::ranges::none_of(present, [&](auto& own) {
    return satisfies(own, wanted) && !compares_any_of(own, nocase);
  });
}

/// A key implies NOT NULL, and a boolean or enum type the list of values that another engine checks.
bool is_implied(const RuleShape& wanted, const Schema& source, const Schema& mirror) {
  const auto* column = wanted.columns.size() == 1 ? find_in_any_case(mirror, *wanted.columns.begin()) : nullptr;
  if (!column) return false;
  if (wanted.rule.kind == Rule::Kind::required) return std::ranges::count(mirror.key, column->name) > 0;
  if (wanted.rule.kind != Rule::Kind::check || source.engine == mirror.engine) return false;
  return (column->type == Type::boolean || column->type == Type::other) &&
         std::ranges::count(wanted.rule.expression, std::string_view("in"), &DdlToken::keyword) > 0;
}

void add_missing(const RuleShape& shape, MissingRules& missing) {
  using Kind = Rule::Kind;
  const auto& rule = shape.rule;
  const auto columns = column_list_of(shape);
  switch (rule.kind) {
    case Kind::required: return missing.constraints.push_back("NOT NULL " + columns);
    case Kind::unique: return missing.constraints.push_back("UNIQUE " + columns);
    case Kind::check: return missing.constraints.push_back("CHECK (" + written_text(rule.expression) + ")");
    case Kind::foreign_key:
      return missing.constraints.push_back("FOREIGN KEY " + columns + " REFERENCES " + rule.parent.table);
    case Kind::default_value: return missing.others.push_back("DEFAULT " + columns);
    case Kind::computed: return missing.others.push_back("GENERATED " + columns);
    case Kind::index: return missing.others.push_back("INDEX " + columns);
    case Kind::other: return missing.others.push_back(rule.name.empty() ? rule.written : rule.name);
    default: return;
  }
}

}  // namespace

MissingRules MissingRules::of(const Schema& source, const Schema& mirror) {
  MissingRules missing;
  auto present = shapes_of(mirror);
  const auto nocase = columns_losing_nocase(source, mirror);
  for (const auto& wanted : shapes_of(source)) {
    const auto found = std::ranges::find_if(present, [&wanted](auto& own) { return satisfies(own, wanted); });
    if (found == present.end()) {
      if (!is_implied(wanted, source, mirror)) add_missing(wanted, missing);
      continue;
    }
    if (is_weakened_key(wanted, present, nocase))
      missing.constraints.push_back("UNIQUE " + column_list_of(wanted) +
                                    " with NOCASE (use the type citext, or a unique index on lower())");
    if (wanted.is_validated() && !found->is_validated())
      missing.constraints.push_back("validation of " + found->rule.name);
    if (wanted.rule.kind == Rule::Kind::check) present.erase(found);  // a column may have several
  }
  return missing;
}

}  // namespace flexi::tables
