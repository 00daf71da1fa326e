// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/table_choices.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "apps/flows/mirrors/binary_comparisons.hpp"
#include "apps/flows/mirrors/mask_coverage.hpp"
#include "apps/flows/mirrors/mask_rules.hpp"
#include "apps/flows/mirrors/table_rules.hpp"
#include "apps/flows/read_source.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "engine/field_edits.hpp"
#include "engine/input_columns.hpp"
#include "expressions/lexer.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/masks/column_patterns.hpp"
#include "tables/similar_name.hpp"
#include "tables/structure/mirror_options.hpp"

namespace flexi::apps {

using core::Result;

namespace {

/// Only the columns of SQL tables are known before they are read.
bool may_have_column(const SourcePart& part, const std::string& name) {
  const auto& columns = part.schema.columns;
  return columns.empty() || tables::find_similar_name(columns, name, &rows::Column::name) != nullptr;
}

/// By the first rows of a file.
bool may_have_field(const SourcePart& part, const std::string& name) {
  const auto fields = fields_of_tables({&part, 1}).names;
  return fields.empty() || tables::find_name(fields, name, std::identity()) != nullptr;
}

/// Whether the step has the name as `$.name =`, or after `AS` or `to`.
bool may_make_field(const std::string& step, const std::string& name) {
  const auto tokens = expressions::tokenize(step);
  if (!tokens || tokens.value().front().is("where") || tokens.value().front().is("remove")) return false;
  const auto& all = tokens.value();
  for (std::size_t i = 1; i < all.size(); ++i) {
    const auto& path = all[i].path.segments;
    const bool has_name = path.size() == 1 ? path.front().name == name : all[i].text == name;
    if (has_name && (all[i - 1].is("as") || all[i - 1].is("to") || (i + 1 < all.size() && all[i + 1].is("="))))
      return true;
  }
  return false;
}

/// Those of the row itself, and not the members within them.
tables::Names fields_in(const std::set<std::string>& conditions) {
  tables::Names names;
  for (const auto& condition : conditions) {
    const auto tokens = expressions::tokenize(condition);
    if (!tokens) continue;  // the step reports it
    for (const auto& token : tokens.value())
      if (const auto& path = token.path.segments; !path.empty() && !path.front().index)
        names.push_back(path.front().name);
  }
  return names;
}

bool may_gain_column(const SourcePart& part, const std::string& name,
                     const services::broker::CustomActionOptions& action) {
  const auto makes_it = [&name](const std::string& step) { return may_make_field(step, name); };
  for (const auto& [section, table] : action.job.tables)
    if (table.name_or(section) == part.input.name && std::ranges::any_of(table.steps, makes_it)) return true;
  return action.job.partition.starts_with(name + "=") || std::ranges::any_of(action.steps, makes_it);
}

/// Gives the known columns their masks by name. A mask that only accepts its column is left out, unless it overrides
/// another, so that the column keeps its type, and later runs need not repeat that mask.
/// @param shared those of all tables, and of its ancestors
Masks masks_of_part(const SourcePart& part, const Masks& all, const Masks& shared) {
  const bool has_columns = !part.schema.columns.empty();
  auto masks = all;
  masks.merge(masks_of_columns(all,
                               has_columns ? names_of_columns(part.schema) : part.input.key.value_or(tables::Names())));
  std::erase_if(masks, [&](const auto& mask) {
    const auto& [name, expression] = mask;
    if (has_columns && tables::is_column_pattern(name) && !part.schema.find(name)) return true;
    const auto is_overridden = [&](const auto& other) {
      const bool applies =
          engine::is_same_field(other.first, name) || (!has_columns && tables::pattern_matches(other.first, name));
      return applies && !keeps_value(other.first, other.second, RowPlace::root);
    };
    return keeps_value(name, expression, RowPlace::root) && std::ranges::none_of(all, is_overridden) &&
           std::ranges::none_of(shared, is_overridden);
  });
  return masks;
}

class TableChoices {
 public:
  TableChoices(SourceParts& source, const services::broker::JobOptions& job, const std::string& alias)
      : source_(source), alias_(alias) {
    for (const auto& part : source.parts) names_.insert(part.input.name);
    for (const auto& part : source.skipped) names_.insert(part.input.name);
    for (const auto& table : source.catalog) names_.insert(tables::display_name(table.schema, table.table));
    for (const auto& [section, table] : job.tables)
      if (table.has_query()) names_.insert(table.name_or(section));
    if (!alias.empty()) names_.insert(alias);
  }

  Result<void> apply_keys(tables::Names given, const services::broker::CustomActionOptions& action) {
    // A setting's text is divided at its commas.
    if (const auto all = tables::comma_separated(given); given.size() > 1 && !all.contains(':')) given = {all};
    return for_each_choice("--key", given, [&](SourcePart& part, const std::string& text, bool names_table) {
      if (part.input.child && !names_table) return false;
      const auto key = text == "none" ? tables::Names() : runtime::parse_list(text);
      const auto is_there = [&](const std::string& name) {
        return may_have_column(part, name) || may_gain_column(part, name, action);
      };
      const bool applies = names_table || source_.is_one_table() || std::ranges::all_of(key, is_there);
      if (applies) part.input.key = key;
      return applies;
    });
  }

  Result<void> apply_cursors(const services::broker::CustomActionOptions& action) {
    return for_each_choice("--cursor", action.job.cursor, [&](SourcePart& part, const std::string& column, bool) {
      part.input.cursor = column == "none" ? "" : column;
      part.input.requires_cursor = source_.is_one_table();  // so the engine checks a file
      if (column != "none" && part.input.has_files() && !part.input.requires_cursor)
        return may_gain_column(part, column, action) || may_have_field(part, column);
      return column == "none" || may_have_column(part, column);
    });
  }

  Result<void> apply_rules(const tables::Names& masks, const tables::Names& filters) {
    const auto only_table = source_.parts.size() == 1 ? source_.parts.front().input.name : "";
    FLEXI_TRY(auto by_table, RowRules::parse(masks, filters, only_table));
    const auto common = by_table[steps::kEveryTable];
    by_table.erase(steps::kEveryTable);
    for (const auto& [table, rules] : by_table)
      if (!names_.contains(table)) return unknown_table("a mask or filter", table);
    FLEXI_TRY(check_common_masks(common));
    for (auto& part : source_.parts) {
      auto& input = part.input;
      RowRules own;
      for (const auto& name : {input.name, alias_})
        if (by_table.contains(name)) own.add(by_table.at(name));
      FLEXI_TRY(check_columns(part, "a filter", fields_in(own.conditions)));
      RowRules shared;
      for (const auto& ancestor : source_.ancestors_of(input.name))
        if (by_table.contains(ancestor)) shared.add({.masks = by_table.at(ancestor).masks});
      shared.add(common);
      if (source_.is_one_table()) own.add(shared);
      const auto is_excluded = [&input](auto& mask) { return tables::has_name(input.excluded, mask.first); };
      for (const auto& mask : own.masks)
        if (!is_excluded(mask) && !tables::is_column_pattern(mask.first)) input.required_masks.push_back(mask.first);
      FLEXI_TRY(check_columns(part, "a mask", input.required_masks));
      own.add(shared);
      input.decisions = decisions_of(own.masks, {}, RowPlace::root);
      own.masks = masks_of_part(part, own.masks, shared.masks);
      std::erase_if(own.masks, is_excluded);
      for (const auto& mask : own.masks) input.masks.push_back(mask.first);
      // A table without a masked column needs no step.
      std::erase_if(own.masks,
                    [&part](auto& mask) { return !part.schema.columns.empty() && !part.schema.find(mask.first); });
      input.steps = own.steps();
      input.keeps_keys = own.conditions.empty();
      for (const auto& step : input.steps) {
        FLEXI_TRY(refuse_binary_comparisons(part.schema, step, 1));
      }
    }
    if (!masks.empty()) find_masked_originals(by_table);
    return check_masks_of_heirs(by_table);
  }

  Result<void> apply_steps(const std::map<std::string, services::broker::JobTableOptions>& sections) {
    for (const auto& [section, table] : sections) {
      const auto& name = table.name_or(section);
      if (!names_.contains(name)) return unknown_table("tables." + section, name);
      for (auto& part : source_.parts)
        if (name == part.input.name || name == alias_) add_steps(part.input, table.steps);
    }
    return core::ok();
  }

 private:
  /// @return whether the choice applies to it
  using Choose = std::function<bool(SourcePart&, const std::string& value, bool names_table)>;

  core::Error unknown_table(const std::string& subject, const std::string& table) const {
    return core::invalid_argument(subject + " names the table " + table + ", which the source does not have" +
                                  drivers::suggestion(table, names_));
  }

  /// "VALUE" is for all tables, and "TABLE:VALUE" overrides it.
  Result<void> for_each_choice(const std::string& flag, tables::Names given, const Choose& choose) {
    const auto is_general = [](const std::string& text) { return !text.contains(':'); };
    if (std::ranges::count_if(given, is_general) > 1)
      return core::invalid_argument(flag + " is given twice: name each one's table, as in orders:id" +
                                    (flag == "--key" ? ", or separate the columns of one key by commas" : ""));
    std::ranges::stable_partition(given, is_general);
    for (const auto& text : given) {
      const auto colon = text.find(':');
      const auto pattern = is_general(text) ? "*" : text.substr(0, colon), value = text.substr(colon + 1);
      if (value.empty()) return core::invalid_argument(flag + " " + text + " names no column");
      const auto matches = [&](const SourcePart& part) {
        return pattern == alias_ || tables::Selection::matches(pattern, "", part.input.name);
      };
      bool has_tables = false, is_used = false;
      for (auto& part : source_.parts) {
        if (!matches(part)) continue;
        has_tables = true;
        is_used |= choose(part, value, !is_general(text));
      }
      const auto is_for = [&](SourcePart& part) {
        return is_general(text) ? choose(part, value, false) : matches(part);
      };
      if (is_used || std::ranges::any_of(source_.skipped, is_for)) continue;
      if (is_general(text))
        return core::invalid_argument(flag + ": no table has " + text + " (for one table, write TABLE:COLUMN)");
      if (has_tables) return core::invalid_argument(flag + ": " + pattern + " has no column " + value);
      if (!names_.contains(pattern)) return unknown_table(flag, pattern);
    }
    return core::ok();
  }

  /// @param subject that names them
  static Result<void> check_columns(const SourcePart& part, const std::string& subject, const tables::Names& names) {
    std::set<std::string> known;
    for (const auto& column : part.schema.columns) known.insert(column.name);
    for (const auto& name : names)
      if (!known.empty() && !known.contains(name))
        return core::invalid_argument(subject + " names the column \"" + name + "\", which the table " +
                                      part.input.name + " does not have" + drivers::suggestion(name, known));
    return core::ok();
  }

  /// A misspelt one would mask nothing. The engine checks those of a single table.
  Result<void> check_common_masks(RowRules common) const {
    if (common.masks.empty() || source_.is_one_table()) return core::ok();
    if (source_.parts.back().input.child)
      return core::invalid_argument("with child tables, each mask must name its table, as in comments.email=NULL");
    std::erase_if(common.masks, [](auto& mask) { return tables::is_column_pattern(mask.first); });
    if (common.masks.empty()) return core::ok();
    auto fields = fields_of_tables(source_.parts);
    if (fields.failure) return *fields.failure;
    const auto is_found = [&fields](auto& mask) { return fields.names.contains(mask.first); };
    if (!std::ranges::all_of(common.masks, is_found)) fields.names.merge(fields_of_tables(source_.skipped).names);
    for (const auto& [column, expression] : common.masks)
      if (!fields.names.contains(column))
        return core::invalid_argument("a mask names the column \"" + column + "\", which no table has" +
                                      drivers::suggestion(column, fields.names));
    return core::ok();
  }

  /// The rows of a table that is not synced are among those of its nearest ancestor that is.
  Result<void> check_masks_of_heirs(const std::map<std::string, RowRules>& by_table) const {
    const auto find_part = [this](const std::string& name) {
      return std::ranges::find(source_.parts, name, [](const SourcePart& part) { return part.input.name; });
    };
    for (const auto& [table, rules] : by_table) {
      auto holder = find_part(table);
      if (holder != source_.parts.end()) continue;
      for (const auto& ancestor : source_.ancestors_of(table))
        if (holder == source_.parts.end()) holder = find_part(ancestor);
      if (holder == source_.parts.end()) continue;
      const auto hidden = decisions_of(rules.masks, {}, RowPlace::root);
      const auto& input = holder->input;
      for (const auto& column : names_of_columns(holder->schema))
        if (hidden.hides(column) && !input.decisions.covers(column) && !tables::has_name(input.excluded, column))
          return core::invalid_argument(fmt::format("{0} has the rows of {1}, but not the mask of {1}.{2}: sync {1} "
                                                    "too, or mask {0}.{2}",
                                                    input.name, table, column));
    }
    return core::ok();
  }

  void find_masked_originals(const std::map<std::string, RowRules>& by_table) {
    MaskCoverage coverage;
    for (const auto& [table, rules] : by_table) {
      coverage.uses[table].filters = !rules.conditions.empty();
      for (const auto& mask : rules.masks) coverage.uses[table].masked.insert(mask.first);
    }
    TablesByName all;
    for (auto table : source_.catalog) {
      table.table = tables::display_name(table.schema, table.table);
      for (const auto& name : source_.ancestors_of(table.table))
        table.objects.push_back({.kind = kAncestorKind, .name = name, .definition = {}});
      if (table.document.empty()) all[table.table] = table;
    }
    for (auto& part : source_.parts)
      if (all.contains(part.input.name))
        part.input.masked_original = coverage.original_of(all.at(part.input.name), all);
  }

  SourceParts& source_;
  const std::string& alias_;
  std::set<std::string> names_;
};

bool casts_column(const tables::Cast& cast, const std::string& name, const rows::Schema& table) {
  return std::ranges::any_of(table.columns, [&](auto& column) {
    return cast.rank_in_rows(name, &table, column.name) > 0;
  });
}

bool may_apply(const tables::Cast& cast, const SourcePart& part) {
  if (!part.schema.columns.empty()) return casts_column(cast, part.input.name, part.schema);
  return cast.rank_in_rows(part.input.name, &part.schema, cast.subject.substr(cast.subject.rfind('.') + 1)) > 0;
}

/// Whether it names a table of the source, which this run may leave out.
bool names_listed_table(const tables::Cast& cast, const SourceParts& source) {
  return std::ranges::any_of(source.catalog, [&cast](const rows::Schema& table) {
    const auto name = tables::display_name(table.schema, table.table);
    return cast.subject.starts_with(name + ".") && casts_column(cast, name, table);
  });
}

}  // namespace

void add_steps(engine::SyncInput& input, const tables::Names& steps) {
  input.steps.insert(input.steps.end(), steps.begin(), steps.end());
  input.keeps_keys &= std::ranges::all_of(steps, [](const std::string& step) { return step.starts_with("remove "); });
}

Result<void> apply_table_choices(SourceParts& source, const services::broker::CustomActionOptions& action,
                                 const std::string& alias) {
  TableChoices choices(source, action.job, alias);
  FLEXI_TRY(choices.apply_keys(action.job.key, action));
  FLEXI_TRY(choices.apply_cursors(action));
  FLEXI_TRY(choices.apply_rules(action.masks, action.where));
  return choices.apply_steps(action.job.tables);
}

TableFields fields_of_tables(std::span<const SourcePart> parts) {
  constexpr std::uint64_t kSampledRows = 1'000;
  engine::ColumnNames fields;
  rows::RowParser parser;
  const auto add_fields = [&](const core::Record& record, const core::Origin&) -> Result<void> {
    fields.add_record(parser, {.value = record.value_bytes()});
    return core::ok();
  };
  const auto sample = [&](const SourcePart& part) -> Result<void> {
    FLEXI_TRY(const auto opened, part.open());
    return read_opened_source(*opened, {.visit = add_fields, .limit = kSampledRows});
  };
  std::optional<core::Error> failure;
  for (const auto& part : parts) {
    for (const auto& column : part.schema.columns) fields.names.insert(column.name);
    if (!part.schema.columns.empty() || part.input.kind == engine::SyncInput::Kind::pipe) continue;
    if (const auto sampled = sample(part); !sampled && !failure) failure = sampled.error();
  }
  return {.names = std::move(fields.names), .failure = std::move(failure)};
}

Result<std::vector<std::string>> casts_of_parts(const SourceParts& source, const std::vector<std::string>& casts) {
  FLEXI_TRY(const auto parsed, tables::Cast::parse(tables::comma_separated(casts)));
  std::vector<std::string> options(source.parts.size());
  for (const auto& cast : parsed) {
    // Otherwise it is for a field that a step adds, or each table reports it.
    const auto applies = std::bind_front(may_apply, cast);
    const bool has_table = std::ranges::any_of(source.parts, applies) || std::ranges::any_of(source.skipped, applies) ||
                           names_listed_table(cast, source);
    for (std::size_t i = 0; i < options.size(); ++i)
      if (!has_table || may_apply(cast, source.parts[i]))
        options[i] += (options[i].empty() ? "" : ",") + cast.subject + "=" + cast.type;
  }
  return options;
}

}  // namespace flexi::apps
