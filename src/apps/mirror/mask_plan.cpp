// SPDX-License-Identifier: Apache-2.0
#include "apps/mirror/mask_plan.hpp"

#include <algorithm>
#include <cctype>

#include "apps/flows/mirrors/copied_tables.hpp"
#include "apps/flows/mirrors/mask_rules.hpp"
#include "apps/flows/mirrors/table_rule_check.hpp"

namespace flexi::apps {

namespace {

/// "homePhone2" has "home" and "phone".
std::vector<std::string> words_of_column(std::string_view column) {
  std::vector<std::string> words;
  unsigned char previous = ' ';
  for (const unsigned char c : column) {
    const bool begins_word = !std::isalpha(previous) || (std::islower(previous) && std::isupper(c));
    previous = c;
    if (!std::isalpha(c)) continue;
    if (begins_word) words.emplace_back();
    words.back() += static_cast<char>(std::tolower(c));
  }
  return words;
}

bool is_personal_word(const std::string& word) {
  constexpr std::string_view kParts[] = {"address", "birth",    "email",  "passport", "passw",  "phone",
                                         "postal",  "postcode", "salary", "secret",   "street", "zipcode"};
  constexpr std::string_view kWords[] = {"addr",   "card", "city",     "dob",   "fax",       "gender",
                                         "iban",   "ip",   "latitude", "login", "longitude", "mail",
                                         "mobile", "ssn",  "tel",      "token", "zip"};
  return word.ends_with("name") || std::ranges::count(kWords, word) > 0 ||
         std::ranges::any_of(kParts, [&word](auto part) { return word.contains(part); });
}

}  // namespace

bool looks_personal(std::string_view column) {
  const auto words = words_of_column(column);
  const bool is_reference_or_time = !words.empty() && (words.back() == "id" || words.back() == "at");
  return !is_reference_or_time && std::ranges::any_of(words, is_personal_word);
}

core::Result<MaskPlan> MaskPlan::of(std::span<const std::string> texts, const std::string& source_url,
                                    const core::Diagnostics& diagnostics) {
  MaskPlan plan;
  if (texts.empty() || !takes_table_rules(source_url)) return plan;
  const auto any_service = [](const std::string&) { return steps::Environment::Service(); };
  const auto chain = steps::Chain::compile(texts, {.service = any_service, .diagnostics = diagnostics});
  if (!chain) return core::invalid_argument(chain.error().text());
  const auto coverage = MaskCoverage::of(*chain.value());
  FLEXI_TRY(const auto selected, read_selected_tables(source_url));
  const MaskRules rules(texts);
  for (const auto& [name, table] : selected) {
    const auto decisions = rules.decisions(table);
    for (const auto& column : table.columns) {
      const bool has_mask = decisions.hides(column.name) ||
                            (coverage.masked.contains(column.name) && !coverage.common.masked.contains(column.name));
      if (has_mask && column.generated.empty()) plan.masked.push_back(name + "." + column.name);
      else if (looks_personal(column.name)) plan.unmasked_personal.push_back(name + "." + column.name);
    }
  }
  return plan;
}

}  // namespace flexi::apps
