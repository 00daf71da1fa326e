// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/taken_columns.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "apps/flows/mirrors/copied_tables.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::apps {

using core::Result;

namespace {

constexpr const char *kTakenTable = "*taken*", *kTakenKind = "taken", *kAncestorsKind = "ancestors";

std::string encoded_names(const std::vector<std::string>& names) {
  const auto encode = [](const std::string& name) { return runtime::percent_encode_only(name, "%,"); };
  return fmt::format("{}", fmt::join(names | std::views::transform(encode), ","));
}

std::string cut_taken_line(std::string& checkpoint) {
  const auto begin = checkpoint.find(fmt::format(R"({{"table":"{}")", kTakenTable));
  if (begin == checkpoint.npos) return {};
  const auto line = checkpoint.substr(begin, checkpoint.find('\n', begin) + 1 - begin);
  checkpoint.erase(begin, line.size());
  return line;
}

}  // namespace

std::string format_taken_line(const TablesByName& taken) {
  rows::Schema line{.table = kTakenTable};
  for (const auto& [name, table] : taken) {
    line.objects.push_back({.kind = kTakenKind, .name = name, .definition = encoded_names(names_of_columns(table))});
    if (const auto ancestors = ancestors_of(table); !ancestors.empty())
      line.objects.push_back({.kind = kAncestorsKind, .name = name, .definition = encoded_names(ancestors)});
  }
  return line.str() + '\n';
}

Result<TablesByName> parse_taken_line(std::string_view line) {
  FLEXI_TRY(const auto stored, rows::Schema::parse(line));
  TablesByName taken;
  for (const auto& [kind, name, list] : stored.objects) {
    auto& table = taken[name];
    table.table = name;
    for (const auto part : list | std::views::split(',')) {
      const auto decoded = runtime::percent_decode(std::string_view(part));
      if (decoded.empty()) continue;
      if (kind == kTakenKind) table.columns.push_back({.name = decoded});
      else table.objects.push_back({.kind = kAncestorKind, .name = decoded, .definition = {}});
    }
  }
  return taken;
}

Result<std::size_t> TakenColumns::check(const pipeline::DestinationSpec::InputCheck& next,
                                        std::span<const core::Entry> inputs, std::string& checkpoint) {
  const auto stored = cut_taken_line(checkpoint);
  const bool has_run = !checkpoint.empty();
  auto count = next(inputs, checkpoint);
  if (!survey_.rules().hides_values()) return count;

  const std::lock_guard lock(mutex_);
  const auto follow = [&]() -> Result<void> {
    FLEXI_TRY(taken_ ? core::ok() : begin(stored, has_run));
    for (const auto& input : inputs.first(count.value())) {
      FLEXI_TRY(input.is_control ? observe(input) : core::ok());
    }
    return core::ok();
  };
  if (const auto followed = count ? follow() : core::ok(); !followed) count = followed.error();
  if (taken_ && line_.empty()) line_ = format_taken_line(*taken_);
  checkpoint += taken_ ? line_ : stored;
  return count;
}

Result<void> TakenColumns::begin(const std::string& line, bool has_run) {
  if (!line.empty() && !diagnostics_.is_silenced("not-masked"_code)) {
    FLEXI_TRY(taken_, parse_taken_line(line));
    return core::ok();
  }
  FLEXI_TRY(auto current, survey_.read_sources());
  if (has_run && !diagnostics_.is_silenced("not-masked"_code)) {
    FLEXI_TRY(const auto copied, survey_.read_destinations(current));
    if (!copied.empty()) keep_known(current, copied);
  }
  taken_ = std::move(current);
  return core::ok();
}

Result<void> TakenColumns::observe(const core::Entry& control_event) {
  const auto definition = rows::Schema::parse(control_event.schema);
  if (!definition || definition.value().table.empty()) return core::ok();
  auto table = outline_of(definition.value());
  const auto known = taken_->find(table.table);
  if (has_parent(definition.value())) {
    FLEXI_TRY(table, completed(std::move(table)));
  }
  // A table that has left its parent keeps those masks.
  if (known != taken_->end() && table.objects.empty()) table.objects = known->second.objects;
  if (known != taken_->end() && table.objects != known->second.objects) ++generation_;
  admit(table);
  return core::ok();
}

Result<TableAdmission::Verdict> TakenColumns::judge(const rows::Schema& table) {
  const std::lock_guard lock(mutex_);
  if (!taken_) return core::unavailable("the masked mirror has not yet listed its tables");
  const auto known = taken_->find(table.table);
  if (known == taken_->end()) {
    FLEXI_TRY(const auto whole, completed(table));
    return admit(whole);
  }
  const auto is_taken = [&known](const rows::Column& column) { return known->second.find(column.name) != nullptr; };
  if (!table.document.empty() || std::ranges::all_of(table.columns, is_taken))
    return Verdict{.ancestors = known->second.objects};
  FLEXI_TRY(auto whole, completed(table));
  if (whole.objects.empty()) whole.objects = known->second.objects;
  return admit(whole);
}

Result<rows::Schema> TakenColumns::completed(rows::Schema table) const {
  FLEXI_TRY(auto current, survey_.read_sources(table.table));
  const auto& listed = current[table.table];
  for (auto& column : table.columns)
    if (const auto* found = listed.find(column.name)) column = *found;
  table.objects = listed.objects;
  return table;
}

TableAdmission::Verdict TakenColumns::admit(const rows::Schema& table) {
  Verdict verdict{.ancestors = table.objects};
  for (const auto& addition : survey_.find_unaccepted(table, *taken_)) {
    if (addition.column.empty()) verdict.is_left_out = true;
    else verdict.left_out_columns.push_back(addition.column);
    diagnostics_.report("mask-needed"_code,
                        fmt::format("{} could hold text, and has no mask, so its values are left out", addition.str()),
                        fmt::format("{}. Then copy the table again, with --snapshot {} or `sources reset`",
                                    addition.choices(), table.table));
  }
  if (verdict.is_left_out) return verdict;
  auto& own = (*taken_)[table.table];
  const auto earlier = own;
  own.table = table.table;
  own.objects = table.objects;
  for (const auto& column : table.document.empty() ? table.columns : std::vector<rows::Column>())
    if (!own.find(column.name) && !std::ranges::contains(verdict.left_out_columns, column.name))
      own.columns.push_back({.name = column.name});
  if (own != earlier) line_.clear();
  return verdict;
}

}  // namespace flexi::apps
