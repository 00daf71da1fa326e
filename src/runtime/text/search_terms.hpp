// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/result.hpp"

namespace flexi::runtime {

/// `text` as searches compare it, into `out`, whose memory is used again: without case, and without accents however
/// they are written. What is no UTF-8 loses the case of its ASCII letters only.
void fold(std::string_view text, std::string& out);
inline std::string folded(std::string_view text) {
  std::string out;
  fold(text, out);
  return out;
}

/// Splits folded text into characters, each with the small letters that fold() makes it of: for who must say the same
/// as a regular expression.
std::vector<std::pair<std::string, std::string>> letters_of(std::string_view folded);

/// What somebody looks for: the terms between the blanks of a query, in any order. Each must stand somewhere in an
/// entry's name or in its data, also within a word. The words of a term with punctuation (foo-bar) are found with other
/// punctuation between them, too, side by side and whole; behind the last of them a * stands for more of it.
class SearchTerms {
 public:
  struct Term {
    std::string text;                  ///< folded
    std::vector<std::string> words{};  ///< where there is punctuation in it
    bool goes_on = false;              ///< the last word may
  };
  /// @return invalid_argument for too many
  static core::Result<SearchTerms> parse(std::string_view query);

  bool empty() const { return terms_.empty(); }
  const std::vector<Term>& all() const { return terms_; }
  /// @param name, data as fold() makes them
  bool match(std::string_view name, std::string_view data) const;

 private:
  std::vector<Term> terms_;
};

}  // namespace flexi::runtime
