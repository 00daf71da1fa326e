// SPDX-License-Identifier: Apache-2.0
#pragma once

// The tables and columns that a masked flow takes. It leaves out others that could hold text, until the user has masked
// or accepted them. Their definitions still reach the destination, which therefore cannot tell what was accepted.
//
// Format: a line of the steps' checkpoint (rename_guard.hpp) for the table "*taken*". For each table, it has an object
//   whose kind is "taken", and whose definition lists the columns, percent-encoded and separated by commas. An object
//   of the kind "ancestors" lists those in the same way. 0.6.0 keeps the line, and ignores it.

#include <atomic>
#include <mutex>
#include <optional>
#include <string>

#include "apps/flows/mirrors/mask_survey.hpp"
#include "apps/flows/mirrors/masked_steps.hpp"
#include "pipeline/spec.hpp"

namespace flexi::apps {

std::string format_taken_line(const TablesByName& taken);
core::Result<TablesByName> parse_taken_line(std::string_view line);

class TakenColumns final : public TableAdmission {
 public:
  TakenColumns(MaskSurvey survey, core::Diagnostics diagnostics)
      : survey_(std::move(survey)), diagnostics_(std::move(diagnostics)) {}

  /// As an InputCheck, which keeps its line of the checkpoint from `next`.
  core::Result<std::size_t> check(const pipeline::DestinationSpec::InputCheck& next,
                                  std::span<const core::Entry> inputs, std::string& checkpoint);

  core::Result<Verdict> judge(const rows::Schema& table) override;
  std::uint64_t generation() const override { return generation_; }
  bool checks_members() const override { return true; }

 private:
  /// @param has_run without a line, so 0.6.0 has begun the flow, or it had no masks
  core::Result<void> begin(const std::string& line, bool has_run);
  core::Result<void> observe(const core::Entry& control_event);
  /// Takes what needs no decision, and warns of the rest.
  /// @param table an outline with its types and ancestors
  Verdict admit(const rows::Schema& table);
  /// Adds the types and ancestors that the source has now.
  core::Result<rows::Schema> completed(rows::Schema table) const;

  const MaskSurvey survey_;
  const core::Diagnostics diagnostics_;
  std::atomic<std::uint64_t> generation_ = 0;
  std::mutex mutex_;  ///< the rest
  std::optional<TablesByName> taken_;
  std::string line_;  ///< empty: `taken_` has changed
};

}  // namespace flexi::apps
