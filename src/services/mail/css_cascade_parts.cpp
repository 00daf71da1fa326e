// SPDX-License-Identifier: Apache-2.0
// What CssCascade is made of and what it makes; css_cascade.cpp has the decisions.
#include <algorithm>
#include <set>
#include <tuple>

#include "runtime/config/typed_values.hpp"
#include "services/mail/css_cascade.hpp"
#include "services/mail/css_longhands.hpp"

namespace flexi::services::mail {

namespace {

/// A length or a colour that every reader understands: what was said before is never needed.
bool is_plain(std::string_view value) {
  constexpr std::string_view kUnits[] = {"px", "%", "em", "pt"};
  while (!(value = runtime::trimmed(value)).empty()) {
    const auto word = value.substr(0, value.find_first_of(" \t\r\n\f"));
    value.remove_prefix(word.size());
    const bool hex = word.front() == '#' && (word.size() == 4 || word.size() == 7) &&
                     word.find_first_not_of("0123456789abcdefABCDEF", 1) == std::string_view::npos;
    const auto unit = word.substr(std::min(word.find_first_not_of("0123456789."), word.size()));
    if (!hex && word != "0" &&
        (unit.size() == word.size() || std::find(std::begin(kUnits), std::end(kUnits), unit) == std::end(kUnits)))
      return false;
  }
  return true;
}

}  // namespace

CssCascade::CssCascade(const CssStylesheet& sheet, const HtmlElements& html)
    : sheet_(sheet), html_(html), kept_(sheet.rules.size()) {
  for (std::size_t i = 0; i < sheet.rules.size(); ++i) {
    const auto& rule = sheet.rules[i];
    kept_[i] = rule.nested;
    first_statement_.push_back(statements_.size());
    for (const auto& declaration : rule.declarations)
      statements_.push_back({&rule, &declaration, &sets_of(declaration.property)});
  }
  first_statement_.push_back(statements_.size());
  for (const auto& property : sheet.entangled)
    for (const auto& [longhand, certain] : sets_of(property)) entangled_[longhand] = true;
  if (numbers_.contains("all")) std::fill(entangled_.begin(), entangled_.end(), true);
}

const CssCascade::Sets& CssCascade::sets_of(const std::string& property) {
  const auto [found, added] = sets_.try_emplace(property);
  if (!added) return found->second;
  for (const auto& longhand : longhands(property)) {
    const auto number = numbers_.try_emplace(longhand.name, numbers_.size()).first->second;
    found->second.emplace_back(number, longhand.certain);
  }
  entangled_.resize(numbers_.size());
  doubled_.resize(numbers_.size());
  return found->second;
}

void CssCascade::group_elements() {
  std::map<std::tuple<std::vector<Match>, std::optional<std::string>, bool>, std::size_t> known;
  for (std::size_t i = 0; i < html_.elements.size() && budget_.steps > 0; ++i) {
    const auto& element = html_.elements[i];
    const auto* own = element.attribute("style");
    // A clone has the attributes of its first: nothing can be said of it alone.
    auto matches = element.cloned ? std::vector<Match>() : matches_of(i);
    const bool can_inline = element.after_name > 0;
    const auto [group, added] =
        known.try_emplace({matches, own && !matches.empty() ? std::optional(*own) : std::nullopt, can_inline},
                          groups_.size());
    group_of_.push_back(group->second);
    if (!added) continue;
    groups_.push_back(make_group(matches, matches.empty() ? nullptr : own));
    groups_.back().can_inline = can_inline;
    if (!can_inline) keep_rules_of(groups_.back());
  }
}

std::vector<CssCascade::Match> CssCascade::matches_of(std::size_t element) {
  std::vector<Match> matched;
  int state = -1;  // each selector that depends on the reader is a condition of its own
  for (std::size_t i = 0; i < sheet_.rules.size(); ++i) {
    const auto& rule = sheet_.rules[i];
    for (const auto& selector : rule.selectors) {
      --state;
      if (selector.of_a_part || !matches(selector, html_, element, budget_)) continue;
      matched.push_back({i, selector.specificity, selector.conditional ? state : rule.condition});
    }
  }
  return matched;
}

CssCascade::Group CssCascade::make_group(const std::vector<Match>& matches, const std::string* own_text) {
  Group group;
  for (const auto& match : matches) {
    for (auto i = first_statement_[match.rule]; i < first_statement_[match.rule + 1] && budget_.spend(); ++i)
      group.voices.push_back({statements_[i].declaration, statements_[i].sets, i, match.specificity, match.condition});
  }
  if (own_text) {
    group.own_text = without_comments(*own_text);
    group.own = parse_declarations(*group.own_text);
    for (const auto& declaration : group.own) group.voices.push_back({&declaration, &sets_of(declaration.property)});
  }
  std::stable_sort(group.voices.begin(), group.voices.end(), [](auto& a, auto& b) {
    const auto weight = [](const Voice& voice) {
      return std::tuple(voice.declaration->important, voice.statement == kOwn, voice.specificity, voice.statement);
    };
    return weight(a) < weight(b);
  });
  return group;
}

std::optional<std::string> CssCascade::text_for(const Group& group) const {
  std::vector<std::string> said;  // last first
  std::set<std::size_t> decided;
  std::vector<TextEdit> marks;
  for (auto voice = group.voices.rbegin(); voice != group.voices.rend(); ++voice) {
    const auto& [declaration, sets, statement, specificity, condition, forced] = *voice;
    if (statement == kOwn && forced && !declaration->important)
      marks.push_back({{declaration->end, declaration->end}, " !important"});
    if (condition != 0 || !group.can_inline || is_entangled(*sets)) continue;
    const bool needless = !forced && std::all_of(sets->begin(), sets->end(), [&decided](auto& set) {
      return decided.contains(set.first);
    });
    if (is_plain(declaration->value))
      for (const auto& [longhand, certain] : *sets)
        if (certain) decided.insert(longhand);
    auto text = declaration->property + ":" + declaration->value + (forced ? " !important" : "");
    if (statement != kOwn && !needless && std::find(said.begin(), said.end(), text) == said.end())
      said.push_back(std::move(text));
  }
  if (said.empty() && marks.empty()) return std::nullopt;
  std::string all;
  for (auto one = said.rbegin(); one != said.rend(); ++one) all.append(all.empty() ? "" : ";").append(*one);
  if (group.own_text && !runtime::trimmed(*group.own_text).empty())
    all.append(all.empty() ? "" : ";").append(apply_edits(*group.own_text, std::move(marks)));
  return all;
}

bool CssCascade::changes_a_test(const Group& group) const {
  if (!group.style) return false;
  const auto changes = [&](const CssAttributeTest& test) {
    return test.name == "style" &&
           test.passes(group.own_text ? &*group.own_text : nullptr, false) != test.passes(&*group.style, false);
  };
  for (std::size_t i = 0; i < sheet_.rules.size(); ++i) {
    for (const auto& selector : sheet_.rules[i].selectors) {
      if (sheet_.rules[i].condition == 0 && !selector.conditional && !kept_[i]) continue;
      for (const auto& compound : selector.compounds)
        if (std::any_of(compound.tests.begin(), compound.tests.end(), changes)) return true;
    }
  }
  return false;
}

std::string CssCascade::left_of(std::size_t sheet) const {
  const auto& text = sheet_.texts[sheet];
  std::vector<TextEdit> edits;
  for (std::size_t i = 0; i < sheet_.rules.size(); ++i) {
    const auto& rule = sheet_.rules[i];
    if (rule.sheet != sheet) continue;
    std::string left;
    bool whole = true;
    for (const auto& selector : rule.selectors) {
      const bool stays = kept_[i] || rule.condition != 0 || selector.conditional || selector.of_a_part;
      if (stays)
        left.append(left.empty() ? "" : ",")
            .append(runtime::trimmed(std::string_view(text).substr(selector.text.begin,
                                                                   selector.text.end - selector.text.begin)));
      whole = whole && stays;
    }
    if (left.empty()) edits.push_back({rule.range});
    else if (!whole) edits.push_back({rule.selector_list, left});
    for (auto s = first_statement_[i]; s < first_statement_[i + 1]; ++s) {
      const auto& [unused, declaration, sets, raised] = statements_[s];
      if (raised && !declaration->important && !is_entangled(*sets))
        edits.push_back({{declaration->end, declaration->end}, " !important"});
    }
  }
  return apply_edits(text, std::move(edits));
}

}  // namespace flexi::services::mail
