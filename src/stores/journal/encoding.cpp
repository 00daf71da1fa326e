// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/encoding.hpp"

#include <lz4.h>

#include <algorithm>
#include <cstring>
#include <memory>

#include "runtime/text/lz4_fields.hpp"

namespace flexi::stores::journal {

using core::EndpointIdentity;
using core::Result;

namespace {

constexpr std::string EndpointIdentity::* kIdentityFields[] = {
    &EndpointIdentity::name,          &EndpointIdentity::kind,       &EndpointIdentity::address,
    &EndpointIdentity::base,          &EndpointIdentity::display,    &EndpointIdentity::label,
    &EndpointIdentity::plain_display, &EndpointIdentity::plain_label};

std::size_t compress_any_bytes(std::string_view bytes, int acceleration, char* block) {
  const int size = static_cast<int>(bytes.size());
  return static_cast<std::size_t>(LZ4_compress_fast(bytes.data(), block, size, LZ4_compressBound(size), acceleration));
}

/// Large batches mean high throughput, where speed matters more than size.
/// @return the size of the block
std::size_t compress_batch(std::string_view bytes, Prefer prefer, char* block) {
  constexpr std::size_t kSampleBytes = 16 << 10, kMinBulkBytes = 256 << 10;
  constexpr int kMediumAcceleration = 6, kBulkAcceleration = 8, kCopyingAcceleration = 65'537;
  if (bytes.size() <= 4 * kSampleBytes) return compress_any_bytes(bytes, 1, block);
  const bool is_bulk = bytes.size() >= kMinBulkBytes;  // unlike the outputs of a filter
  const int acceleration = is_bulk ? kBulkAcceleration : kMediumAcceleration;
  const auto sample = bytes.substr(0, kSampleBytes);
  const auto usual_size = compress_any_bytes(sample, acceleration, block);
  const bool barely_shrinks = usual_size > kSampleBytes * 3 / 4;
  if (is_bulk && prefer == Prefer::speed) {
    const auto size_by_fields = runtime::compress_lz4_fields(sample, block);
    if (size_by_fields <= std::min(usual_size * 3 / 2, kSampleBytes * 3 / 4))
      return runtime::compress_lz4_fields(bytes, block);
  }
  return compress_any_bytes(bytes, barely_shrinks ? kCopyingAcceleration : acceleration, block);
}

}  // namespace

std::string encode_targets(const std::vector<core::RowId>& targets) {
  std::string bytes;
  for (const auto target : targets) core::append_varint(bytes, target);
  return bytes;
}

std::vector<core::RowId> decode_targets(std::string_view bytes) {
  std::vector<core::RowId> targets;
  for (core::ByteReader reader(bytes); reader.remaining() > 0;)
    targets.push_back(static_cast<core::RowId>(reader.varint()));
  return targets;
}

std::string encode_identity(const EndpointIdentity& identity) {
  std::string bytes;
  for (const auto field : kIdentityFields) core::append_sized(bytes, identity.*field);
  if (!identity.host.empty()) core::append_sized(bytes, identity.host);
  return bytes;
}

EndpointIdentity decode_identity(std::string_view bytes) {
  EndpointIdentity identity;
  core::ByteReader reader(bytes);
  for (const auto field : kIdentityFields) identity.*field = reader.sized();
  identity.host = reader.sized();
  return identity;
}

std::vector<std::string> compress_batches(const core::Transaction& transaction, Prefer prefer) {
  std::vector<std::string> all;
  for (const auto& row : transaction.batches) {
    auto& stored = all.emplace_back();
    if (!row.locator.empty()) continue;
    const auto bytes = row.batch->bytes();
    const auto block = std::make_unique_for_overwrite<char[]>(runtime::lz4_fields_bound(bytes.size()));
    stored.assign(block.get(), compress_batch(bytes, prefer, block.get()));
  }
  return all;
}

Result<void> decompress_batch(core::BatchRow& row, std::string_view compressed) {
  const auto damaged = core::internal("a batch in the journal is damaged: restore a backup");
  if (row.bytes < 0 || row.bytes > LZ4_MAX_INPUT_SIZE) return damaged;
  std::string plain(row.bytes, '\0');
  if (LZ4_decompress_safe(compressed.data(), plain.data(), static_cast<int>(compressed.size()),
                          static_cast<int>(row.bytes)) != row.bytes)
    return damaged;
  FLEXI_TRY(auto batch, core::Batch::parse(std::move(plain)));
  if (batch.size() != row.end - row.first)
    return core::internal("a batch in the journal is incomplete: restore a backup");
  row.batch = std::make_shared<const core::Batch>(std::move(batch));
  return core::ok();
}

std::string_view encode_ids(const std::vector<core::PositionId>& ids) {
  return {reinterpret_cast<const char*>(ids.data()), ids.size() * sizeof(core::PositionId)};
}

std::vector<core::PositionId> decode_ids(std::string_view bytes) {
  std::vector<core::PositionId> ids(bytes.size() / sizeof(core::PositionId));
  if (!ids.empty()) std::memcpy(ids.data(), bytes.data(), ids.size() * sizeof(core::PositionId));
  return ids;
}

}  // namespace flexi::stores::journal
