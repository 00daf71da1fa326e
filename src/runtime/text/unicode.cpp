// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/unicode.hpp"

#include <simdjson.h>
#include <string.h>
#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>
#include <unistr.h>

#include <algorithm>
#include <cstdlib>

namespace flexi::runtime {

namespace {

constexpr std::size_t kMaxBytes = 4096;

bool is_ascii(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

bool is_changeable(std::string_view text) {
  return text.size() <= kMaxBytes && simdjson::validate_utf8(text.data(), text.size());
}

const std::uint8_t* bytes(std::string_view text) { return reinterpret_cast<const std::uint8_t*>(text.data()); }

/// Takes what libunistring has allocated. It may be a password: nothing of it stays behind.
std::string taken(std::uint8_t* result, std::size_t size, std::string_view otherwise) {
  if (!result) return std::string(otherwise);
  std::string text(reinterpret_cast<char*>(result), size);
  ::explicit_bzero(result, size);
  std::free(result);
  return text;
}

std::string normalized(uninorm_t form, std::string_view text) {
  if (is_ascii(text) || !is_changeable(text)) return std::string(text);
  std::size_t size = 0;
  auto* result = ::u8_normalize(form, bytes(text), text.size(), nullptr, &size);
  return taken(result, size, text);
}

std::string without_ascii_case(std::string_view text) {
  std::string out(text);
  for (auto& c : out)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return out;
}

bool is_invisible(ucs4_t character) {
  constexpr ucs4_t kNonJoiner = 0x200c, kJoiner = 0x200d, kTags = 0xe0000;
  if (::uc_is_property_white_space(character) || ::uc_is_general_category(character, UC_CATEGORY_Cc)) return true;
  return ::uc_is_general_category(character, UC_CATEGORY_Cf) &&
         ::uc_is_property_default_ignorable_code_point(character) && character != kNonJoiner && character != kJoiner &&
         character < kTags;
}

}  // namespace

std::string composed(std::string_view text) { return normalized(UNINORM_NFC, text); }

std::string decomposed(std::string_view text) { return normalized(UNINORM_NFD, text); }

std::string without_case(std::string_view text) {
  if (is_ascii(text) || !is_changeable(text)) return without_ascii_case(text);
  const auto whole = composed(text);
  std::size_t size = 0;
  auto* result = ::u8_tolower(bytes(whole), whole.size(), nullptr, UNINORM_NFC, nullptr, &size);
  return taken(result, size, whole);
}

bool has_invisible(std::string_view utf8) {
  const auto* at = bytes(utf8);
  for (auto left = utf8.size(); left > 0;) {
    ucs4_t character = 0;
    const auto length = static_cast<std::size_t>(::u8_mbtouc(&character, at, left));
    if (is_invisible(character)) return true;
    at += length;
    left -= length;
  }
  return false;
}

}  // namespace flexi::runtime
