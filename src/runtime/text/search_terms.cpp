// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/search_terms.hpp"

#include <string.h>
#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>
#include <unistr.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <memory>

namespace flexi::runtime {

namespace {

constexpr std::size_t kMaxTerms = 64;

struct FreeText {
  void operator()(std::uint8_t* text) const { std::free(text); }
};
using Text = std::unique_ptr<std::uint8_t, FreeText>;  ///< of libunistring's

const std::uint8_t* utf8(std::string_view text) { return reinterpret_cast<const std::uint8_t*>(text.data()); }

void fold_ascii(std::string_view text, std::string& out) {
  out.resize(text.size());
  std::transform(text.begin(), text.end(), out.begin(),
                 [](char c) { return static_cast<char>(c >= 'A' && c <= 'Z' ? c | 0x20 : c); });
}

/// Marks that are put on letters of any script, not those that are letters' parts in one. Source: Unicode, "Combining
/// Diacritical Marks" and its extensions
bool is_accent(ucs4_t c) {
  return (c >= 0x300 && c <= 0x36f) || (c >= 0x1ab0 && c <= 0x1aff) || (c >= 0x1dc0 && c <= 0x1dff) ||
         (c >= 0x20d0 && c <= 0x20ff) || (c >= 0xfe20 && c <= 0xfe2f);
}

/// Of text that is decomposed.
/// @return its new size
std::size_t remove_accents(std::uint8_t* text, std::size_t size) {
  std::size_t kept = 0;
  for (std::size_t at = 0; at < size;) {
    ucs4_t character = 0;
    const auto length = static_cast<std::size_t>(::u8_mbtouc_unsafe(&character, text + at, size - at));
    if (!is_accent(character)) {
      ::memmove(text + kept, text + at, length);
      kept += length;
    }
    at += length;
  }
  return kept;
}

bool is_letter(ucs4_t c) {
  if (c < 0x80) return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  return ::uc_is_general_category_withtable(c, UC_CATEGORY_MASK_L | UC_CATEGORY_MASK_M | UC_CATEGORY_MASK_N |
                                                   UC_CATEGORY_MASK_Co);
}
bool is_blank(ucs4_t c) { return c <= 0x20 || c == 0x7f || (c >= 0x80 && ::uc_is_property_white_space(c)); }

/// Pieces of characters that belong, as many as there are.
template <class Belongs>
std::vector<std::string> pieces_of(std::string_view text, Belongs belongs) {
  std::vector<std::string> pieces;
  bool within = false;
  for (std::size_t at = 0; at < text.size();) {
    ucs4_t character = 0;
    const auto length = static_cast<std::size_t>(::u8_mbtouc(&character, utf8(text) + at, text.size() - at));
    if (!belongs(character)) {
      within = false;
    } else {
      if (!within) pieces.emplace_back();
      within = true;
      pieces.back() += text.substr(at, length);
    }
    at += length;
  }
  return pieces;
}

bool begins_with_letter(std::string_view text) {
  ucs4_t character = 0;
  return !text.empty() && ::u8_mbtouc(&character, utf8(text), text.size()) > 0 && is_letter(character);
}
bool ends_with_letter(std::string_view text) {
  ucs4_t character = 0;
  return ::u8_prev(&character, utf8(text) + text.size(), utf8(text)) && is_letter(character);
}
std::string_view without_punctuation(std::string_view text) {
  while (!text.empty() && !begins_with_letter(text)) {
    ucs4_t ignored = 0;
    text.remove_prefix(static_cast<std::size_t>(::u8_mbtouc(&ignored, utf8(text), text.size())));
  }
  return text;
}

bool contains(std::string_view text, std::string_view part) {
  return ::memmem(text.data(), text.size(), part.data(), part.size()) != nullptr;
}

/// Whether `text` begins with the words, whole, with nothing but punctuation between.
bool begins_with_words(std::string_view text, const SearchTerms::Term& term) {
  for (auto& word : term.words) {
    if (!text.starts_with(word)) return false;
    text.remove_prefix(word.size());
    const bool last = &word == &term.words.back();
    if (begins_with_letter(text)) return last && term.goes_on;
    text = without_punctuation(text);
  }
  return true;
}

bool holds(std::string_view text, const SearchTerms::Term& term) {
  if (contains(text, term.text)) return true;
  if (term.words.empty()) return false;
  for (auto at = text.find(term.words.front()); at != text.npos; at = text.find(term.words.front(), at + 1))
    if (!ends_with_letter(text.substr(0, at)) && begins_with_words(text.substr(at), term)) return true;
  return false;
}

}  // namespace

void fold(std::string_view text, std::string& out) {
  if (std::all_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x80; }))
    return fold_ascii(text, out);
  std::size_t size = 0;
  const Text decomposed(::u8_casefold(utf8(text), text.size(), nullptr, UNINORM_NFD, nullptr, &size));
  if (!decomposed) return fold_ascii(text, out);
  size = remove_accents(decomposed.get(), size);
  const Text composed(::u8_normalize(UNINORM_NFC, decomposed.get(), size, nullptr, &size));
  out.assign(reinterpret_cast<const char*>(composed.get()), composed ? size : 0);
}

std::vector<std::pair<std::string, std::string>> letters_of(std::string_view text) {
  static const auto accented = [] {
    std::map<std::string, std::string, std::less<>> all;
    // Latin, Greek and Cyrillic letters.
    for (auto [first, last] : {std::pair<ucs4_t, ucs4_t>{0xc0, 0x24f}, {0x370, 0x52f}, {0x1e00, 0x1fff}})
      for (auto character = first; character <= last; ++character) {
        std::uint8_t letter[6];
        const auto length = ::u8_uctomb(letter, character, sizeof letter);
        if (length <= 0 || !::uc_is_alpha(character) || ::uc_is_upper(character)) continue;
        const std::string accented(reinterpret_cast<char*>(letter), static_cast<std::size_t>(length));
        if (auto plain = folded(accented); plain != accented) all[plain] += accented;
      }
    return all;
  }();
  std::vector<std::pair<std::string, std::string>> letters;
  for (std::size_t at = 0; at < text.size();) {
    ucs4_t character = 0;
    const auto length = static_cast<std::size_t>(::u8_mbtouc(&character, utf8(text) + at, text.size() - at));
    const auto letter = text.substr(at, length);
    const auto found = accented.find(letter);
    letters.emplace_back(letter, found == accented.end() ? "" : found->second);
    at += length;
  }
  return letters;
}

core::Result<SearchTerms> SearchTerms::parse(std::string_view query) {
  SearchTerms terms;
  for (auto& text : pieces_of(folded(query), [](ucs4_t c) { return !is_blank(c); })) {
    Term term{.text = text};
    auto words = pieces_of(text, is_letter);
    term.goes_on = text.back() == '*';
    if (!words.empty() && words.front() != text) term.words = std::move(words);
    terms.terms_.push_back(std::move(term));
  }
  if (terms.terms_.size() > kMaxTerms)
    return core::invalid_argument("q may contain at most " + std::to_string(kMaxTerms) + " words");
  return terms;
}

bool SearchTerms::match(std::string_view name, std::string_view data) const {
  return std::all_of(terms_.begin(), terms_.end(),
                     [&](const Term& term) { return holds(name, term) || holds(data, term); });
}

}  // namespace flexi::runtime
