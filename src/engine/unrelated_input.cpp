// SPDX-License-Identifier: Apache-2.0
#include "engine/unrelated_input.hpp"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <set>

#include "tables/similar_name.hpp"

namespace flexi::engine {

namespace {

bool is_name_character(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

/// Whether `word` occurs other than within a longer name, and `accepts` the text after it.
bool has_word(std::string_view text, std::string_view word, const std::function<bool(std::string_view)>& accepts = {}) {
  for (auto at = text.find(word); at != text.npos; at = text.find(word, at + 1)) {
    const auto rest = text.substr(at + word.size());
    const bool has_prefix = at > 0 && (is_name_character(text[at - 1]) || text[at - 1] == '.');
    const bool has_suffix = !rest.empty() && is_name_character(rest.front());
    if (has_prefix || has_suffix) continue;
    if (!accepts || accepts(rest.substr(std::min(rest.find_first_not_of(' '), rest.size())))) return true;
  }
  return false;
}

bool names_field(std::string_view expression, const std::string& field) {
  const std::string forms[] = {"$." + field,        "$.\"" + field + "\"", "$['" + field + "']",
                               "> '" + field + "'", "->'" + field + "'",   "->>'" + field + "'"};
  const auto is_used = [expression](const std::string& form) {
    return form.starts_with('$') ? has_word(expression, form) : expression.contains(form);
  };
  return std::ranges::any_of(forms, is_used);
}

/// Its result may then have any columns.
bool reads_whole_message(std::string_view expression) {
  const bool takes_text = expression.starts_with("parse ") || expression.starts_with("split lines");
  if (takes_text) return !has_word(expression, "from") || has_word(expression, "payload");
  const auto is_whole = [](std::string_view rest) {
    return !rest.starts_with('.') && !rest.starts_with('=') && !rest.starts_with("->") && !rest.starts_with("['") &&
           !rest.starts_with(", '$.");
  };
  return expression.starts_with("call ") || has_word(expression, "$", is_whole) ||
         has_word(expression, "payload", is_whole);
}

bool is_read_by(const InputFile& file, std::span<const std::string> expressions) {
  const auto reads = [&columns = file.columns](const std::string& expression) {
    if (columns.is_blank()) return false;
    return reads_whole_message(expression) ||
           std::ranges::any_of(columns.names, [&expression](auto& name) { return names_field(expression, name); });
  };
  return std::ranges::any_of(expressions, reads);
}

std::string listed_columns(const ColumnNames& columns) {
  constexpr std::size_t kMaxNames = 5, kMaxNameBytes = 60;
  if (columns.names.empty()) return "only text without columns";
  std::string list;
  for (std::size_t count = 0; const auto& name : columns.names) {
    if (count > 0) list += ", ";
    if (++count > kMaxNames) return list + "…";
    list += name.size() > kMaxNameBytes ? "a long name" : "\"" + name + "\"";
  }
  return list;
}

/// Removes the files that an old row accounts for.
class OldRowComparison {
 public:
  explicit OldRowComparison(std::vector<InputFile>& files) : files_(files), first_count_(files.size()) {}

  /// @return whether further rows matter
  bool add(std::string_view row) {
    constexpr std::size_t kMaxUnrelatedRows = 10'000;
    ++row_count_;
    ColumnNames columns;
    columns.add_record(parser_, {.value = row});
    if (columns.has_text) std::erase_if(files_, [](const InputFile& file) { return file.columns.has_text; });
    for (const auto& name : columns.names)
      if (old_.names.insert(name).second) remove_files_with(tables::loose_name(name));
    // If some files have matched, the old content may have the rows of one file after those of another.
    return !files_.empty() && (row_count_ < kMaxUnrelatedRows || files_.size() < first_count_);
  }

  bool has_rows() const { return row_count_ > 0; }
  const ColumnNames& old_columns() const { return old_; }

 private:
  void remove_files_with(const std::string& name) {
    std::erase_if(files_, [&name](const InputFile& file) {
      return std::ranges::find(file.columns.names, name, tables::loose_name) != file.columns.names.end();
    });
  }

  std::vector<InputFile>& files_;
  const std::size_t first_count_;
  rows::RowParser parser_;
  ColumnNames old_;
  std::size_t row_count_ = 0;
};

}  // namespace

core::Result<std::optional<UnrelatedInput>>
find_unrelated_input(std::vector<InputFile> files, std::span<const std::string> expressions,
                     const std::string& old_name, const ReadOldRows& read_old_rows) {
  std::erase_if(files, [expressions](const InputFile& file) { return is_read_by(file, expressions); });
  if (files.empty()) return std::nullopt;
  OldRowComparison comparison(files);
  FLEXI_TRY(read_old_rows([&comparison](std::string_view row) { return comparison.add(row); }));
  if (!comparison.has_rows()) return std::nullopt;
  const auto& old = comparison.old_columns();
  for (const auto& [name, columns] : files) {
    if (columns.is_blank())
      return UnrelatedInput{name, "is blank, without even a header or [], so it shares no column with " + old_name};
    if (!old.names.empty())
      return UnrelatedInput{name, "shares no column with " + old_name + ": it has " + listed_columns(columns) +
                                      " instead of " + listed_columns(old)};
  }
  return std::nullopt;
}

std::optional<core::Diagnostic> find_unfilterable_file(std::span<const InputFile> files,
                                                       std::span<const std::string> steps) {
  std::set<std::string> names;
  for (const auto& file : files) names.insert(file.columns.names.begin(), file.columns.names.end());
  for (const auto& name : names) {
    const auto filters = [&name](auto& step) { return step.starts_with("where ") && names_field(step, name); };
    if (std::ranges::none_of(steps, filters)) continue;
    for (const auto& [file, columns] : files)
      if (columns.is_header && !columns.is_blank() && !columns.names.contains(name))
        return core::Diagnostic{"field-never-found"_code,
                                file + " has no column \"" + name + "\", so the filter takes it for NULL there",
                                "if it was renamed, filter on both names with coalesce()"};
  }
  return std::nullopt;
}

}  // namespace flexi::engine
