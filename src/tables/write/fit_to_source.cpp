// SPDX-License-Identifier: Apache-2.0
#include "tables/write/fit_to_source.hpp"

#include <algorithm>
#include <utility>

#include "drivers/endpoint/lasting_error.hpp"
#include "rows/data_type.hpp"
#include "runtime/config/typed_values.hpp"
#include "tables/column_renames.hpp"
#include "tables/structure/structure.hpp"
#include "tables/write/mirror_structure.hpp"
#include "tables/write/own_forms.hpp"

namespace flexi::tables {

using core::Result;

namespace {

class MirrorMigration {
 public:
  MirrorMigration(TableStore& store, const WriteOptions& options, const std::string& name, const Schema& source)
      : store_(store), options_(options), name_(name), source_(source) {}

  Result<void> run(bool is_snapshot, std::string_view action, const drivers::changes::DivergenceDetector& divergence) {
    FLEXI_TRY(store_.lock_definition(name_));
    FLEXI_TRY(table_, store_.describe(name_));
    if (table_.exists()) {
      FLEXI_TRY(entry_, store_.load_entry(name_));
    } else if (!is_snapshot) {
      return drivers::lasting_error(
          drivers::changes::with_restart_advice("it is missing, and only a snapshot can create it with all its rows:"));
    }
    if (!table_.exists()) style_of_new_table().store(entry_.definition);
    const auto flow = owner_name(action, source_);
    if (is_snapshot) {
      FLEXI_TRY(claim(flow));
    }
    const bool is_same_source = owner_name(action, entry_.definition) == flow;
    const bool leads = entry_.ownership.owner == flow || is_same_source || entry_.definition.columns.empty();
    choose_style(is_snapshot);
    if (leads && style_.is_whole && changes_columns()) {
      FLEXI_TRY(MirrorStructure(store_).strip(name_, entry_));
      FLEXI_TRY(table_, store_.describe(name_));
    }
    if (is_same_source) {
      FLEXI_TRY(follow_renames());
    }
    const auto former = leads ? entry_.definition : Schema();
    FLEXI_TRY(alter(former));

    for (const auto& column : former.columns)
      if (is_same_source && column.number != -1 && !source_.find(column.name) && table_.find(column.name))
        divergence.note_dropped_column(name_, column.name);
    for (const auto& column : source_.columns)
      if (!column.generated.empty() && !table_.find_similar(column.name))
        divergence.note_omitted_column(name_, column.name);
    if (leads) {
      // So that dropped ones are also remembered for a source without numbers.
      for (auto& column : entry_.definition.columns) column.number = -1;
      entry_.definition = with_dropped_columns(source_, entry_.definition);
      if (style_.is_whole) entry_.definition.objects = MirrorStructure::redefined(former, source_);
      style_.store(entry_.definition);
      FLEXI_TRY(choose_own_forms(former));
    }
    return store_.save_entry(name_, entry_);
  }

 private:
  TableStyle style_of_new_table() const {
    const bool is_alone = options_.table.empty() && !options_.clear.never_clears();
    const auto traits = store_.traits();
    return {.is_whole = store_.structure() && is_alone && source_.document.empty(),
            .lower_case = options_.mirror.lower_case,
            .has_nearest_types = traits.enforces_sizes && source_.engine != traits.engine};
  }

  void choose_style(bool is_snapshot) {
    style_ = TableStyle::stored_in(entry_.definition);
    style_.is_adopted |= table_.exists() && entry_.definition.columns.empty() && !style_.is_whole;
    if (is_snapshot && is_cleared_ && !options_.mirror.cast.empty()) style_.cast = options_.mirror.cast;
  }

  Result<void> choose_own_forms(const Schema& former) {
    if (!style_.is_adopted || table_.columns.front().rules.typing != Typing::dynamic) return core::ok();
    auto convention = object_text(former, kOwnFormsKind);
    if (is_cleared_) {
      FLEXI_TRY(convention, find_own_forms(store_));
    }
    if (!convention.empty()) set_object(entry_.definition, {kOwnFormsKind, "", convention});
    return core::ok();
  }

  /// Other than by adding some.
  bool changes_columns() const {
    const auto& former = entry_.definition;
    const auto differs = [this](const Column& column) {
      const auto* now = source_.find(column.name);
      return now ? *now != column : column.number != -1;
    };
    return table_.exists() && (former.key != source_.key || TableStyle::stored_in(former).cast != style_.cast ||
                               std::ranges::any_of(former.columns, differs));
  }

  Result<void> alter(Schema former) {
    FLEXI_TRY(const auto casts, Cast::parse(style_.cast));
    const bool has_same_casts = TableStyle::stored_in(former).cast == style_.cast;
    auto alteration = alteration_since(former);
    // SQLite's common types follow its values, and one bad value must not change a column of the user's.
    std::erase_if(alteration.columns, [&](auto& change) {
      const bool is_fixed = style_.is_adopted || (has_same_casts && !cast_type(casts, source_, change.wanted).empty());
      return change.existing && is_fixed && !alteration.replaces_key &&
             former.find(change.wanted.name)->native_type == change.wanted.native_type;
    });
    const auto has_new_declaration = [&former](auto& change) {
      return !change.existing || former.find(change.wanted.name)->native_type != change.wanted.native_type;
    };
    if (style_.is_adopted && !former.columns.empty())
      style_.has_chosen_types |= std::ranges::any_of(alteration.columns, has_new_declaration);
    if (style_.has_nearest_types && source_.engine != store_.traits().engine) {
      if (has_same_casts) std::erase_if(alteration.columns, [&](auto& change) { return is_kept(change, former); });
      choose_nearest_types(alteration);
    }
    for (auto& change : alteration.columns)
      if (const auto cast = cast_type(casts, source_, change.wanted); !cast.empty()) change.set_cast(cast);
    auto source = source_;
    style_.apply_case(source);
    style_.apply_case(former);
    alteration.source = &source;
    alteration.key = source.key;
    for (auto& change : alteration.columns) change.wanted.name = in_style(change.wanted.name);
    return store_.alter(table_, alteration);
  }

  /// Whether neither its type nor its place in the key has changed on the source.
  bool is_kept(const Alteration::ColumnChange& change, const Schema& former) const {
    const auto& column = change.wanted;
    const auto* before = change.existing ? former.find(column.name) : nullptr;
    if (!before || before->number < 0) return false;
    const bool is_in_key =
        std::ranges::count(former.key, column.name) + std::ranges::count(source_.key, column.name) > 0;
    return before->type == column.type && before->is_array == column.is_array &&
           before->native_type == column.native_type && (!is_in_key || former.key == source_.key);
  }

  void choose_nearest_types(Alteration& alteration) const {
    const auto structure = Structure::of(source_);
    for (auto& change : alteration.columns) {
      auto& type = change.nearest.emplace(NearestType::of(source_, structure, change.wanted)).type;
      if (!change.existing || is_cleared_) continue;
      // Its rows may have needed a wider type than the source's.
      const auto held = change.existing->limited_type.value_or(rows::DataType::widest(change.existing->rules.type));
      type = rows::covering_type(held, type).value_or(type);
    }
  }

  std::string in_style(const std::string& name) const {
    return style_.lower_case ? runtime::in_lower_case(name) : name;
  }

  Result<void> claim(const std::string& flow) {
    auto& ownership = entry_.ownership;
    bool is_filled = false;
    if (table_.exists()) {
      FLEXI_TRY(is_filled, store_.has_rows(name_));
    }
    const bool has_written = ownership.owner == flow || ownership.other_writer == flow;
    if (is_filled && has_written && source_.key.empty() && options_.clear.never_clears())
      return drivers::lasting_error("it has no key, so a new snapshot would repeat its rows. To fix it: " +
                                    store_.clear_statement(name_));
    FLEXI_TRY(const bool clears, claim_table("it", flow, !is_filled, options_.clear, ownership));
    is_cleared_ = clears || !is_filled;
    if (clears) return store_.clear(name_);
    if (!table_.exists()) return store_.save_entry(name_, entry_);  // replaces that of a table which was dropped
    return core::ok();
  }

  Result<void> follow_renames() {
    Schema names;
    for (const auto& column : table_.columns) names.columns.push_back({.name = column.name});
    const bool has_run = !entry_.renaming_from.empty() && entry_.renaming_from != names.str();
    if (has_run) {
      FLEXI_TRY(names, Schema::parse(entry_.renaming_from));
    }
    TableDefinition earlier{.name = name_, .fold = table_.fold};
    for (const auto& column : names.columns) earlier.columns.push_back({.name = column.name});
    const auto existed = [&earlier](std::string_view name) { return earlier.find(name) != nullptr; };
    auto renamed = entry_.definition;
    auto renames = plan_renames(renamed, source_, is_cleared_, existed);
    for (auto& [from, to] : renames) to = in_style(to);
    if (renames.empty() && entry_.renaming_from.empty()) return core::ok();
    if (!has_run && !renames.empty()) {
      FLEXI_TRY(rename(renames, names));
    }
    entry_.definition = std::move(renamed);
    entry_.renaming_from.clear();
    return store_.save_entry(name_, entry_);
  }

  Result<void> rename(const TableStore::Renames& renames, const Schema& former_names) {
    const bool ddl_commits = store_.traits().ddl_commits;
    if (ddl_commits) {
      entry_.renaming_from = former_names.str();
      FLEXI_TRY(store_.save_entry(name_, entry_));
    }
    if (auto altered = store_.rename_columns(name_, renames); !altered) {
      entry_.renaming_from.clear();
      // Fails exactly if the connection is lost, when the outcome is unknown.
      if (ddl_commits) (void)store_.save_entry(name_, entry_);
      return altered;
    }
    FLEXI_TRY(table_, store_.describe(name_));
    return core::ok();
  }

  Alteration alteration_since(const Schema& former) const {
    Alteration alteration{.key = source_.key, .source = &source_, .former_source = &former};
    for (const auto& column : source_.columns) {
      if (!column.generated.empty() && std::ranges::count(source_.key, column.name) == 0) continue;
      const auto* existing = table_.find_similar(column.name);
      if (existing && existing->name != column.name && source_.find(existing->name)) existing = nullptr;
      if (existing && (existing->is_generated || !former.find(column.name))) continue;
      alteration.columns.push_back({.existing = existing, .wanted = column, .engine = source_.engine});
    }
    if (const auto& document = options_.document;
        !document.empty() && !table_.find(document) && !source_.find(document))
      alteration.columns.push_back({.wanted = {.name = document, .type = Type::json},
                                    .role = Alteration::ColumnChange::Role::document});
    // A key column may have been dropped and renamed aside, and its name used again.
    const bool has_lost_key =
        std::ranges::any_of(source_.key, [this](auto& name) { return !table_.find_similar(name); });
    alteration.replaces_key =
        !former.columns.empty() && (former.key != source_.key || has_lost_key) && table_.key != source_.key;
    return alteration;
  }

  TableStore& store_;
  const WriteOptions& options_;
  const std::string& name_;
  const Schema& source_;
  TableDefinition table_;
  RegistryEntry entry_;
  TableStyle style_;
  bool is_cleared_ = false;  ///< a snapshot begins, and the table is empty
};

}  // namespace

Result<void> fit_table_to_source(TableStore& store, const WriteOptions& options, const std::string& table,
                                 const ControlEvent& event, std::string_view action,
                                 const drivers::changes::DivergenceDetector& divergence) {
  return MirrorMigration(store, options, table, event.definition)
      .run(event.kind == ControlEvent::Kind::snapshot, action, divergence);
}

}  // namespace flexi::tables
