// SPDX-License-Identifier: Apache-2.0
#include "expressions/ambiguous_names.hpp"

#include <algorithm>
#include <mutex>

#include "expressions/lexer.hpp"

namespace flexi::expressions {

namespace {

struct WarningTemplate final : Template {
  std::shared_ptr<const Template> inner;
  std::vector<std::string> names;
  std::function<void(const std::string&)> warn;
  mutable std::once_flag checked;

  core::Result<std::string> render(const core::Entry& entry, std::string_view action) const override {
    std::call_once(checked, [&] {
      Arena arena;
      Document document(entry, action, arena);
      for (const auto& warning : ambiguity_warnings(names, document)) warn("in an address template, " + warning);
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

std::vector<std::string> ambiguity_warnings(std::span<const std::string> names, Document& document) {
  std::vector<std::string> warnings;
  for (const auto& name : names)
    if (const auto root = document.root(); root && std::ranges::count(root.value().members(), name, &Member::name) > 0)
      warnings.push_back(name + " is not the message's field of that name, which is written $." + name);
  return warnings;
}

std::shared_ptr<const Template> with_ambiguity_warnings(std::shared_ptr<const Template> inner,
                                                        std::span<const std::string> placeholders,
                                                        std::function<void(const std::string&)> warn) {
  std::string text;
  for (const auto& placeholder : placeholders) text.append(placeholder).append("\n");
  auto checking = std::make_shared<WarningTemplate>();
  checking->names = ambiguous_names(text);
  if (checking->names.empty() || !warn) return inner;
  checking->inner = std::move(inner);
  checking->warn = std::move(warn);
  return checking;
}

}  // namespace flexi::expressions
