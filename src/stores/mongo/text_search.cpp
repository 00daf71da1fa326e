// SPDX-License-Identifier: Apache-2.0
#include "stores/mongo/text_search.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "runtime/text/lists.hpp"

namespace flexi::stores::mongo {

namespace {

constexpr std::size_t kMaxSearches = 8;
constexpr std::size_t kMaxSpellings = 8;

void add_spellings(const std::string& token, std::set<std::string>& tokens) {
  std::vector<std::string> spellings{token};
  // From the end, so that a replacement leaves earlier offsets valid.
  for (auto at = token.rfind("ss"); at != std::string::npos && spellings.size() < kMaxSpellings;
       at = at ? token.rfind("ss", at - 1) : std::string::npos) {
    for (std::size_t i = 0, count = spellings.size(); i < count; ++i) {
      if (spellings[i].compare(at, 2, "ss") == 0)
        spellings.push_back(std::string(spellings[i]).replace(at, 2, "\u00df"));
    }
  }
  tokens.insert(spellings.begin(), spellings.end());
}

/// The word at `at` with the neighbours that underscores join it to.
std::string token_around(const runtime::SearchTerms::Term& term, std::size_t at, std::size_t size) {
  const auto is_part = [](char c) {
    return c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || static_cast<unsigned char>(c) >= 0x80;
  };
  auto end = at + size;
  while (at > 0 && is_part(term.text[at - 1])) --at;
  while (end < term.text.size() && is_part(term.text[end])) ++end;
  return term.text.substr(at, end - at);
}

}  // namespace

std::vector<std::string> text_searches_of(const runtime::SearchTerms& terms) {
  std::vector<std::pair<std::size_t, std::string>> by_length;
  for (const auto& term : terms.all()) {
    if (term.goes_on) continue;
    const auto words = term.words.empty() ? std::vector{term.text} : term.words;
    std::size_t at = 0;
    for (std::size_t i = 0; i < std::min(words.size(), kMaxSearches); ++i) {
      const auto& word = words[i];
      at = term.text.find(word, at);
      std::set<std::string> tokens;
      for (const auto& token : {word, token_around(term, at, word.size()), runtime::joined(words, {}, "_")})
        add_spellings(token, tokens);
      by_length.emplace_back(word.size(), runtime::joined(tokens, {}, " "));
      at += word.size();
    }
  }
  std::stable_sort(by_length.begin(), by_length.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
  by_length.resize(std::min(by_length.size(), kMaxSearches));
  std::vector<std::string> searches;
  searches.reserve(by_length.size());
  for (auto& entry : by_length) searches.push_back(std::move(entry.second));
  return searches;
}

}  // namespace flexi::stores::mongo
