// SPDX-License-Identifier: Apache-2.0
#include "connectors/s3/set_sketch.hpp"

#include <algorithm>
#include <cstddef>
#include <span>

#include "runtime/text/murmur.hpp"

namespace flexi::connectors::s3 {

namespace {

/// A member is in one cell of each row.
constexpr std::size_t kSketchRows = 4, kRowCells = 512, kSketchCells = kSketchRows * kRowCells;

std::uint64_t member_checksum(std::uint64_t fingerprint) { return runtime::murmur64("member", fingerprint) >> 22; }

}  // namespace

SetSketch SetSketch::read(core::ByteReader& reader) {
  SetSketch sketch;
  sketch.cells_.resize(kSketchCells);
  for (auto& cell : sketch.cells_)
    cell = {.count = reader.varint(), .fingerprints = reader.varint(), .checksums = reader.varint()};
  return sketch;
}

void SetSketch::append_to(std::string& out) const {
  for (const auto& cell : cells_)
    for (const auto number : {cell.count, cell.fingerprints, cell.checksums}) core::append_varint(out, number);
}

void SetSketch::change(std::uint64_t fingerprint, std::int64_t count) {
  cells_.resize(kSketchCells);
  const auto checksum = member_checksum(fingerprint);
  for (std::size_t row = 0; row < kSketchRows; ++row) {
    auto& cell = cells_[row * kRowCells + (fingerprint >> (16 * row)) % kRowCells];
    cell.count += static_cast<std::uint64_t>(count);
    cell.fingerprints ^= fingerprint;
    cell.checksums ^= checksum;
  }
}

SetSketch::Additions SetSketch::additions_since(const SetSketch& earlier) const {
  Additions additions;
  if (empty()) return additions;
  auto difference = *this;
  for (std::size_t i = 0; const auto& subtracted : earlier.cells_) {
    auto& cell = difference.cells_[i++];
    cell.count -= subtracted.count;
    cell.fingerprints ^= subtracted.fingerprints;
    cell.checksums ^= subtracted.checksums;
  }
  // A cell with one member reveals it, and removing that member may leave others alone in their cells.
  bool has_progress = true;
  for (std::size_t pass = 0; has_progress && pass < kSketchCells; ++pass) {
    has_progress = false;
    for (const auto& cell : difference.cells_) {
      const auto count = static_cast<std::int64_t>(cell.count);
      if ((count != 1 && count != -1) || cell.checksums != member_checksum(cell.fingerprints)) continue;
      if (count == 1) additions.fingerprints.push_back(cell.fingerprints);
      difference.change(cell.fingerprints, -count);
      has_progress = true;
    }
  }
  for (const auto& cell : std::span(difference.cells_).first(kRowCells))
    additions.unidentified +=
        static_cast<std::uint64_t>(std::max<std::int64_t>(static_cast<std::int64_t>(cell.count), 0));
  return additions;
}

}  // namespace flexi::connectors::s3
