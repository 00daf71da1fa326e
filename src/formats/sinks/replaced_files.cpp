// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <iterator>
#include <utility>

#include "formats/sinks/staged_files.hpp"

namespace flexi::formats {

using core::Result;
using tables::Names;

namespace {

class ReplacedFiles final : public StagedFiles {
 public:
  explicit ReplacedFiles(Task task) : task_(std::move(task)) {}

  Result<tables::Comparison> stage() override {
    const auto& survey = task_.content.survey;
    FLEXI_TRY(present_, files_->list());
    FLEXI_TRY(encoded_.encode(survey.columns));
    FLEXI_TRY(const auto stored, has_state() ? FileState::read(*files_) : FileState());
    std::int64_t unchanged = 0;
    for (const auto& name : encoded_.names()) unchanged += holds(stored, name) ? encoded_.record_of(name).rows : 0;
    auto comparison = comparison_of_files(survey, encoded_.rows(), unchanged, encoded_.columns());
    comparison.changes.escaped_cells = encoded_.escaped_cells();
    return comparison;
  }

  Result<void> write(const tables::SyncState& state) override {
    const auto names = encoded_.names();
    std::ranges::copy(names, std::back_inserter(task_.attempted));
    FLEXI_TRY(files_->begin());
    final_.sync = state;
    final_.sync.files = names;
    FLEXI_TRY(has_state() ? claim() : core::ok());
    for (const auto& name : names) {
      if (holds(claim_, name)) {
        files_->keep(name);
      } else {
        FLEXI_TRY(files_->write(name, encoded_.content_of(name)));
      }
      auto& record = final_.records[name] = encoded_.record_of(name);
      record.version = files_->version_of(name);
    }
    return core::ok();
  }

  Result<void> publish() override {
    FLEXI_TRY(files_->publish(removed_));
    const auto text = final_.str();
    return has_state() && text != claim_.str() ? files_->write_state(text) : core::ok();
  }

 private:
  bool has_state() const { return task_.content.mode != tables::LoadMode::replace; }

  bool holds(const FileState& state, const std::string& name) const {
    const auto* record = state.find_intact(*files_, name);
    return record && record->digest == encoded_.record_of(name).digest;
  }

  /// The claim has no record of a file that will change, so a run that overtakes this one writes that file too.
  Result<void> claim() {
    FLEXI_TRY(const auto stored, read_surveyed_state(*files_, task_.content.survey));
    auto& claimed = claim_.sync = final_.sync;
    claimed.rows = std::max(claimed.rows, stored.sync.rows);
    for (const auto* old : {&std::as_const(present_), &stored.sync.files})
      std::ranges::copy(names_without(*old, claimed.files), std::back_inserter(claimed.files));
    for (const auto& name : final_.sync.files)
      if (holds(stored, name)) claim_.records[name] = stored.records.at(name);
    FLEXI_TRY(files_->write_state(claim_.str()));
    // The last run may have been uploading until now.
    FLEXI_TRY(const auto listed, files_->list());
    const auto foreign = names_without(listed, claimed.files);
    removed_ = names_without(names_without(listed, foreign), final_.sync.files);
    return core::ok();
  }

  const Task task_;
  const std::unique_ptr<FileSet> files_ = task_.table.open();
  EncodedFiles encoded_{task_.table.encoding, *task_.content.rows, task_.context, files_->scratch_folder()};
  Names present_, removed_;
  FileState claim_, final_;
};

}  // namespace

std::unique_ptr<StagedFiles> stage_replaced_files(StagedFiles::Task task) {
  return std::make_unique<ReplacedFiles>(std::move(task));
}

}  // namespace flexi::formats
