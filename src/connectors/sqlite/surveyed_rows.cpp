// SPDX-License-Identifier: Apache-2.0
#include "connectors/sqlite/surveyed_rows.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "connectors/sqlite/row_block.hpp"
#include "runtime/async/background_job.hpp"
#include "tables/read/partial_read.hpp"

namespace flexi::connectors::sqlite {

using core::Result;

SurveyedRows::SurveyedRows(Session& snapshot, Relation& relation, std::string condition)
    : snapshot_(snapshot), relation_(relation), select_("SELECT * FROM " + relation.from()),
      condition_(std::move(condition)) {
  constexpr std::uintmax_t kMaxFileBytes = std::uintmax_t{2} << 30, kShareOfFreeSpace = 16;
  std::error_code unknown;
  const auto space = std::filesystem::space(runtime::temporary_folder(), unknown);
  if (unknown || condition_ != tables::kAllRows) return;
  spare_bytes_ = std::min(space.available / kShareOfFreeSpace, kMaxFileBytes);
  file_.emplace();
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
    if (file_) hashes.append_bits(has_hashes_ ? row_hash(row) : 0);
  }
  if (file_ && !block.empty()) keep(block, hashes.view());
}

void SurveyedRows::keep(std::string_view values, std::string_view hashes) {
  if (values.size() + hashes.size() > spare_bytes_) return file_.reset();
  spare_bytes_ -= values.size() + hashes.size();
  const auto of_values = file_->append(values), of_hashes = file_->append(hashes);
  if (!of_values || !of_hashes) return file_.reset();
  blocks_.push_back({of_values.value(), of_hashes.value()});
}

Result<void> SurveyedRows::for_each(const Visit& visit) const {
  if (!file_)
    return for_each_row(snapshot_, select_ + " WHERE " + condition_, [&](auto row) {
      return visit(row, has_hashes_ ? row_hash(row) : 0);
    });
  std::vector<Value> row(width_);
  std::string values, hashes;
  for (const auto& block : blocks_) {
    FLEXI_TRY(file_->read(block.values, values));
    FLEXI_TRY(file_->read(block.hashes, hashes));
    std::string_view unread = values;
    for (std::size_t at = 0; at < hashes.size(); at += sizeof(std::uint64_t)) {
      take_from_block(unread, row);
      FLEXI_TRY(visit(row, runtime::load_bits<std::uint64_t>(&hashes[at])));
    }
  }
  return core::ok();
}

}  // namespace flexi::connectors::sqlite
