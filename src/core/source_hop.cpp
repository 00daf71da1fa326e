// SPDX-License-Identifier: Apache-2.0
#include "core/source_hop.hpp"

#include <algorithm>

namespace flexi::core {

namespace {

constexpr std::string_view kSourcePrefix = "from:";
constexpr std::size_t kMaxSourceBytes = 200;
constexpr std::size_t kSchemeBytes = 16;  ///< room for what precedes a part of the name, such as "file://"

bool is_hop_character(unsigned char c) { return c > ' ' && c < 0x7f && c != '@'; }

}  // namespace

std::string source_hop(std::string_view source, Timestamp at) {
  std::string hop(kSourcePrefix);
  for (const char c : source.substr(0, kMaxSourceBytes)) hop += is_hop_character(c) ? c : '_';
  return hop + "@" + std::to_string(to_unix_micros(at));
}

std::string_view source_in(std::string_view hops) {
  if (!hops.starts_with(kSourcePrefix)) return {};
  hops.remove_prefix(kSourcePrefix.size());
  return hops.substr(0, hops.find('@'));
}

bool fits_source_hop(std::string_view text) {
  return text.size() + kSchemeBytes <= kMaxSourceBytes && std::ranges::all_of(text, is_hop_character);
}

}  // namespace flexi::core
