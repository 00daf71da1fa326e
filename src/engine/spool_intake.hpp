// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/batch.hpp"
#include "core/input_observer.hpp"
#include "core/scan_request.hpp"
#include "core/steps.hpp"
#include "engine/field_edits.hpp"
#include "rows/column_spellings.hpp"
#include "rows/json_packer.hpp"
#include "rows/row_spool.hpp"
#include "tables/table_source.hpp"

namespace flexi::engine {

/// Drains a source through its steps into a spool. The first bad record ends the read.
/// Lifetime/threads: the source's thread
class SpoolIntake final : public core::Intake, private core::Steps::Sink {
 public:
  struct Parts {
    rows::RowSpool& spool;
    core::Steps* steps = nullptr;
    std::string source_name{};
    std::function<bool()> is_cancelled{};
    std::function<void(std::int64_t read)> on_progress = [](auto) {};
    std::function<void(std::string_view)> on_notice = [](auto) {};
    std::function<void(const rows::Row&)> on_filtered = [](auto&) {
    };  ///< gets an input for which the steps give no row
    std::function<void(const rows::Row&)> on_output = [](auto&) {};  ///< gets each row that the steps give
    FieldEdits before_steps{}, after_steps{};
    std::string condition = core::kAllRows;  ///< these two as in core::ScanRequest
    bool prefers_order = false;
    core::InputObserver* observer = nullptr;
  };

  explicit SpoolIntake(Parts parts);

  const Parts& parts() const { return parts_; }
  /// Before read().
  void respell(rows::ColumnSpellings::Scope scope);
  /// After read().
  rows::ColumnSpellings::Forms forms() const;

  /// Continues at the source's last checkpoint if it is called again.
  core::Result<void> read(tables::TableScan& scan);
  /// The next read() starts at the source's beginning.
  void rewind();
  /// The next record is the first of a page.
  void begin_page() { page_inputs_.push_back(read_ + unpushed_); }
  std::size_t page_count() const { return page_inputs_.size(); }
  /// After read(): how many rows of the spool precede each page. Empty pages at the end may be missing.
  const std::vector<std::int64_t>& page_starts() const { return parts_.steps ? page_outputs_ : page_inputs_; }
  std::int64_t read_count() const { return read_; }
  std::int64_t filtered_count() const { return filtered_; }
  /// FieldEditor::found() of Parts::before_steps.
  tables::Names removed_fields() const { return input_editor_ ? input_editor_->found() : tables::Names(); }
  /// Whether a record, a step or the spool has failed, and not the source.
  bool has_own_failure() const { return failure_.has_value(); }

  bool add(const core::Record& record, const core::Origin& origin) override;
  bool push(std::string_view checkpoint) override;
  std::size_t capacity() const override { return kMaxBatchRecords; }
  std::uint64_t committed_count() const override { return static_cast<std::uint64_t>(read_); }
  bool wait_committed(std::uint64_t, std::chrono::milliseconds) override { return true; }
  bool flush(std::chrono::milliseconds) override { return true; }
  std::string checkpoint() const override { return checkpoint_; }
  bool takes_packed_rows() const override { return !parts_.steps; }
  core::ScanRequest scan_request() const override;
  core::InputObserver* input_observer() const override { return parts_.observer; }
  bool needs_dedup_keys() const override { return false; }
  bool sleep(std::chrono::milliseconds time) override;
  bool stopping() const override { return failure_ || is_drained_ || parts_.is_cancelled(); }
  bool is_draining() const override { return true; }
  void report_connected() override {}
  void report_lost(std::uint64_t, std::string_view reason) override { report_partial_failure(reason); }
  void report_caught_up() override;
  void report_notice(std::string_view text) override { parts_.on_notice(text); }
  void report_partial_failure(std::string_view reason) override;

 private:
  static constexpr std::size_t kMaxBatchRecords = 4'096, kMaxBatchBytes = 1 << 20;

  rows::Row edit(FieldEditor& editor, const rows::Row& row);
  bool is_blank_between_objects(std::string_view value, const core::Origin& origin);
  void add_input(const rows::Row& row, std::int64_t position);
  void add_output(const rows::Row& row);
  void add_to_spool(const rows::Row& row);
  core::Result<void> pass_inputs();
  core::Result<void> set_inputs_aside();
  core::Result<void> release_inputs();
  core::Result<void> run_steps();
  core::Result<void> store_outputs();
  core::Result<void> release_outputs();
  core::Result<void> finish_spellings();
  bool finish(const core::Entry& input, std::span<const core::Steps::Output> outputs) override;
  void reject(const core::Entry& input, core::Error error) override;
  void fail_at(const core::Location& location, std::int64_t row, core::Error error);

  const Parts parts_;
  const core::Timestamp began_at_ =
      std::chrono::time_point_cast<core::Timestamp::duration>(std::chrono::system_clock::now());
  core::Batch inputs_;  ///< of the steps
  std::string checkpoint_, origin_;
  std::int64_t read_ = 0, unpushed_ = 0, filtered_ = 0;
  std::int64_t finished_ = 0;  ///< the rows that have passed the steps
  std::int64_t produced_ = 0;  ///< the rows that the steps have made of those
  rows::JsonPacker packer_;
  std::vector<std::int64_t> page_inputs_, page_outputs_;
  // Rows wait while later ones may decide how they are read.
  std::optional<rows::ColumnSpellings> before_steps_, before_spool_;
  rows::SpoolFile waiting_file_;
  rows::RowSpool waiting_inputs_{waiting_file_};
  std::optional<FieldEditor> input_editor_, output_editor_;
  bool is_drained_ = false, follows_object_ = false;
  std::optional<core::Error> failure_;
};

}  // namespace flexi::engine
