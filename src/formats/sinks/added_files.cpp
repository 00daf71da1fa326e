// SPDX-License-Identifier: Apache-2.0
// `--keep` into a folder. The first file is the snapshot, and each run that has new versions of rows adds one more.
//
// Invariant: the files hold each version once, at every moment. A version whose other values have changed is replaced
//   within its file.
// Invariant: the cursor's position advances only after the files are published.
// Recovery: the state only says which files need not be read. One that it does not describe is read and matched, so a
//   killed run's file makes no duplicates. Overlapping runs choose the same name, and the bucket keeps one of them.
#include <algorithm>
#include <charconv>
#include <iterator>
#include <map>
#include <utility>

#include "formats/sinks/kept_files.hpp"
#include "formats/sinks/row_versions.hpp"
#include "formats/sinks/staged_files.hpp"
#include "rows/spool_set.hpp"

namespace flexi::formats {

using core::Result;
using tables::Names;

namespace {

/// It sorts after "snapshot".
constexpr std::string_view kAddedPrefix = "update-";

class AddedFiles final : public StagedFiles {
 public:
  explicit AddedFiles(Task task) : task_(std::move(task)) {}

  Result<tables::Comparison> stage() override {
    const auto& survey = task_.content.survey;
    FLEXI_TRY(const auto count, rows_.wait());
    FLEXI_TRY(open_files(count > 0));
    tables::Comparison comparison{.changes = {.is_created = !survey.exists, .key = task_.content.key},
                                  .new_rows = count,
                                  .columns = kept_.all().empty() ? Names() : survey.columns};
    std::optional<KeptFiles::Encoded> fresh;
    if (count > 0 || kept_.all().empty()) {
      FLEXI_TRY(auto encoded, kept_.adopt(rows_, survey.columns));
      compare_columns(fresh.emplace(std::move(encoded)), comparison);
    }
    // New types change the contents.
    if (std::ranges::any_of(kept_.all(), [](auto& file) { return file.content.has_value(); })) next_.recent.clear();
    VersionReader reader(task_.content.key, next_.cursor, task_.content.stamp_field);
    NewVersions versions(next_.recent);
    FLEXI_TRY(fresh ? read_versions(fresh->rows, count, reader, versions) : core::ok());
    FLEXI_TRY(match_files(reader, versions));
    for (const auto& file : kept_.all()) comparison.old_rows += file.record.rows;
    FLEXI_TRY(fresh ? plan_files(fresh->rows, reader, versions, comparison.changes) : core::ok());
    next_.columns = kept_.columns();
    if (count > 0) next_.recent = versions.take_recent();
    return comparison;
  }

  Result<void> write(const tables::SyncState& state) override {
    final_ = {.sync = state, .kept = next_};
    for (const auto& file : kept_.all()) final_.sync.files.push_back(file.name);
    std::ranges::copy(final_.sync.files, std::back_inserter(task_.attempted));
    FLEXI_TRY(files_->begin());
    FLEXI_TRY(auto stored, read_surveyed_state(*files_, task_.content.survey));
    FLEXI_TRY(const auto present, list_versions());
    if (present != listed_) return core::unavailable("its files have changed meanwhile");
    const auto is_planned = [](const KeptFiles::File& file) { return file.content.has_value(); };
    FLEXI_TRY(std::ranges::any_of(kept_.all(), is_planned) ? claim(std::move(stored)) : core::ok());
    for (auto& file : kept_.all()) {
      if (file.content) {
        FLEXI_TRY(files_->write(file.name, kept_.content_of(file)));
        file.record.version = files_->version_of(file.name);
      } else {
        files_->keep(file.name);
      }
      if (file.columns == next_.columns) final_.records[file.name] = file.record;
    }
    return core::ok();
  }

  Result<void> publish() override {
    FLEXI_TRY(files_->publish(names_without(listed_names(), final_.sync.files)));
    return files_->write_state(final_.str());
  }

 private:
  Result<std::map<std::string, std::string>> list_versions() {
    FLEXI_TRY(const auto names, files_->list());
    std::map<std::string, std::string> versions;
    for (const auto& name : names) versions[name] = files_->version_of(name);
    return versions;
  }

  Names listed_names() const {
    Names names;
    for (const auto& entry : listed_) names.push_back(entry.first);
    return names;
  }

  Result<void> open_files(bool has_rows) {
    FLEXI_TRY(const auto stored, read_surveyed_state(*files_, task_.content.survey));
    FLEXI_TRY(listed_, list_versions());
    // A run without a cursor must not take the versions of a row for one.
    next_.cursor = task_.table.cursor.empty() && stored.kept ? stored.kept->cursor : task_.table.cursor;
    const bool is_described = stored.kept && stored.kept->cursor == next_.cursor;
    const auto is_intact = [&](auto& record) { return stored.find_intact(*files_, record.first) != nullptr; };
    if (is_described && std::ranges::all_of(stored.records, is_intact)) next_.recent = stored.kept->recent;
    return kept_.open(listed_names(), is_described ? &stored : nullptr, /*drops_empty=*/has_rows);
  }

  void compare_columns(const KeptFiles::Encoded& fresh, tables::Comparison& comparison) const {
    const auto added = names_without(fresh.fields, comparison.columns);
    if (!comparison.columns.empty()) comparison.changes.added = added;
    comparison.absent_columns = names_without(comparison.columns, fresh.fields);
    std::ranges::copy(added, std::back_inserter(comparison.columns));
    comparison.changes.widened = kept_.widened_columns();
    comparison.changes.escaped_cells = fresh.escaped_cells;
  }

  Result<void> read_versions(const StoredRows& fresh, std::int64_t count, VersionReader& reader,
                             NewVersions& versions) const {
    const auto key = "the key (" + tables::comma_separated(task_.content.key) + ")";
    std::uint64_t number = 0;
    FLEXI_TRY(fresh.for_each_row([&](const rows::Row& row) -> Result<void> {
      const auto& version = reader.read(row);
      if (!version.has_key) return core::invalid_argument(rows_.locate(number) + ": " + key + " is empty");
      versions.add(version);
      return ++number % 4'096 == 0 ? task_.context.may_continue() : core::ok();
    }));
    if (std::cmp_not_equal(number, count))
      return core::invalid_argument("of " + std::to_string(count) + " rows, " + std::to_string(number) +
                                    " can be read back from this format");
    const auto repeated = versions.close();
    if (!repeated) return core::ok();
    return core::invalid_argument(rows_.locate(repeated->second) + " repeats " + key + " of " +
                                  rows_.locate(repeated->first) + ": remove the duplicate, or choose another --key");
  }

  Result<void> match_files(VersionReader& reader, NewVersions& versions) {
    for (NewVersions::Fate index = -1; auto& file : kept_.all()) {
      ++index;
      if (file.is_described && !versions.may_be_in(file.record.newest)) continue;
      auto& record = file.record = {.version = file.record.version};
      FLEXI_TRY(kept_.for_each_row(file, [&](const rows::Row& row) -> Result<void> {
        const auto& version = reader.read(row);
        versions.match(version, index);
        ++record.rows;
        if (version.order > record.newest) record.newest = version.order;
        return core::ok();
      }));
    }
    return core::ok();
  }

  Result<void> plan_files(const StoredRows& fresh, VersionReader& reader, NewVersions& versions,
                          tables::SyncChanges& changes) {
    const auto fates = versions.fates();
    changes.inserted = std::ranges::count(fates, NewVersions::kAdded);
    changes.unchanged = std::ranges::count(fates, NewVersions::kStored);
    changes.updated = std::ranges::count_if(fates, [](NewVersions::Fate fate) { return fate >= 0; });
    KeptFiles::File added{.name = next_name(), .record = {.rows = changes.inserted, .newest = versions.newest()}};
    if (changes.inserted == std::ssize(fates)) {
      FLEXI_TRY(kept_.fill(added, fresh));
    } else if (changes.inserted + changes.updated > 0) {
      FLEXI_TRY(distribute_rows(fresh, fates, added, reader, versions));
    }
    if (added.content) kept_.all().push_back(std::move(added));
    return core::ok();
  }

  Result<void> distribute_rows(const StoredRows& fresh, const std::vector<NewVersions::Fate>& fates,
                               KeptFiles::File& added, VersionReader& reader, NewVersions& versions) {
    rows::SpoolSet<NewVersions::Fate> spools;
    FLEXI_TRY(fresh.for_each_row([&, fate = fates.begin()](const rows::Row& row) mutable -> Result<void> {
      const auto own = *fate++;
      return own >= NewVersions::kAdded ? spools.add(own, row) : core::ok();
    }));
    FLEXI_TRY(spools.flush());
    for (auto& entry : spools.all()) {
      auto& file = entry.first == NewVersions::kAdded ? added : kept_.all()[static_cast<std::size_t>(entry.first)];
      const auto keep_row = [&](const rows::Row& row) {
        return versions.replaces(reader.read(row), entry.first) ? core::ok() : entry.second.append(row);
      };
      FLEXI_TRY(&file == &added ? core::ok() : kept_.for_each_row(file, keep_row));
      FLEXI_TRY(kept_.fill(file, entry.second));
    }
    return core::ok();
  }

  std::string next_name() {
    constexpr std::size_t kDigits = 6;
    const auto& snapshot = task_.table.encoding.file;
    if (kept_.all().empty()) return snapshot;
    std::int64_t last = 0;
    for (const auto& entry : listed_) last = std::max(last, number_of_added_file(entry.first));
    auto number = std::to_string(last + 1);
    number.insert(0, kDigits - std::min(kDigits, number.size()), '0');
    return std::string(kAddedPrefix) + number + snapshot.substr(snapshot.find('.'));
  }

  /// The claim still describes the old files and their position, so the next run continues from there.
  Result<void> claim(FileState stored) {
    const auto old = std::exchange(stored.sync, final_.sync);
    auto& claimed = stored.sync;
    claimed.rows = old.rows;
    claimed.settings = old.origin.is_same(claimed.origin) ? old.settings : "";
    claimed.position = old.position;
    std::ranges::copy(names_without(listed_names(), claimed.files), std::back_inserter(claimed.files));
    if (!stored.kept) stored = {.sync = claimed, .kept = KeptVersions{.cursor = next_.cursor}};
    return files_->write_state(stored.str());
  }

  const Task task_;
  rows::RowSpool& rows_ = *task_.content.rows;
  const std::unique_ptr<FileSet> files_ = task_.table.open();
  KeptFiles kept_{task_.table.encoding, *files_, task_.context};
  std::map<std::string, std::string> listed_;  ///< their versions
  KeptVersions next_;
  FileState final_;
};

}  // namespace

std::int64_t number_of_added_file(const std::string& name) {
  std::int64_t number = 0;
  if (!name.starts_with(kAddedPrefix)) return 0;
  const auto end = std::from_chars(name.data() + kAddedPrefix.size(), name.data() + name.size(), number).ptr;
  return *end == '.' && number > 0 && number < 1'000'000'000 ? number : 0;
}

std::unique_ptr<StagedFiles> stage_added_files(StagedFiles::Task task) {
  return std::make_unique<AddedFiles>(std::move(task));
}

}  // namespace flexi::formats
