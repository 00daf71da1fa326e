// SPDX-License-Identifier: Apache-2.0
#include "stores/sqlite/log_grams.hpp"

#include <algorithm>
#include <bit>
#include <numeric>
#include <utility>

namespace flexi::stores::sqlite {

namespace {

constexpr std::size_t kShortest = 2, kLongest = 4;
constexpr std::size_t kMostBytes = 64 * 1024, kFewestBytes = 128;  ///< powers of two
/// What is not there looks as if it were with the square of this, for each of its sequences.
constexpr double kFullest = 0.33;

std::uint64_t hash_of(std::string_view gram) {
  std::uint64_t hash = gram.size();
  for (char c : gram) hash = hash << 8 | static_cast<unsigned char>(c);
  for (int round = 0; round < 2; ++round) hash = (hash ^ hash >> 32) * 0xd6e8feb86659fd93;
  return hash ^ hash >> 32;
}

/// Where a sequence's two bits are in a filter of `bytes`. One of half the size is the one half laid upon the other.
struct Places {
  std::size_t byte[2];
  unsigned char bit[2];
  Places(std::uint64_t hash, std::size_t bytes)
      : byte{(hash >> 3) & (bytes - 1), (hash >> 35) & (bytes - 1)},
        bit{static_cast<unsigned char>(1 << (hash & 7)), static_cast<unsigned char>(1 << (hash >> 32 & 7))} {}
};

double fullness(std::string_view bits) {
  const auto ones = std::accumulate(bits.begin(), bits.end(), 0u, [](unsigned sum, char c) {
    return sum + static_cast<unsigned>(std::popcount(static_cast<unsigned char>(c)));
  });
  return ones / (8.0 * static_cast<double>(bits.size()));
}

}  // namespace

GramFilter::GramFilter() : bits_(kMostBytes, 0) {}

void GramFilter::add(std::string_view text) {
  for (std::size_t at = 0; at + kShortest <= text.size(); ++at)
    for (auto size = kShortest; size <= std::min(kLongest, text.size() - at); ++size) {
      const Places places(hash_of(text.substr(at, size)), kMostBytes);
      for (int i : {0, 1}) bits_[places.byte[i]] = static_cast<char>(bits_[places.byte[i]] | places.bit[i]);
    }
}

std::string GramFilter::take() {
  auto bits = std::exchange(bits_, std::string(kMostBytes, 0));
  for (auto full = fullness(bits); bits.size() > kFewestBytes && full * (2 - full) < kFullest; full = fullness(bits)) {
    const auto half = bits.size() / 2;
    for (std::size_t i = 0; i < half; ++i) bits[i] = static_cast<char>(bits[i] | bits[i + half]);
    bits.resize(half);
  }
  return bits;
}

Grams::Grams(std::string_view text) {
  const auto size = std::min(kLongest, text.size());
  if (size < kShortest) return;
  for (std::size_t at = 0; at + size <= text.size(); ++at) hashes_.push_back(hash_of(text.substr(at, size)));
}

bool Grams::may_stand_in(std::string_view filter) const {
  if (!std::has_single_bit(filter.size())) return true;  // none of ours
  return std::all_of(hashes_.begin(), hashes_.end(), [&](std::uint64_t hash) {
    const Places places(hash, filter.size());
    return (filter[places.byte[0]] & places.bit[0]) != 0 && (filter[places.byte[1]] & places.bit[1]) != 0;
  });
}

}  // namespace flexi::stores::sqlite
