// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <ctemplate/template_dictionary_interface.h>

#include <set>
#include <string>
#include <string_view>

#include "services/mail/template_data.hpp"

namespace flexi::services::mail {

/// A TemplateScope as ctemplate asks for it. What a section does not say the scopes around it do.
/// Lifetime/threads: for one expansion; scope, outer and without_value outlive it
class TemplateDictionary final : public ctemplate::TemplateDictionaryInterface {
 public:
  /// @param without_value gets the variables that were asked for and that nobody named
  TemplateDictionary(const TemplateScope& scope, std::set<std::string>& without_value,
                     const TemplateDictionary* outer = nullptr)
      : scope_(scope), without_value_(without_value), outer_(outer) {}

 private:
  class Rounds;

  ctemplate::TemplateString GetValue(const ctemplate::TemplateString& variable) const override;
  bool IsHiddenSection(const ctemplate::TemplateString& name) const override { return !rounds_of(name); }
  bool IsUnhiddenSection(const ctemplate::TemplateString& name) const override { return rounds_of(name); }
  Iterator* CreateSectionIterator(const ctemplate::TemplateString& name) const override;

  // Templates include no others.
  bool IsHiddenTemplate(const ctemplate::TemplateString&) const override { return true; }
  const char* GetIncludeTemplateName(const ctemplate::TemplateString&, int) const override { return ""; }
  Iterator* CreateTemplateIterator(const ctemplate::TemplateString& name) const override {
    return CreateSectionIterator(name);
  }
  void DumpToString(std::string*, int) const override {}

  /// Null where the section is hidden.
  const std::vector<TemplateScope>* rounds_of(const ctemplate::TemplateString& name) const;

  const TemplateScope& scope_;
  std::set<std::string>& without_value_;
  const TemplateDictionary* outer_;
};

}  // namespace flexi::services::mail
