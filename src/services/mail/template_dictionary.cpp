// SPDX-License-Identifier: Apache-2.0
#include "services/mail/template_dictionary.hpp"

#include <algorithm>
#include <optional>

namespace flexi::services::mail {

using ctemplate::TemplateString;

namespace {

std::string_view view_of(const TemplateString& text) { return {text.data(), text.size()}; }

}  // namespace

/// Fills the section anew for each of its scopes.
class TemplateDictionary::Rounds final : public Iterator {
 public:
  Rounds(const std::vector<TemplateScope>* rounds, const TemplateDictionary& outer) : rounds_(rounds), outer_(outer) {}
  bool HasNext() const override { return rounds_ && next_ < rounds_->size(); }
  const TemplateDictionaryInterface& Next() override {
    return current_.emplace((*rounds_)[next_++], outer_.without_value_, &outer_);
  }

 private:
  const std::vector<TemplateScope>* rounds_;
  const TemplateDictionary& outer_;
  std::size_t next_ = 0;
  std::optional<TemplateDictionary> current_;
};

TemplateString TemplateDictionary::GetValue(const TemplateString& variable) const {
  const auto name = view_of(variable);
  bool named = false;
  for (const auto* at = this; at; at = at->outer_) {
    const auto value = at->scope_.values.find(name);
    if (value != at->scope_.values.end()) return TemplateString(value->second.data(), value->second.size());
    named = named || std::find(at->scope_.names.begin(), at->scope_.names.end(), name) != at->scope_.names.end();
  }
  // ctemplate's own names for what its templates can't write.
  if (name == "BI_SPACE") return " ";
  if (name == "BI_NEWLINE") return "\n";
  if (!named) without_value_.emplace(name);
  return "";
}

const std::vector<TemplateScope>* TemplateDictionary::rounds_of(const TemplateString& name) const {
  for (const auto* at = this; at; at = at->outer_) {
    const auto section = at->scope_.sections.find(view_of(name));
    if (section != at->scope_.sections.end() && !section->second.empty()) return &section->second;
  }
  return nullptr;
}

ctemplate::TemplateDictionaryInterface::Iterator* TemplateDictionary::CreateSectionIterator(const TemplateString& name)
    const {
  return new Rounds(rounds_of(name), *this);  // ctemplate deletes it
}

}  // namespace flexi::services::mail
