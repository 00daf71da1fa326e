// SPDX-License-Identifier: Apache-2.0
#pragma once

// An invertible Bloom lookup table: a summary of a set, of fixed size, from which a small difference between two sets
// can be recovered.
//
// Format: the three fields of each of the 2,048 cells, as varints.

#include <cstdint>
#include <string>
#include <vector>

#include "core/bytes.hpp"

namespace flexi::connectors::s3 {

class SetSketch {
 public:
  struct Additions {
    std::vector<std::uint64_t> fingerprints{};  ///< all of them, unless the sets differ in well over 1,000 members
    std::uint64_t unidentified = 0;             ///< a lower bound
  };

  static SetSketch read(core::ByteReader& reader);
  void append_to(std::string& out) const;

  bool empty() const { return cells_.empty(); }
  /// @param fingerprint a hash that is not yet in the set
  void add(std::uint64_t fingerprint) { change(fingerprint, 1); }
  void remove(std::uint64_t fingerprint) { change(fingerprint, -1); }
  Additions additions_since(const SetSketch& earlier) const;

 private:
  struct Cell {
    std::uint64_t count = 0;                        ///< wraps around in a difference
    std::uint64_t fingerprints = 0, checksums = 0;  ///< combined by XOR
  };
  void change(std::uint64_t fingerprint, std::int64_t count);

  std::vector<Cell> cells_;
};

}  // namespace flexi::connectors::s3
