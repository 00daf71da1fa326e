// SPDX-License-Identifier: Apache-2.0
#include "apps/mirror/masked_tables.hpp"

#include <filesystem>
#include <utility>

#include "apps/flows/mirrors/mask_survey.hpp"
#include "connectors/file/whole_file.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::apps {

using core::Result;

namespace {

std::string tables_file(const std::string& folder) { return folder + "/tables.jsonl"; }

Result<TablesByName> recall_tables(const std::optional<std::string>& folder) {
  constexpr std::size_t kMaxBytes = 1 << 30;
  std::error_code unknown;
  if (!folder || !std::filesystem::exists(tables_file(*folder), unknown)) return TablesByName();
  FLEXI_TRY(const auto text, runtime::read_text_file(tables_file(*folder), kMaxBytes, runtime::OtherBytes::keep));
  auto remembered = parse_table_lines(text);
  if (!remembered) return core::conflict(tables_file(*folder) + " is damaged: remove it");
  return remembered;
}

}  // namespace

Result<TablesByName> check_masked_tables(const services::broker::CustomActionOptions& mirror,
                                         const std::optional<std::string>& folder,
                                         const core::Diagnostics& diagnostics) {
  const auto any_service = [](const std::string&) { return steps::Environment::Service(); };
  const auto chain = steps::Chain::compile(mirror.steps, {.service = any_service});
  if (!chain) return TablesByName();  // whatever runs the steps reports their error
  auto coverage = MaskCoverage::of(*chain.value());
  if (coverage.empty()) return TablesByName();
  FLEXI_TRY(const auto remembered, recall_tables(folder));
  auto checked = MaskSurvey(std::move(coverage), mirror, diagnostics).check_all(remembered);
  if (!checked && core::is_transient(checked.error().kind)) return TablesByName();  // the flow waits, and checks then
  if (checked) checked.value().insert(remembered.begin(), remembered.end());        // this run may select fewer tables
  return checked;
}

Result<void> remember_masked_tables(const TablesByName& checked, const std::string& folder) {
  connectors::file::PartialFile file(tables_file(folder), runtime::FileRole::state);
  FLEXI_TRY(file.append(format_table_lines(checked)));
  return file.publish(connectors::file::PartialFile::Existing::replace);
}

}  // namespace flexi::apps
