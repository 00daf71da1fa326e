// SPDX-License-Identifier: Apache-2.0
#include "rows/text_evidence.hpp"

#include <algorithm>

#include "rows/column_spellings.hpp"
#include "rows/inference.hpp"
#include "rows/spelled_numbers.hpp"

namespace flexi::rows {

namespace {

bool is_amount_with_sign(std::string_view text) {
  for (const std::string_view sign : {"%", "$", "€", "£", "¥"}) {
    const auto at = text.find(sign);
    if (at == text.npos) continue;
    const auto number = std::string(text).erase(at, sign.size());
    return runtime::read_number(number, {.decimal = "."}) || runtime::read_number(number, {.decimal = ","});
  }
  return false;
}

constexpr std::string_view kAmountRemedy =
    "For numbers, remove the sign with a step such as set $.price = number(regexp_replace($.price, '[$€£¥%]', ''))";

}  // namespace

void TextEvidence::examine(std::string_view text, bool is_cell) {
  constexpr std::size_t kKeptBytes = 200;  // more than a message shows
  const bool spoils_booleans = !boolean_word(first_text_).empty() && boolean_word(text).empty();
  const auto is_gap = [](std::string_view word) { return is_gap_word(word) || is_further_gap_word(word); };
  const bool spoils_gaps = is_gap(first_text_) && !is_gap(text);
  const runtime::JsonMember field{.name = {}, .kind = runtime::JsonMember::Kind::string, .text = text};
  const auto is_typed_with = [&](const runtime::CellOptions& options) {
    const auto type = infer_value(field, is_cell, options).type.type;
    return type != Type::text && type != Type::uuid;
  };
  const bool is_readable =
      (is_cell && !boolean_word(text).empty()) || is_typed_with({.dates = "dmy", .decimal = ","}) ||
      is_typed_with({.dates = "mdy", .decimal = "."});
  const bool spoils_format = !is_readable && readable_ == texts_ - 1;
  if (texts_ == 1 || spoils_booleans || spoils_gaps || spoils_format) first_text_ = text.substr(0, kKeptBytes);
  readable_ += is_readable;
  amounts_ += is_amount_with_sign(text);
  quoted_ += !is_cell && runtime::is_json_number(text);
}

bool TextEvidence::is_doubtful() const {
  if (texts_ == 0) return false;
  const auto estimated_readable = (readable_ + amounts_) * texts_ / std::min(texts_, kExaminedTexts);
  return typed_ + 2 * estimated_readable >= texts_;
}

std::string TextEvidence::problem(std::string_view column) const {
  return runtime::cell_problem(column, first_text_, "has made it a text column");
}

void TextEvidence::add_table_note(ColumnNotes& notes, std::string_view column, bool is_key) const {
  const bool may_be_code = first_text_.find_first_of("0123456789") != first_text_.npos;
  std::string then = ". `sync` restores the type once all values fit. After `copy` or in a flow,";
  if (may_be_code) then = ". Then";
  if (is_key) then = ". A key stays text. To change that,";
  then += " convert the column yourself, or drop the table if you can load all its rows again";
  const auto add = [&](std::string_view cause, std::string_view remedy) {
    notes.add(cause, column, {"column-is-text"_code, problem(column), std::string(remedy) + then});
  };
  if (!boolean_word(first_text_).empty())
    add("boolean", "For booleans, add ?types=" + std::string(column) + ":boolean");
  else if (quoted_ == std::min(texts_, kExaminedTexts))
    add("quoted", "For numbers, convert the strings with a step such as set $.price = number($.price)");
  else if (amounts_ > readable_) add("sign", kAmountRemedy);
  else if (readable_ == std::min(texts_, kExaminedTexts))
    add("format", "For numbers or dates, name their format with ?decimal= or ?dates=");
  else if (readable_ > 0)
    add("both", "For numbers or dates, name a placeholder with ?null=, and their format with ?decimal= or ?dates=");
  else
    add("placeholder",
        "For numbers or dates, name a placeholder for missing values with ?null= or the column's type with ?types=");
}

void TextEvidence::extend_file_note(std::optional<core::Diagnostic>& note, std::string_view column) const {
  if (!is_doubtful()) return;
  if (note) {
    constexpr std::size_t kMaxProblemBytes = 400;
    constexpr std::string_view kMore = "; likewise in further columns";
    if (note->problem.size() < kMaxProblemBytes) note->problem += "; " + problem(column);
    else if (!note->problem.ends_with(kMore)) note->problem += kMore;
    return;
  }
  note = core::Diagnostic{
      "column-is-text"_code, problem(column),
      "For numbers or dates, give the source a placeholder for missing values with ?null=, a "
      "format with ?decimal= or ?dates=, or ?types=. Then load all rows again. Remove this output first, unless "
      "`sync` replaces it"};
}

}  // namespace flexi::rows
