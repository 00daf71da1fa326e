// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/mail/css_stylesheet.hpp"

namespace flexi::services::mail {

/// Parts a style sheet into style attributes and what stays in <style>, so that under every condition (a phone, dark
/// mode, :hover) each element looks as it did. What stays is made !important where it won over what an attribute says
/// now, and only there. Where that is not enough, all that is said of a property stays in <style>, too, as !important,
/// and where even that would change who wins, there alone. Source: CSS Cascading and Inheritance Level 4 section 6
class CssCascade {
 public:
  /// @param sheet, html outlive this
  CssCascade(const CssStylesheet& sheet, const HtmlElements& html);

  /// @return false where it takes too long: there is nothing to ask for then
  bool settle();

  /// What the element's style attribute says now; none: what it said, if it has one.
  const std::optional<std::string>& style_of(std::size_t element) const { return groups_[group_of_[element]].style; }
  /// What one <style> still says.
  std::string left_of(std::size_t sheet) const;

 private:
  /// The longhands that a declaration sets, by number, and whether that is certain.
  using Sets = std::vector<std::pair<std::size_t, bool>>;

  /// A declaration of a rule.
  struct Statement {
    const CssRule* rule;
    const CssDeclaration* declaration;
    const Sets* sets;
    bool raised = false;  ///< made !important
  };
  /// A declaration as it concerns a group of elements.
  struct Voice {
    const CssDeclaration* declaration;
    const Sets* sets;
    std::size_t statement = kOwn;  ///< kOwn: the style attribute's
    CssSpecificity specificity{};
    int condition = 0;
    bool forced = false;  ///< inlined as !important
  };
  /// Elements that the same selectors match, and that have the same style attribute.
  struct Group {
    std::vector<Voice> voices{};  ///< weakest first, as the cascade was
    std::optional<std::string> own_text{};
    std::vector<CssDeclaration> own{};
    bool can_inline = true;
    std::optional<std::string> style{};
  };
  struct Match {
    std::size_t rule;
    CssSpecificity specificity;
    int condition;
    auto operator<=>(const Match&) const = default;
  };
  struct Copy;
  using Chain = std::vector<const Voice*>;
  using Claims = std::vector<std::pair<Voice*, bool>>;
  static constexpr std::size_t kOwn = static_cast<std::size_t>(-1);

  void group_elements();
  std::vector<Match> matches_of(std::size_t element);
  Group make_group(const std::vector<Match>& matches, const std::string* own_text);
  const Sets& sets_of(const std::string& property);

  bool settle(Group& group);
  bool settle(const Group& group, std::size_t longhand, const Claims& claims);
  Chain winners_before(const Claims& claims) const;
  Chain winners_now(const Group& group, const Claims& claims) const;
  bool is_important(const Voice& voice) const;

  void keep_rules_of(const Group& group);
  void double_up(std::size_t longhand);
  void entangle();
  bool is_entangled(const Sets& sets) const;
  bool changes_a_test(const Group& group) const;
  std::optional<std::string> text_for(const Group& group) const;

  const CssStylesheet& sheet_;
  const HtmlElements& html_;
  MatchBudget budget_;
  std::map<std::string, std::size_t> numbers_;
  std::map<std::string, Sets> sets_;
  std::vector<bool> doubled_;    ///< by longhand: it is inlined, and stays in <style>
  std::vector<bool> entangled_;  ///< by longhand: it stays in <style>
  std::vector<Statement> statements_;
  std::vector<std::size_t> first_statement_;  ///< by rule, and the end
  std::vector<bool> kept_;                    ///< by rule: it stays, although it always holds
  std::vector<Group> groups_;
  std::vector<std::size_t> group_of_;  ///< by element
};

}  // namespace flexi::services::mail
