// SPDX-License-Identifier: Apache-2.0
#include "core/diagnostics.hpp"

#include <cctype>
#include <cstdlib>

namespace flexi::core {

namespace {

constexpr Condition kConditions[] = {
#define FLEXI_CONDITION(name, severity, repeat, meaning, remedy) \
  {name, Severity::severity, Repeat::repeat, meaning, remedy},
#include "core/conditions.inc"
#undef FLEXI_CONDITION
};

}  // namespace

std::string_view to_string(Severity severity) { return severity == Severity::note ? "note" : "warning"; }

std::span<const Condition> all_conditions() { return kConditions; }

std::optional<Code> Code::find(std::string_view name) {
  for (const auto& condition : kConditions)
    if (condition.name == name) return Code(condition);
  return std::nullopt;
}

std::string diagnostic_text(const std::string& subject, const std::string& problem, const std::string& remedy) {
  auto text = subject.empty() ? problem : subject + ": " + problem;
  if (remedy.empty()) return text;
  const bool is_sentence = std::isupper(static_cast<unsigned char>(remedy.front())) != 0;
  return is_sentence ? text + ". " + remedy : text + " (" + remedy + ")";
}

void Diagnostics::report(Diagnostic diagnostic) const {
  if (!sink_) return;
  if (diagnostic.subject.empty()) diagnostic.subject = subject_;
  if (diagnostic.action.empty()) diagnostic.action = action_;
  sink_->accept(std::move(diagnostic));
}

void Diagnostics::report(Code code, std::string problem, std::string remedy) const {
  report({code, std::move(problem), std::move(remedy)});
}

template <CodeName Name>
Code listed_code() {
  static const auto code = Code::find(Name.text);
  if (!code) std::abort();  // only the rows below instantiate it
  return *code;
}

#define FLEXI_CONDITION(name, ...) template Code listed_code<name>();
#include "core/conditions.inc"
#undef FLEXI_CONDITION

}  // namespace flexi::core
