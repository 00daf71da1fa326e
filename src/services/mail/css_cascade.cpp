// SPDX-License-Identifier: Apache-2.0
#include "services/mail/css_cascade.hpp"

#include <algorithm>
#include <tuple>

#include "services/mail/css_longhands.hpp"

namespace flexi::services::mail {

/// Where a declaration stands: in <style>, or in a style attribute.
struct CssCascade::Copy {
  const Voice* voice;
  bool certain;
  /// Important, in an attribute, its selector's, its place.
  std::tuple<bool, bool, CssSpecificity, std::size_t> weight;
};

namespace {

/// Whether two declarations say the same under the same condition.
template <class Voice>
bool say_the_same(const Voice* a, const Voice* b) {
  return a == b || (a->condition == b->condition && a->declaration->same_as(*b->declaration));
}

/// Who may win, strongest first, down to who always can.
template <class Copy>
auto winners(std::vector<Copy>& copies) {
  std::sort(copies.begin(), copies.end(), [](auto& a, auto& b) { return a.weight > b.weight; });
  std::vector<decltype(copies.front().voice)> chain;
  std::vector<int> decided;  // conditions under which somebody stronger wins
  for (const auto& [voice, certain, weight] : copies) {
    if (std::find(decided.begin(), decided.end(), voice->condition) != decided.end()) continue;
    const bool always = certain && voice->condition == 0;
    // With its condition or without: the value is the same.
    while (always && !chain.empty() && chain.back()->declaration->same_as(*voice->declaration)) chain.pop_back();
    chain.push_back(voice);
    if (always) break;
    if (certain) decided.push_back(voice->condition);
  }
  return chain;
}

}  // namespace

bool CssCascade::settle() {
  group_elements();
  entangle();
  for (bool changed = true; changed && budget_.steps > 0;) {
    changed = false;
    for (auto& group : groups_) changed = settle(group) || changed;
    if (changed) continue;
    for (auto& group : groups_) {
      group.style = text_for(group);
      if (!changes_a_test(group)) continue;
      group.can_inline = false;
      keep_rules_of(group);
      changed = true;
    }
  }
  return budget_.steps > 0;
}

bool CssCascade::settle(Group& group) {
  std::map<std::size_t, Claims> by_longhand;
  for (auto& voice : group.voices) {
    budget_.spend(voice.sets->size());
    for (const auto& [longhand, certain] : *voice.sets)
      if (!entangled_[longhand]) by_longhand[longhand].emplace_back(&voice, certain);
  }
  bool changed = false;
  for (const auto& [longhand, claims] : by_longhand)
    if (!entangled_[longhand]) changed = settle(group, longhand, claims) || changed;
  return changed;
}

/// @return whether something had to change: who wins may be another now
bool CssCascade::settle(const Group& group, std::size_t longhand, const Claims& claims) {
  const auto before = winners_before(claims), now = winners_now(group, claims);
  if (std::equal(before.begin(), before.end(), now.begin(), now.end(), say_the_same<Voice>)) return false;
  // From the weakest on: whoever wins over what is important must be that, too.
  bool raised = false, over_important = group.can_inline && before.back()->condition == 0;
  for (auto voice = before.rbegin(); voice != before.rend(); ++voice) {
    if ((*voice)->condition == 0) continue;
    if (is_important(**voice)) {
      over_important = true;
    } else if (over_important) {
      raised = statements_[(*voice)->statement].raised = true;
    }
  }
  if (raised) return true;
  const auto strongest =
      std::find_if(claims.begin(), claims.end(), [&](auto& claim) { return claim.first == before.front(); });
  if (before.size() == 1 && before.front()->condition == 0 && group.can_inline && !strongest->first->forced) {
    strongest->first->forced = true;
  } else if (!doubled_[longhand]) {
    double_up(longhand);
  } else {
    entangled_[longhand] = true;
    entangle();
  }
  return true;
}

/// One rule would have to be !important for these elements and must not be for others. Where all are, they are weighed
/// as they were.
void CssCascade::double_up(std::size_t longhand) {
  doubled_[longhand] = true;
  for (auto& statement : statements_) {
    if (std::none_of(statement.sets->begin(), statement.sets->end(),
                     [longhand](auto& set) { return set.first == longhand; }))
      continue;
    statement.raised = true;
    kept_[static_cast<std::size_t>(statement.rule - sheet_.rules.data())] = true;
  }
}

CssCascade::Chain CssCascade::winners_before(const Claims& claims) const {
  std::vector<Copy> copies;
  for (const auto& [voice, certain] : claims) copies.push_back({voice, certain, {false, false, {}, copies.size()}});
  return winners(copies);
}

CssCascade::Chain CssCascade::winners_now(const Group& group, const Claims& claims) const {
  std::vector<Copy> copies;
  for (std::size_t i = 0; i < claims.size(); ++i) {
    const auto& [voice, certain] = claims[i];
    const bool own = voice->statement == kOwn;
    if (own) copies.push_back({voice, certain, {voice->forced || voice->declaration->important, true, {1, 0, 0}, i}});
    else if (voice->condition == 0 && group.can_inline)
      copies.push_back({voice, certain, {voice->forced, true, {}, i}});
    if (own) continue;
    const auto rule = static_cast<std::size_t>(statements_[voice->statement].rule - sheet_.rules.data());
    if (voice->condition != 0 || kept_[rule])
      copies.push_back({voice, certain, {is_important(*voice), false, voice->specificity, voice->statement}});
  }
  return winners(copies);
}

/// In <style>.
bool CssCascade::is_important(const Voice& voice) const {
  return voice.declaration->important || statements_[voice.statement].raised;
}

bool CssCascade::is_entangled(const Sets& sets) const {
  return std::any_of(sets.begin(), sets.end(), [this](auto& set) { return entangled_[set.first]; });
}

/// Who sets one entangled longhand entangles all that he sets: `margin` stays in <style> with `margin-top`.
void CssCascade::entangle() {
  for (bool changed = true; changed;) {
    changed = false;
    for (const auto& statement : statements_) {
      if (!is_entangled(*statement.sets)) continue;
      kept_[static_cast<std::size_t>(statement.rule - sheet_.rules.data())] = true;
      for (const auto& [longhand, certain] : *statement.sets) {
        changed = changed || !entangled_[longhand];
        entangled_[longhand] = true;
      }
    }
  }
}

void CssCascade::keep_rules_of(const Group& group) {
  for (const auto& voice : group.voices)
    if (voice.statement != kOwn)
      kept_[static_cast<std::size_t>(statements_[voice.statement].rule - sheet_.rules.data())] = true;
}

}  // namespace flexi::services::mail
