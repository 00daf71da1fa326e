// SPDX-License-Identifier: Apache-2.0
#include "formats/sinks/file_sink.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "formats/sinks/shared_columns.hpp"
#include "formats/sinks/staged_files.hpp"

namespace flexi::formats {

using core::Result;
using tables::Names;

namespace {

/// Those of TableFiles::list_overlapping that a sync has written.
Result<std::vector<std::unique_ptr<FileSet>>> overlapping_files(const TableFiles& table) {
  std::vector<std::unique_ptr<FileSet>> synced;
  if (!table.list_overlapping) return synced;
  FLEXI_TRY(auto listed, table.list_overlapping());
  for (auto& files : listed) {
    FLEXI_TRY(const auto state, files->read_state());
    if (state) synced.push_back(std::move(files));
  }
  return synced;
}

Result<void> remove_partitions(const TableFiles& table) {
  FLEXI_TRY(const auto partitions, overlapping_files(table));
  for (const auto& files : partitions) {
    FLEXI_TRY(files->begin());
    FLEXI_TRY(const auto stored, FileState::read(*files));
    FLEXI_TRY(files->list());
    FLEXI_TRY(files->publish(stored.sync.files));
  }
  return core::ok();
}

/// So that a new day's partition masks and reads its values as the earlier days have.
Result<void> continue_last_partition(const TableFiles& table, tables::SyncState& state) {
  FLEXI_TRY(const auto partitions, table.list_partitions());
  for (auto files = partitions.rbegin(); files != partitions.rend(); ++files) {
    FLEXI_TRY(const auto stored, FileState::read(**files));
    if (stored.sync.run == 0) continue;
    state.masks = stored.sync.masks;
    state.excluded = stored.sync.excluded;
    state.columns = stored.sync.columns;
    state.spellings = stored.sync.spellings;
    break;
  }
  return core::ok();
}

class FileTransaction final : public tables::SinkTransaction {
 public:
  struct Member {
    const TableFiles& table;
    std::unique_ptr<SharedColumns> shared_columns;  ///< or null
    std::unique_ptr<StagedFiles> files;
    bool removes_partitions = false;
    tables::Comparison comparison{};
  };
  std::vector<Member> members;

  Result<Outcome> stage(bool) override {
    for (auto& member : members) {
      FLEXI_TRY(member.comparison, about(member, member.files->stage()));
      if (member.shared_columns) member.shared_columns->add_changes(member.comparison);
    }
    return Outcome::done;
  }

  Result<Outcome> compare() override { return Outcome::done; }
  const tables::Comparison& comparison(std::size_t table) const override { return members[table].comparison; }

  Result<Outcome> publish(std::span<tables::Decision> decisions) override {
    for (std::size_t i = 0; i < members.size(); ++i) {
      FLEXI_TRY(members[i].shared_columns ? about(members[i], members[i].shared_columns->lock()) : core::ok());
      FLEXI_TRY(about(members[i], members[i].files->write(decisions[i].state)));
    }
    may_have_published_ = true;
    for (auto& member : members) {
      FLEXI_TRY(about(member, member.files->publish()));
      FLEXI_TRY(member.shared_columns ? about(member, member.shared_columns->align()) : core::ok());
      FLEXI_TRY(member.removes_partitions ? about(member, remove_partitions(member.table)) : core::ok());
    }
    return Outcome::done;
  }

  core::Error abandon(core::Error error) override {
    if (may_have_published_) error.sent = core::Sent::maybe;
    return error;
  }

 private:
  template <class Value>
  static Result<Value> about(const Member& member, Result<Value> result) {
    if (!result) result.error().message.insert(0, member.table.name + ": ");
    return result;
  }

  bool may_have_published_ = false;
};

/// Fewer than the state counts if a file was changed or removed. The engine then reads the source in full.
std::int64_t count_intact_rows(const FileState& state, const FileSet& files) {
  if (!state.kept) return state.sync.rows;
  std::int64_t rows = 0;
  for (const auto& [name, record] : state.records) rows += state.find_intact(files, name) ? record.rows : 0;
  return rows;
}

class FileSink final : public tables::TableSink {
 public:
  FileSink(std::vector<TableFiles> tables, ListTableFiles list_tables, OldRows old_rows)
      : tables_(std::move(tables)), list_tables_(std::move(list_tables)), keeps_rows_(old_rows == OldRows::kept) {}

  Traits traits() const override {
    return {.matches_rows = keeps_rows_,
            .writes_all_columns = keeps_rows_,
            .keeps_versions = keeps_rows_,
            .omits_partition_column = !tables_.empty() && tables_.front().encoding.options.format == "parquet"};
  }
  void limit_to(const tables::Partition& partition) override { partition_ = partition; }
  std::string name_of(std::size_t table) const override { return tables_[table].name; }
  Result<std::vector<Group>> groups() override { return tables::single_groups(tables_.size()); }

  /// Another run may add and remove files during the listing, and its state names them before or after it.
  Result<tables::SyncSurvey> survey(std::size_t table, const core::Diagnostics&) override {
    const auto files = tables_[table].open();
    FLEXI_TRY(const auto earlier, FileState::read(*files));
    FLEXI_TRY(const auto present, files->list());
    FLEXI_TRY(const auto stored, FileState::read(*files));
    tables::SyncSurvey survey{.state = stored.sync, .partition = partition_};
    FLEXI_TRY(survey.hazards, survey_overlap(table));
    const bool is_new_partition = tables_[table].list_partitions && stored.sync.run == 0;
    FLEXI_TRY(is_new_partition ? continue_last_partition(tables_[table], survey.state) : core::ok());
    // A run that replaces the files keeps no rows, whichever cursor has followed them.
    survey.state.is_followed &= keeps_rows_;
    if (present.empty()) return survey;
    survey.exists = true;
    survey.rows = keeps_rows_ ? count_intact_rows(stored, *files) : stored.sync.rows;
    survey.columns = stored.sync.columns;
    const auto unclaimed = names_without(names_without(present, stored.sync.files), earlier.sync.files);
    if (survey.hazards.empty())
      survey.hazards = hazards_among(present, names_without(unclaimed, attempted_[table]), stored.kept.has_value());
    return survey;
  }

  Result<std::unique_ptr<tables::SinkTransaction>> begin(const Group& group,
                                                         std::span<const tables::TableContent> contents,
                                                         const tables::LoadContext& context) override {
    auto transaction = std::make_unique<FileTransaction>();
    for (std::size_t i = 0; i < group.size(); ++i) {
      const auto& table = tables_[group[i]];
      auto shared = table.open_partitions ? std::make_unique<SharedColumns>(table, context) : nullptr;
      FLEXI_TRY(const auto* written, shared ? shared->inherit() : &table);
      StagedFiles::Task task{*written, contents[i], context, attempted_[group[i]]};
      task.context.diagnostics = context.diagnostics.about(table.name);
      transaction->members.push_back({table, std::move(shared),
                                      (keeps_rows_ ? stage_added_files : stage_replaced_files)(task),
                                      has_partitions_[group[i]]});
    }
    return std::unique_ptr<tables::SinkTransaction>(std::move(transaction));
  }

  Result<std::vector<tables::SyncState>> list_states() override {
    std::vector<tables::SyncState> states;
    if (!list_tables_) return states;
    FLEXI_TRY(const auto listed, list_tables_());
    for (const auto& files : listed) {
      FLEXI_TRY(auto stored, FileState::read(*files));
      states.push_back(std::move(stored.sync));
    }
    return states;
  }

 private:
  Result<std::vector<tables::Hazard>> survey_overlap(std::size_t table) {
    FLEXI_TRY(const auto overlapping, overlapping_files(tables_[table]));
    has_partitions_[table] = !overlapping.empty();
    if (overlapping.empty()) return std::vector<tables::Hazard>();
    if (partition_.is_set())
      return core::conflict(name_of(table) + ": a run without --partition has written this table, so its rows would "
                                             "be read twice. Remove its files, or name another folder");
    if (keeps_rows_) return core::conflict(name_of(table) + ": it has partitions: add --partition");
    return std::vector<tables::Hazard>{{"it has partitions", "To write one, add --partition; to replace them all,"}};
  }

  /// @param was_kept the last run had `--keep`
  std::vector<tables::Hazard> hazards_among(const Names& present, Names foreign, bool was_kept) const {
    const auto is_added = [was_kept](const std::string& name) { return was_kept && number_of_added_file(name) > 0; };
    std::erase_if(foreign, is_added);  // the upload of an overtaken run may end late
    if (!foreign.empty())
      return {{foreign.front() + " did not come from a sync", keeps_rows_ ? "To add to its rows," : "To replace it,"}};
    const auto added = std::ranges::find_if(present, is_added);
    if (keeps_rows_ || added == present.end()) return {};
    return {{"--keep has added files such as " + *added + ", whose rows the source may no longer have",
             "To add further ones, repeat --keep; to remove them,"}};
  }

  const std::vector<TableFiles> tables_;
  const ListTableFiles list_tables_;
  const bool keeps_rows_;
  tables::Partition partition_;
  std::vector<bool> has_partitions_ = std::vector<bool>(tables_.size());  ///< as of the last survey
  std::vector<Names> attempted_ = std::vector<Names>(tables_.size());
};

}  // namespace

Names names_without(Names names, const Names& removed) {
  const std::set<std::string> unwanted(removed.begin(), removed.end());
  std::erase_if(names, [&unwanted](const std::string& name) { return unwanted.contains(name); });
  return names;
}

Result<FileState> read_surveyed_state(FileSet& files, const tables::SyncSurvey& survey) {
  FLEXI_TRY(auto stored, FileState::read(files));
  if (stored.sync.run != survey.state.run) return core::unavailable("another sync has written it meanwhile");
  return stored;
}

tables::Comparison comparison_of_files(const tables::SyncSurvey& old, std::int64_t rows, std::int64_t unchanged,
                                       const Names& columns) {
  tables::Comparison comparison{
      .changes = {.inserted = rows - unchanged, .unchanged = unchanged, .is_created = !old.exists},
      .old_rows = old.rows,
      .new_rows = rows,
      .columns = columns};
  if (!old.columns.empty()) {
    comparison.changes.added = names_without(columns, old.columns);
    comparison.changes.missing = names_without(old.columns, columns);
  }
  return comparison;
}

std::unique_ptr<tables::TableSink> make_file_sink(std::vector<TableFiles> tables, ListTableFiles list_tables,
                                                  OldRows old_rows) {
  return std::make_unique<FileSink>(std::move(tables), std::move(list_tables), old_rows);
}

}  // namespace flexi::formats
