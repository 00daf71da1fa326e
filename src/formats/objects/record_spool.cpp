// SPDX-License-Identifier: Apache-2.0
#include "formats/objects/record_spool.hpp"

#include <unistd.h>

#include <string_view>
#include <utility>

#include "core/bytes.hpp"

namespace flexi::formats {

using core::Result;

namespace {

constexpr std::size_t kMaxSpoolBufferBytes = std::size_t{4} << 20;
constexpr unsigned kSpooledCsvRow = 1, kSpooledSchema = 2;

Result<void> visit_spooled(std::string_view bytes, std::string& schema, const RecordSpool::Visit& visit) {
  for (core::ByteReader reader(bytes); reader.remaining() > 0;) {
    const auto offset = reader.varint();
    const auto flags = reader.varint();
    if (flags & kSpooledSchema) schema = reader.sized();
    const FileRecord record{.value = reader.sized(),
                            .schema = schema,
                            .is_csv_row = (flags & kSpooledCsvRow) != 0,
                            .cell_format = reader.sized()};
    FLEXI_TRY(visit(offset, record));
  }
  return core::ok();
}

}  // namespace

Result<void> RecordSpool::add(std::size_t number, std::uint64_t offset, const FileRecord& record) {
  if (lists_.size() <= number) lists_.resize(number + 1);
  auto& list = lists_[number];
  const auto size_before = list.buffer.size();
  const bool has_new_schema = record.schema != list.schema;
  core::append_varint(list.buffer, offset);
  core::append_varint(list.buffer, (record.is_csv_row ? kSpooledCsvRow : 0) | (has_new_schema ? kSpooledSchema : 0));
  if (has_new_schema) core::append_sized(list.buffer, list.schema.assign(record.schema));
  core::append_sized(list.buffer, record.value);
  core::append_sized(list.buffer, record.cell_format);
  buffered_bytes_ += list.buffer.size() - size_before;
  return buffered_bytes_ < kMaxSpoolBufferBytes ? core::ok() : spill();
}

Result<void> RecordSpool::spill() {
  if (!file_) {
    FLEXI_TRY(file_, TemporaryFile::create());
  }
  for (auto& list : lists_) {
    if (list.buffer.empty()) continue;
    const auto bytes = std::exchange(list.buffer, {});
    FLEXI_TRY(file_->append(bytes));
    list.extents.push_back({.position = file_bytes_, .bytes = bytes.size()});
    file_bytes_ += std::ssize(bytes);
  }
  buffered_bytes_ = 0;
  return core::ok();
}

Result<void> RecordSpool::read(std::size_t number, const Visit& visit) const {
  const auto& list = lists_.at(number);
  std::string bytes, schema;
  for (const auto& extent : list.extents) {
    bytes.resize(extent.bytes);
    if (::pread(file_->fd(), bytes.data(), bytes.size(), extent.position) != std::ssize(bytes))
      return core::unavailable("a temporary file can't be read");
    FLEXI_TRY(visit_spooled(bytes, schema, visit));
  }
  return visit_spooled(list.buffer, schema, visit);
}

}  // namespace flexi::formats
