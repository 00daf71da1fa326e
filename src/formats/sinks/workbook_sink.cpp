// SPDX-License-Identifier: Apache-2.0
#include "formats/sinks/workbook_sink.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

#include "formats/xlsx/workbook_writer.hpp"
#include "runtime/temporary_file.hpp"

namespace flexi::formats {

using core::Result;
using tables::Names;

namespace {

using SheetStates = std::map<std::string, FileState>;

Result<SheetStates> states_of_sheets(FileSet& files) {
  FLEXI_TRY(const auto text, files.read_state());
  SheetStates states;
  std::istringstream lines(text.value_or(""));
  for (std::string line; std::getline(lines, line);) {
    FLEXI_TRY(const auto state, FileState::parse(line));
    states[tables::comma_separated(state.sync.files)] = state;
  }
  return states;
}

/// One table's part in a run.
struct SyncedSheet {
  SyncedSheet(const std::string& sheet, const tables::TableContent& table, const tables::LoadContext& run)
      : name(sheet), content(table), context(run) {}

  const std::string& name;
  const tables::TableContent& content;
  const tables::LoadContext& context;
  xlsx::SheetColumns columns{};
  RowsDigest digest{};
  FileRecord record{};  ///< without a version
  tables::Comparison comparison{};

  /// @param files have been listed
  bool is_stored(const SheetStates& stored, const FileSet& files, const std::string& file) const {
    const auto* known = stored.contains(name) ? stored.at(name).find_intact(files, file) : nullptr;
    return known && known->digest == record.digest;
  }

  Result<void> replay(const rows::VisitRow& visit) const {
    return content.rows->replay([&](std::span<const rows::Row> records) -> Result<void> {
      for (const auto& row : records) {
        auto visited = visit(row);
        if (visited) continue;
        visited.error().message.insert(0, name + ": " + content.rows->locate(row.number) + ": ");
        return visited;
      }
      return context.may_continue();
    });
  }

  /// @param workbook all that decides the sheet besides its rows
  Result<void> observe_rows(const std::string& workbook) {
    FLEXI_TRY(const auto count, content.rows->wait());
    if (const auto fits = xlsx::check_row_count(static_cast<std::size_t>(count)); !fits)
      return core::invalid_argument(name + " has " + std::to_string(count) + " rows, but " + fits.error().message);
    const auto observe_sample = [this](auto records) { return columns.observe(records.front()); };
    FLEXI_TRY(count == 0 ? content.rows->visit_first(observe_sample) : core::ok());
    FLEXI_TRY(replay([this](const rows::Row& row) {
      digest.add(row);
      return columns.observe(row);
    }));
    if (const auto loss = columns.loss()) context.diagnostics.about(name).report(*loss);
    Names names;
    for (const auto& column : columns.all()) names.push_back(column.plan.name());
    record = {.rows = count, .digest = digest.str(workbook + tables::comma_separated(names))};
    comparison = comparison_of_files(content.survey, count, 0, names);
    return core::ok();
  }
};

/// What writing these sheets would destroy.
std::vector<tables::Hazard> hazards_in_workbook(const SheetStates& stored, const Names& sheets) {
  if (stored.empty()) return {{"it did not come from a sync", "To replace it,"}};
  for (const auto& entry : stored)
    if (!tables::has_name(sheets, entry.first))
      return {{"its workbook would lose the sheet " + entry.first, "To allow that,"}};
  return {};
}

class WorkbookTransaction final : public tables::SinkTransaction {
 public:
  WorkbookTransaction(const TableFiles& file, const Names& names, std::span<const tables::TableContent> contents,
                      const tables::LoadContext& context)
      : file_(file), names_(names) {
    for (const auto& content : contents)
      sheets_.emplace_back(names[sheets_.size()], content, context).digest =
          RowsDigest(file.encoding.order, content.stamp_field);
  }

  Result<Outcome> stage(bool) override {
    FLEXI_TRY(about(compare_sheets()));
    return Outcome::done;
  }

  Result<Outcome> compare() override { return Outcome::done; }
  const tables::Comparison& comparison(std::size_t table) const override { return sheets_[table].comparison; }

  Result<Outcome> publish(std::span<tables::Decision> decisions) override {
    FLEXI_TRY(about(replace(decisions)));
    return Outcome::done;
  }

 private:
  Result<void> about(Result<void> result) const {
    if (!result) result.error().message.insert(0, file_.name + ": ");
    return result;
  }

  Result<void> compare_sheets() {
    const auto workbook = text_of_encoding(file_.encoding.options) + tables::comma_separated(names_);
    for (auto& sheet : sheets_) {
      FLEXI_TRY(sheet.observe_rows(workbook));
    }
    const auto files = file_.open();
    FLEXI_TRY(files->list());
    FLEXI_TRY(const auto stored, states_of_sheets(*files));
    for (auto& sheet : sheets_) {
      auto& changes = sheet.comparison.changes;
      if (sheet.is_stored(stored, *files, file_.encoding.file)) std::swap(changes.inserted, changes.unchanged);
      else is_stored_ = false;
    }
    return core::ok();
  }

  /// @param version of the workbook; empty: it is about to change
  std::string states_of(std::span<const tables::Decision> decisions, const std::string& version) const {
    std::string lines;
    for (std::size_t i = 0; i < sheets_.size(); ++i) {
      FileState state{.sync = decisions[i].state, .records = {{file_.encoding.file, sheets_[i].record}}};
      state.sync.files = {sheets_[i].name};
      state.records.begin()->second.version = version;
      lines += state.str() + "\n";
    }
    return lines;
  }

  Result<runtime::TemporaryFile> assemble() {
    std::vector<xlsx::SheetContent> contents;
    for (auto& sheet : sheets_)
      contents.push_back({sheet.name, sheet.columns, std::bind_front(&SyncedSheet::replay, &sheet)});
    FLEXI_TRY(auto workbook, runtime::TemporaryFile::create());
    FLEXI_TRY(xlsx::write_workbook(contents, std::bind_front(&runtime::TemporaryFile::append, &workbook)));
    return workbook;
  }

  Result<void> replace(std::span<const tables::Decision> decisions) {
    const auto& name = file_.encoding.file;
    std::optional<runtime::TemporaryFile> workbook;
    if (!is_stored_) {
      FLEXI_TRY(workbook, assemble());
    }
    const auto files = file_.open();
    FLEXI_TRY(files->begin());
    FLEXI_TRY(const auto present, files->list());
    FLEXI_TRY(const auto stored, states_of_sheets(*files));
    FLEXI_TRY(check_not_overtaken(present, stored));
    if (!workbook) {
      if (!sheets_.front().is_stored(stored, *files, name)) return core::unavailable("it has changed meanwhile");
      return files->write_state(states_of(decisions, files->version_of(name)));
    }
    FLEXI_TRY(files->write_state(states_of(decisions, "")));
    FLEXI_TRY(files->write(name, std::bind_front(&runtime::TemporaryFile::copy_to, &*workbook)));
    FLEXI_TRY(files->publish({}));
    return files->write_state(states_of(decisions, files->version_of(name)));
  }

  Result<void> check_not_overtaken(const Names& present, SheetStates stored) const {
    const bool has_hazards = !present.empty() && !hazards_in_workbook(stored, names_).empty();
    const auto is_overtaken = [&](const SyncedSheet& sheet) {
      const auto& survey = sheet.content.survey;
      return stored[sheet.name].sync.run != survey.state.run || (has_hazards && survey.hazards.empty());
    };
    if (std::ranges::none_of(sheets_, is_overtaken)) return core::ok();
    return core::unavailable("another sync has written it meanwhile");
  }

  const TableFiles& file_;
  const Names& names_;
  std::deque<SyncedSheet> sheets_;
  bool is_stored_ = true;  ///< the workbook has the content of all sheets
};

class WorkbookSink final : public tables::TableSink {
 public:
  WorkbookSink(TableFiles file, Names sheets) : file_(std::move(file)), sheets_(std::move(sheets)) {}

  Traits traits() const override { return {}; }
  std::string name_of(std::size_t table) const override { return file_.name + " (" + sheets_[table] + ")"; }
  Result<std::vector<Group>> groups() override { return std::vector<Group>{tables::whole_group(sheets_.size())}; }

  Result<tables::SyncSurvey> survey(std::size_t table, const core::Diagnostics&) override {
    const auto files = file_.open();
    FLEXI_TRY(const auto present, files->list());
    FLEXI_TRY(auto states, states_of_sheets(*files));
    tables::SyncSurvey survey;
    if (!present.empty()) survey.hazards = hazards_in_workbook(states, sheets_);
    survey.state = states[sheets_[table]].sync;
    if (present.empty() || survey.state.run == 0) return survey;
    survey.exists = true;
    survey.rows = survey.state.rows;
    survey.columns = survey.state.columns;
    return survey;
  }

  Result<std::unique_ptr<tables::SinkTransaction>> begin(const Group&, std::span<const tables::TableContent> contents,
                                                         const tables::LoadContext& context) override {
    return std::unique_ptr<tables::SinkTransaction>(std::make_unique<WorkbookTransaction>(file_, sheets_, contents,
                                                                                          context));
  }

 private:
  const TableFiles file_;
  const Names sheets_;
};

}  // namespace

std::unique_ptr<tables::TableSink> make_workbook_sink(TableFiles file, const Names& tables) {
  Names sheets;
  std::set<std::string> taken;
  for (const auto& table : tables) {
    std::size_t number = 1;
    while (!taken.insert(runtime::in_lower_case(xlsx::sheet_name_for(table, number))).second) ++number;
    sheets.push_back(xlsx::sheet_name_for(table, number));
  }
  return std::make_unique<WorkbookSink>(std::move(file), std::move(sheets));
}

}  // namespace flexi::formats
