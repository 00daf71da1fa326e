// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "services/mail/css_selector.hpp"

namespace flexi::services::mail {

namespace {

/// Compares texts, with their case or without.
struct Comparison {
  bool any_case;

  bool operator()(char a, char b) const { return any_case ? ascii_lower(a) == ascii_lower(b) : a == b; }
  bool begins(std::string_view text, std::string_view part) const {
    return text.size() >= part.size() && std::equal(part.begin(), part.end(), text.begin(), *this);
  }
  bool equal(std::string_view a, std::string_view b) const { return a.size() == b.size() && begins(a, b); }
  bool has_word(std::string_view text, std::string_view word) const {
    constexpr std::string_view kBetweenWords = " \t\r\n\f";
    for (std::size_t at = 0; at < text.size();) {
      const auto end = std::min(text.find_first_of(kBetweenWords, at), text.size());
      if (!word.empty() && equal(text.substr(at, end - at), word)) return true;
      at = end + 1;
    }
    return false;
  }
};

bool is_at(const CssPlaceTest& test, const HtmlElement& element) {
  const int steps = element.place[test.place] - test.offset;
  return test.step == 0 ? steps == 0 : steps % test.step == 0 && steps / test.step >= 0;
}

struct Matcher {
  const HtmlElements& html;
  const CssSelector& selector;
  MatchBudget& budget;

  bool compound_matches(const CssCompound& compound, std::size_t index) const {
    const auto& element = html.elements[index];
    // Long class lists cost time as well.
    if (!budget.spend(1 + compound.tests.size() * element.attributes.size())) return false;
    if (!compound.tag.empty() && compound.tag != element.tag) return false;
    if (compound.root && element.parent != HtmlElement::kNone) return false;
    if (compound.link && ((element.tag != "a" && element.tag != "area") || !element.attribute("href"))) return false;
    return std::all_of(compound.places.begin(), compound.places.end(),
                       [&](auto& test) { return is_at(test, element); }) &&
           std::all_of(compound.tests.begin(), compound.tests.end(),
                       [&](auto& test) { return test.passes(element.attribute(test.name), html.quirks); }) &&
           std::all_of(compound.choices.begin(), compound.choices.end(), [&](auto& choice) {
             const bool any = std::any_of(choice.any_of.begin(), choice.any_of.end(), [&](auto& one) {
               return matches(one, html, index, budget);
             });
             return any != choice.negated;
           });
  }

  /// As deep as the selector has compounds, at most kMaxCompounds.
  bool run(std::size_t compound, int index) const {
    using Combinator = CssCompound::Combinator;
    const auto& element = html.elements[static_cast<std::size_t>(index)];
    if (!compound_matches(selector.compounds[compound], static_cast<std::size_t>(index))) return false;
    if (compound == 0) return true;
    switch (selector.compounds[compound].to_left) {
      case Combinator::child: return element.parent != HtmlElement::kNone && run(compound - 1, element.parent);
      case Combinator::next_sibling:
        return element.previous != HtmlElement::kNone && run(compound - 1, element.previous);
      case Combinator::descendant: return any(compound - 1, element.parent, &HtmlElement::parent);
      case Combinator::later_sibling: return any(compound - 1, element.previous, &HtmlElement::previous);
    }
    return false;
  }

  bool any(std::size_t compound, int index, int HtmlElement::* next) const {
    for (; index != HtmlElement::kNone && budget.steps > 0;
         index = html.elements[static_cast<std::size_t>(index)].*next)
      if (run(compound, index)) return true;
    return false;
  }
};

}  // namespace

bool CssAttributeTest::passes(const std::string* attribute, bool quirks) const {
  if (!attribute) return false;
  const std::string_view text = *attribute;
  const Comparison compare{any_case || (quirks && is_name)};
  switch (kind) {
    case Kind::exists: return true;
    case Kind::equals: return compare.equal(text, value);
    case Kind::has_word: return compare.has_word(text, value);
    case Kind::dash_prefix:
      return compare.begins(text, value) && (text.size() == value.size() || text[value.size()] == '-');
    // An empty value matches nothing. Source: Selectors Level 3 section 6.3.2
    case Kind::prefix: return !value.empty() && compare.begins(text, value);
    case Kind::suffix:
      return !value.empty() && text.size() >= value.size() &&
             compare.equal(text.substr(text.size() - value.size()), value);
    case Kind::contains:
      return !value.empty() && std::search(text.begin(), text.end(), value.begin(), value.end(), compare) != text.end();
  }
  return false;
}

bool matches(const CssSelector& selector, const HtmlElements& html, std::size_t index, MatchBudget& budget) {
  return Matcher{html, selector, budget}.run(selector.compounds.size() - 1, static_cast<int>(index));
}

}  // namespace flexi::services::mail
