// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/excluded_columns.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "apps/flows/endpoints.hpp"
#include "apps/sync/table_choices.hpp"
#include "connectors/mysql/read/denied_columns.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "engine/field_edits.hpp"
#include "tables/masks/column_patterns.hpp"
#include "tables/schema.hpp"

namespace flexi::apps {

using core::Result;

namespace {

class Exclusion {
 public:
  Exclusion(SourceParts& source, const std::string& text, const std::string& alias)
      : source_(source), text_(text), alias_(alias), column_(text) {
    // Either name may have a dot.
    for (auto dot = text.find('.'); dot != text.npos; dot = text.find('.', dot + 1)) {
      pattern_ = text.substr(0, dot);
      if (!names_table()) continue;
      column_ = text.substr(dot + 1);
      return;
    }
    pattern_ = "*";
  }

  Result<void> apply() {
    if (tables::is_column_pattern(column_)) return apply_pattern();
    std::vector<SourcePart*> lacking, undescribed;
    for (auto& part : source_.parts) {
      if (!concerns(part)) continue;
      if (part.schema.columns.empty()) undescribed.push_back(&part);
      else if (has_column(part.schema)) add_to(part);
      else lacking.push_back(&part);
    }
    FLEXI_TRY(add_to_denied(lacking));
    if (!is_used_) is_used_ = std::ranges::any_of(source_.skipped, std::bind_front(&Exclusion::is_for_skipped, this));
    FLEXI_TRY(add_to_undescribed(undescribed));
    // A job's exclusion may be for a table that this run leaves out.
    for (const auto& table : source_.catalog) {
      const auto name = tables::display_name(table.schema, table.table);
      const bool is_synced =
          std::ranges::any_of(source_.parts, [&name](auto& part) { return part.input.name == name; });
      if (!is_synced && concerns(table)) is_used_ |= has_column(table) || name == pattern_;
    }
    if (is_used_) return core::ok();
    return core::invalid_argument("--exclude-column " + text_ + " matches no column of the source" +
                                  drivers::suggestion(column_, known_));
  }

 private:
  /// It need not match, because it is also meant for future columns.
  Result<void> apply_pattern() {
    if (column_ == text_ && text_.contains('.'))
      return core::invalid_argument("--exclude-column " + text_ + " matches no table of the source");
    for (auto& part : source_.parts) {
      if (!concerns(part)) continue;
      if (part.schema.columns.empty()) part.input.excluded.push_back(column_);
      for (const auto& column : part.schema.columns)
        if (engine::excludes_field(column_, column.name)) part.input.excluded.push_back(column.name);
    }
    return core::ok();
  }

  bool concerns(const rows::Schema& table) const {
    return tables::Selection::matches(pattern_, table.schema, table.table);
  }
  bool concerns(const SourcePart& part) const {
    const auto is_named = [this](const std::string& name) { return tables::Selection::matches(pattern_, "", name); };
    return pattern_ == alias_ || is_named(part.input.name) || concerns(part.schema) ||
           std::ranges::any_of(source_.ancestors_of(part.input.name), is_named);
  }

  bool names_table() const {
    const auto is_named = [this](const auto& table) { return concerns(table); };
    return std::ranges::any_of(source_.parts, is_named) || std::ranges::any_of(source_.skipped, is_named) ||
           std::ranges::any_of(source_.catalog, is_named);
  }

  bool is_column(const std::string& name) {
    known_.insert(name);
    return engine::is_same_field(name, column_);
  }

  bool has_column(const rows::Schema& table) {
    return std::ranges::any_of(table.columns, [this](auto& column) { return is_column(column.name); });
  }

  bool has_field(const TableFields& fields) {
    return std::ranges::any_of(fields.names, std::bind_front(&Exclusion::is_column, this));
  }

  bool is_for_skipped(const SourcePart& part) {
    return concerns(part) && (part.input.name == pattern_ || has_field(fields_of_tables({&part, 1})));
  }

  void add_to(SourcePart& part) {
    part.input.excluded.push_back(column_);
    is_used_ = true;
  }

  Result<void> add_to_denied(const std::vector<SourcePart*>& parts) {
    std::vector<drivers::Endpoint> addresses;
    for (const auto* part : parts) {
      FLEXI_TRY(addresses.emplace_back(), drivers::Endpoint::parse(part->url));
    }
    if (parts.empty() || connector_of(addresses.front())->schemes.front() != "mysql") return core::ok();
    FLEXI_TRY(const auto is_denied, connectors::mysql::find_denied_column(addresses, column_));
    for (std::size_t i = 0; i < parts.size(); ++i)
      if (is_denied[i]) add_to(*parts[i]);
    return core::ok();
  }

  /// The engine checks a single table while it reads that. Of several, the first rows must show the column.
  Result<void> add_to_undescribed(const std::vector<SourcePart*>& parts) {
    for (auto* part : parts) part->input.excluded.push_back(column_);
    if (parts.empty() || is_used_) return core::ok();
    if (parts.size() == 1) {
      parts.front()->input.required_exclusions.push_back(column_);
      is_used_ = true;
      return core::ok();
    }
    if (parts.back()->input.child)
      return core::invalid_argument("with child tables, --exclude-column must name one table, as in comments.email");
    std::vector<SourcePart> sampled;
    for (const auto* part : parts) sampled.push_back(*part);
    const auto fields = fields_of_tables(sampled);
    is_used_ = has_field(fields);
    if (!is_used_ && fields.failure) return *fields.failure;
    return core::ok();
  }

  SourceParts& source_;
  const std::string &text_, &alias_;
  std::string pattern_, column_;
  std::set<std::string> known_;  ///< the columns that it has seen
  bool is_used_ = false;
};

}  // namespace

Result<void> exclude_columns(SourceParts& source, const tables::Names& given, const std::string& alias) {
  for (const auto& text : given) {
    FLEXI_TRY(Exclusion(source, text, alias).apply());
  }
  // The order of the flags must not cause a full read.
  for (auto& part : source.parts) {
    const std::set<std::string> distinct(part.input.excluded.begin(), part.input.excluded.end());
    part.input.excluded.assign(distinct.begin(), distinct.end());
  }
  return core::ok();
}

}  // namespace flexi::apps
