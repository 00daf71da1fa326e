// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/part_locator.hpp"

#include "core/bytes.hpp"
#include "runtime/text/base64.hpp"

namespace flexi::pipeline {

namespace {

constexpr std::string_view kPartLocatorVersion = "p1 ";
constexpr std::size_t kFingerprintBytes = 3;

std::string fingerprint_of(const core::PositionId& id) {
  return {static_cast<char>(id.checksum), static_cast<char>(id.checksum >> 8), static_cast<char>(id.checksum >> 16)};
}

}  // namespace

void PartLocator::add(const std::string& partition, std::uint64_t base, const core::PositionId& id) {
  const auto offset = static_cast<std::int64_t>(id.position - base);
  if (runs.empty() || runs.back().base != base || runs.back().first + runs.back().count != offset)
    runs.push_back({.partition = std::stoi(partition), .base = base, .first = offset});
  ++runs.back().count;
  fingerprints += fingerprint_of(id);
}

bool PartLocator::matches(std::size_t index, const core::PositionId& id) const {
  return fingerprints.compare(index * kFingerprintBytes, kFingerprintBytes, fingerprint_of(id)) == 0;
}

std::string PartLocator::encode() const {
  std::string bytes;
  core::append_varint(bytes, static_cast<std::uint64_t>(source));
  core::append_sized(bytes, fingerprints);
  for (const auto& run : runs) {
    core::append_varint(bytes, static_cast<std::uint64_t>(run.partition));
    core::append_varint(bytes, run.base);
    core::append_varint(bytes, static_cast<std::uint64_t>(run.first));
    core::append_varint(bytes, static_cast<std::uint64_t>(run.count));
  }
  return std::string(kPartLocatorVersion) + runtime::base64_encode(bytes);
}

std::optional<PartLocator> PartLocator::decode(std::string_view text) {
  if (!text.starts_with(kPartLocatorVersion)) return std::nullopt;
  const auto bytes = runtime::base64_decode(text.substr(kPartLocatorVersion.size()));
  if (!bytes) return std::nullopt;
  core::ByteReader in(*bytes);
  PartLocator locator{.source = static_cast<core::RowId>(in.varint()), .fingerprints = std::string(in.sized())};
  std::size_t records = 0;
  while (in.remaining() > 0) {
    locator.runs.push_back({.partition = static_cast<std::int32_t>(in.varint()),
                            .base = in.varint(),
                            .first = static_cast<std::int64_t>(in.varint()),
                            .count = static_cast<std::int64_t>(in.varint())});
    records += static_cast<std::size_t>(locator.runs.back().count);
  }
  if (in.failed() || locator.fingerprints.size() != records * kFingerprintBytes) return std::nullopt;
  return locator;
}

}  // namespace flexi::pipeline
