// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>

#include "engine/sync.hpp"
#include "rows/row_parser.hpp"
#include "tables/masks/leaks.hpp"

namespace flexi::engine {

/// Watches the rows of one table for values that its masks and steps are meant to hide, but would not.
/// Lifetime/threads: one thread at a time; the input outlives it
class MaskWatch {
 public:
  explicit MaskWatch(const SyncInput& input) : input_(input) {}

  /// Before the rows.
  /// @param source with its excluded columns
  /// @param accepts_additions the user has accepted all new tables and columns
  core::Result<void> begin(const rows::Schema& source, const tables::SyncSurvey& survey, bool accepts_additions);
  void observe_header(std::span<const std::string> names);
  /// Without steps, it is also the output.
  void observe_input(const rows::Row& row);
  void observe_output(const rows::Row& row);
  /// After the rows.
  /// @param is_partial a few changed rows say little about whole columns
  core::Result<void> finish(bool is_partial) const;

 private:
  struct Field {
    bool is_input = false, is_output = false;
    bool has_text = false, has_other_value = false;  ///< as an input
  };

  bool is_excluded(const std::string& name) const;
  bool is_copied_text(const std::string& name) const;
  core::Result<void> check_required_columns() const;
  core::Result<void> check_additions() const;

  const SyncInput& input_;
  rows::Schema declared_;  ///< without columns unless the source is a SQL table or query
  Names earlier_columns_;
  std::map<std::string, Field, std::less<>> fields_;
  bool has_known_columns_ = false, has_outputs_ = false;
  bool lacks_required_ = !input_.required_columns.empty();
  const bool hides_values_ = input_.decisions.hides_any();
  rows::RowParser parser_;
  tables::TwinColumns twins_{input_.decisions};
  core::Result<void> members_ = core::ok();
};

}  // namespace flexi::engine
