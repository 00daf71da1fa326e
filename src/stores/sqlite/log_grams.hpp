// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace flexi::stores::sqlite {

/// Which sequences of 2, 3 and 4 bytes stand in some texts: a Bloom filter. It tells where a text certainly does not
/// stand, so that nobody reads there.
/// Source: B. H. Bloom, "Space/Time Trade-offs in Hash Coding with Allowable Errors", Communications of the ACM 13 (7),
/// 1970
class GramFilter {
 public:
  GramFilter();
  void add(std::string_view text);
  /// As small as it can be without saying "maybe" too often. It is empty afterwards.
  std::string take();

 private:
  std::string bits_;
};

/// The sequences of what is looked for.
class Grams {
 public:
  explicit Grams(std::string_view text);
  /// @param filter as take() made it
  /// @return false: the text stands in none of its texts
  bool may_stand_in(std::string_view filter) const;

 private:
  std::vector<std::uint64_t> hashes_;
};

}  // namespace flexi::stores::sqlite
