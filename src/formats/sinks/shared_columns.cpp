// SPDX-License-Identifier: Apache-2.0
#include "formats/sinks/shared_columns.hpp"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "formats/container_formats.hpp"
#include "formats/sinks/kept_files.hpp"
#include "formats/sinks/staged_files.hpp"
#include "rows/data_type.hpp"

namespace flexi::formats {

using core::Result;

namespace {

/// Whether no other type holds both the older partitions' values and the new ones.
bool ends_as_text(const TypeChange& change) {
  const auto from = rows::DataType::parse(change.from), to = rows::DataType::parse(change.to);
  if (!from || !to) return false;
  if (to->kind == rows::Kind::text) return true;
  if (change.is_cast) return false;
  const auto takes_anything = [](rows::Type family) {
    return family == rows::Type::text || family == rows::Type::json;
  };
  if (takes_anything(from->family()) || takes_anything(to->family())) return false;
  const bool are_numbers = rows::holds_numbers(from->family()) && rows::holds_numbers(to->family());
  return !are_numbers && !rows::covering_type(*from, *to);
}

}  // namespace

SharedColumns::SharedColumns(const TableFiles& partition, tables::LoadContext context)
    : partition_(partition), plain_encoding_(partition.encoding), context_(std::move(context)),
      files_(partition.open_partitions()) {}

Result<const TableFiles*> SharedColumns::inherit() {
  FLEXI_TRY(const auto stored, FileState::read(*files_));
  FLEXI_TRY(const auto all, files_->list());
  FLEXI_TRY(const auto own, partition_.open()->list());
  auto& encoding = partition_.encoding;
  FLEXI_TRY(encoding.types, container_format(encoding.options.format, {})->make_table(encoding.options));
  if (stored.kept && all.size() > own.size()) encoding.types->inherit(stored.kept->columns.types);
  return &partition_;
}

void SharedColumns::add_changes(tables::Comparison& comparison) const {
  for (const auto& change : partition_.encoding.types->changes()) {
    comparison.changes.widened.push_back(change.column);
    if (ends_as_text(change))
      comparison.hazards.push_back({"the column \"" + change.column + "\" would change from " + change.from +
                                        " to text in all partitions, permanently",
                                    "Correct its values, choose its type with --cast, or"});
  }
}

Result<void> SharedColumns::lock() {
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
    auto begun = files_->begin();
    if (begun || begun.error().code != kFilesLocked) return begun;
    FLEXI_TRY(context_.may_continue());
  }
}

Result<void> SharedColumns::align() {
  FLEXI_TRY(const auto stored, FileState::read(*files_));
  FLEXI_TRY(auto listed, files_->list());
  std::ranges::sort(listed);
  KeptFiles kept(plain_encoding_, *files_, context_);
  FLEXI_TRY(kept.open(listed, &stored, /*drops_empty=*/true));
  if (kept.all().empty()) return core::ok();
  FLEXI_TRY(kept.align());
  FileState next{.kept = KeptVersions{.columns = kept.columns()}};
  tables::Names with_rows;
  bool has_changes = kept.all().size() < listed.size();
  for (const auto& file : kept.all()) {
    FLEXI_TRY(file.content ? files_->write(file.name, kept.content_of(file)) : core::ok());
    has_changes |= file.content.has_value();
    next.records[file.name] = {.version = files_->version_of(file.name), .rows = 1};  // at least
    with_rows.push_back(file.name);
  }
  // A file without rows may have any types.
  FLEXI_TRY(has_changes ? files_->publish(names_without(listed, with_rows)) : core::ok());
  (void)files_->write_state(next.str());  // in a bucket, another partition's run may have been first
  return core::ok();
}

}  // namespace flexi::formats
