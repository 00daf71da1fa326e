// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/surveyed_rows.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "connectors/sqlite/row_block.hpp"
#include "core/scan_request.hpp"
#include "runtime/async/background_job.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

SurveyedRows::SurveyedRows(Session& snapshot, Relation& relation, Options options)
    : snapshot_(snapshot), relation_(relation), select_("SELECT * FROM " + relation.from()),
      options_(std::move(options)) {
  constexpr std::uintmax_t kMaxFileBytes = std::uintmax_t{2} << 30, kShareOfFreeSpace = 16;
  std::error_code unknown;
  const auto space = std::filesystem::space(runtime::temporary_folder(), unknown);
  if (unknown || options_.condition != core::kAllRows) return;
  spare_bytes_ = std::min(space.available / kShareOfFreeSpace, kMaxFileBytes);
  kept_ = std::make_unique<Kept>();
  kept_->file.compresses = options_.compresses;
}

Result<std::uint64_t> SurveyedRows::survey() {
  FLEXI_TRY(auto statement, snapshot_.prepare(select_));
  width_ = statement.columns().size();
  runtime::ByteBuffer open, full;
  runtime::BackgroundJob observer;
  std::uint64_t count = 0;
  for (;; ++count) {
    FLEXI_TRY(const bool has_row, statement.step());
    if (!has_row) break;
    append_to_block(open, statement.row());
    if (open.size() < kRowBlockBytes) continue;
    FLEXI_TRY(observer.finish());
    std::swap(open, full);
    open.clear();
    FLEXI_TRY(observer.start([this, &full]() -> Result<void> {
      observe(full.view());
      return core::ok();
    }));
  }
  FLEXI_TRY(observer.finish());
  observe(open.view());
  relation_.end_survey();
  return count;
}

void SurveyedRows::observe(std::string_view block) {
  std::vector<Value> row(width_);
  runtime::ByteBuffer hashes;
  for (auto unread = block; !unread.empty();) {
    take_from_block(unread, row);
    relation_.observe(row);
    if (kept_ && options_.has_hashes) hashes.append_bits(row_hash(row));
  }
  if (!kept_ || block.empty()) return;
  auto& writer = kept_->writer;
  writer.begin_row();
  for (const auto bytes : {hashes.view(), block}) writer.add_valid_text(bytes);
  kept_->blocks.add({.value = writer.end_row(), .names = writer.names()});
  if (!kept_->blocks.flush() || kept_->blocks.stored_bytes() > spare_bytes_) kept_.reset();
}

Result<void> SurveyedRows::for_each(const Visit& visit) {
  if (!kept_)
    return for_each_row(snapshot_, select_ + " WHERE " + options_.condition, [&](auto row) {
      return visit(row, options_.has_hashes ? row_hash(row) : 0);
    });
  std::vector<Value> row(width_);
  return kept_->blocks.drain([&](const rows::Row& block) -> Result<void> {
    const char* at = block.value.data();
    const auto hashes = rows::PackedValue::take_from(at).bytes;
    auto unread = rows::PackedValue::take_from(at).bytes;
    for (std::size_t offset = 0; !unread.empty(); offset += sizeof(std::uint64_t)) {
      take_from_block(unread, row);
      FLEXI_TRY(visit(row, options_.has_hashes ? runtime::load_bits<std::uint64_t>(&hashes[offset]) : 0));
    }
    return core::ok();
  });
}

}  // namespace flexi::connectors::sqlite
