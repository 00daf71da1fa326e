// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "engine/api_cursor.hpp"
#include "engine/api_tables.hpp"
#include "engine/delete_policy.hpp"
#include "engine/field_edits.hpp"
#include "engine/file_guesses.hpp"
#include "engine/input_columns.hpp"
#include "engine/mask_watch.hpp"
#include "engine/row_keys.hpp"
#include "engine/shared_sink.hpp"
#include "engine/sync.hpp"
#include "rows/row_renderer.hpp"
#include "rows/row_spool.hpp"
#include "rows/sample_row.hpp"
#include "tables/read/changed_rows.hpp"

namespace flexi::engine {

class SpoolIntake;

/// One attempt to read a table's source, with the checks that the rows are its whole content.
/// Lifetime/threads: run() may have a thread of its own; the arguments of the constructor outlive it
class TableRead final : private core::InputObserver {
 public:
  TableRead(const SyncJob& job, std::size_t table, const SyncObserver& observer, rows::SpoolFile& file,
            ApiTables& api_tables, SharedSink& sink);

  /// Before prepare().
  /// @param reason for the summary
  void forget_position(std::string reason) { position_problem_ = std::move(reason); }
  core::Result<void> survey();
  /// After that. It decides what is read.
  /// @param scan null: the ApiTables have the table
  core::Result<TableRun> prepare(std::shared_ptr<tables::TableScan> scan);
  /// Why it cannot be read by its API's cursor. Empty: it can.
  std::string api_cursor_obstacle(const TableRun& wanted) const;
  /// @param obstacle of any table of that API
  void plan_api_cursor(TableRun& wanted, const std::string& obstacle);
  /// After the cursor is planned.
  /// @param first of its group, which a child table follows
  void plan_deletes(TableRun& wanted, const TableRun& first);
  /// Whether run() and revise() must end before the sink writes, because they use it or rewrite the rows.
  bool precedes_write() const {
    const bool asks_sink =
        source_keys_ || deletes_filtered_ || !listing_key().empty() || !unmatched_key_columns().empty();
    return asks_sink || all_keys_ || job_.options.partition.is_set() || job_.shares_file;
  }
  /// Ends the rows with its outcome.
  void run(const std::stop_token& stop);

  // After run().
  /// Adds what only the rows have shown.
  void revise(TableRun& wanted, const TableRun& first);
  /// @param changes of the output
  SyncedTable result(tables::SyncChanges changes) const;

  // Any thread.
  std::optional<core::Error> failure() const { return spool_.failure(); }
  std::size_t spooled_bytes() const { return spool_.stored_bytes(); }

 private:
  bool has_unique_numbers() const;
  /// In any partition of the table.
  bool may_have_rows() const { return survey_.rows > 0 || (survey_.exists && job_.options.partition.is_set()); }
  core::Result<void> read(const SyncObserver& observer);
  /// @return false: it is read in one piece
  core::Result<bool> read_in_ranges(const SpoolIntake& whole, const std::optional<tables::CursorBound>& bound);
  core::Result<void> drain(SpoolIntake& intake, const SyncObserver& observer);
  core::Result<void> check_input();
  rows::ColumnSpellings::Scope spelling_scope() const;
  core::Result<void> keep_guesses(const SpoolIntake& intake);
  core::Result<void> finish_columns(rows::SampleRow& sample);
  FieldEdits stamp() const;
  void suggest_partition(const tables::SyncChanges& changes) const;
  void report_outdated_rows(std::int64_t count) const;
  void report_missing_columns(const tables::Names& names) const;
  rows::SampleRow sample_row();
  void complete(tables::SyncState& state);

  // In table_cursor.cpp.
  void plan_cursor(TableRun& wanted);
  std::string reason_for_full_read(const tables::SyncState& wanted) const;
  void find_horizon();
  /// In a run by cursor, the copied columns of the source's key that the table's key lacks.
  Names unmatched_key_columns() const;
  core::Result<void> check_source_key();
  std::string lasting_api_obstacle() const;
  core::Result<void> begin_api();
  core::Result<void> finish_api();
  core::Result<void> check_file_cursor();

  // In table_privacy.cpp.
  core::Result<void> exclude_columns();
  FieldEdits exclusions() const;
  core::Result<void> check_earlier_masks() const;
  core::Result<void> check_earlier_exclusions() const;
  void observe_masks(const rows::Row& row);
  core::Result<void> check_masks() const;
  core::Result<void> check_exclusions(const Names& found);

  // In table_deletes.cpp.
  /// Of the table, as the source has it.
  Names without_added_column(Names key) const;
  /// Why a list of the source's keys cannot show its deletes. Empty: it can.
  std::string key_list_obstacle() const;
  core::Result<void> read_all_keys(const SyncObserver& observer);
  DeletePolicy delete_policy() const { return {input_, schema_, survey_, job_.options, can_follow_}; }
  void follow_parent(TableRun& wanted, const TableRun& first);
  void note_filtered(const rows::Row& row);
  core::Result<void> find_filtered_rows();
  std::string remark_on_kept_rows(std::int64_t count) const;
  /// Of the items of an API. Empty: the source is no API, or they have none.
  Names listing_key() const;
  bool covers_table(KeyProbe& keys);
  core::Result<bool> needs_second_listing(const rows::RowSpool& rows);
  core::Result<void> reconcile_pages(SpoolIntake& intake, rows::RowSpool& rows, const SyncObserver& observer);

  void observe_page(std::size_t total) override;
  void observe_record(const core::Record& record, const core::Origin& origin) override;
  void observe_header(std::string_view file, const core::FileHeader& header) override;

  const SyncJob& job_;
  const std::size_t table_;
  const SyncInput& input_;
  const SyncObserver& observer_;
  ApiTables& api_tables_;
  SharedSink& sink_;
  rows::SpoolFile& file_;
  rows::RowSpool spool_;
  std::shared_ptr<tables::TableScan> source_;
  rows::Schema schema_;  ///< of a file, only the names in its header
  tables::SyncSurvey survey_;
  SyncedTable result_;
  std::string began_at_;   ///< SyncState::synced_at
  Names omitted_;          ///< the excluded columns, as `schema_` had them
  Names excluded_fields_;  ///< the exclusions that concern this table, for its state
  bool adds_partition_ = false;

  const rows::Column* cursor_column_ = nullptr;
  std::optional<tables::ChangedRows> cursor_;
  std::string position_problem_;
  std::chrono::milliseconds overlap_{};
  std::optional<ApiCursor> api_cursor_;
  std::string api_position_;

  bool can_follow_ = false, keeps_rows_ = false;
  bool deletes_filtered_ = false;  ///< although the cursor keeps the rows that the source has purged
  enum class FilteredRows { none, listed, unknown } stored_filtered_ = FilteredRows::none;
  std::optional<KeyProbe> source_keys_;     ///< before any filter
  std::optional<KeyProbe> filtered_keys_;   ///< of the rows that a filter has left out, if the steps pass the key
  std::optional<rows::RowSpool> all_keys_;  ///< TableRun::source_keys
  SpoolIntake* intake_ = nullptr;           ///< during read()
  std::size_t listed_total_ = 0;
  bool has_shrunk_ = false;  ///< that total, from one page to the next

  const std::shared_ptr<ItemPaths> item_paths_ = std::make_shared<ItemPaths>(observer_.diagnostics);
  Names spellings_, items_;  ///< for the next state

  InputColumns files_;
  rows::RowParser parser_;
  rows::RowRenderer renderer_;
  std::set<std::string, std::less<>> masked_fields_;  ///< also those that differ from a mask's name in case
  MaskWatch mask_watch_{input_};
};

}  // namespace flexi::engine
