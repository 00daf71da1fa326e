// SPDX-License-Identifier: Apache-2.0
#include "expressions/ambiguous_names.hpp"

#include <algorithm>
#include <mutex>

#include "expressions/lexer.hpp"

namespace flexi::expressions {

namespace {

struct CheckedTemplate final : Template {
  std::shared_ptr<const Template> inner;
  std::vector<std::string> names;
  core::Diagnostics diagnostics;
  mutable std::once_flag checked;

  core::Result<std::string> render(const core::Entry& entry, std::string_view action) const override {
    std::call_once(checked, [&] {
      Arena arena;
      Document document(entry, action, arena);
      report_ambiguous_names(names, document, diagnostics);
    });
    return inner->render(entry, action);
  }
};

}  // namespace

std::vector<std::string> ambiguous_names(std::string_view text) {
  std::vector<std::string> names;
  const auto tokens = tokenize(text);
  if (!tokens) return names;
  for (const std::string name : {"id", "type", "action"}) {
    const auto is_column = [&name](const Token& token) { return token.is(name); };
    const auto is_field = [path = "$." + name](const Token& token) {
      return token.text == path || token.value == path;
    };
    if (std::ranges::any_of(tokens.value(), is_column) && std::ranges::none_of(tokens.value(), is_field))
      names.push_back(name);
  }
  return names;
}

void report_ambiguous_names(std::span<const std::string> names, Document& document,
                            const core::Diagnostics& diagnostics) {
  for (const auto& name : names)
    if (const auto root = document.root(); root && std::ranges::count(root.value().members(), name, &Member::name) > 0)
      diagnostics.report("name-ambiguous"_code,
                         name + " is not the message's field of that name, which is written $." + name);
}

std::shared_ptr<const Template> with_ambiguity_check(std::shared_ptr<const Template> inner,
                                                     std::span<const std::string> placeholders,
                                                     const core::Diagnostics& diagnostics) {
  std::string text;
  for (const auto& placeholder : placeholders) text.append(placeholder).append("\n");
  auto checking = std::make_shared<CheckedTemplate>();
  checking->names = ambiguous_names(text);
  if (checking->names.empty() || !diagnostics.is_enabled()) return inner;
  checking->inner = std::move(inner);
  checking->diagnostics = diagnostics.about("an address template");
  return checking;
}

}  // namespace flexi::expressions
