// SPDX-License-Identifier: Apache-2.0
#pragma once

// `id`, `type` and `action` describe the message, but are also common names of fields, whose `$.` is easily forgotten.

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "expressions/document.hpp"
#include "expressions/template.hpp"

namespace flexi::expressions {

/// Those that the text uses, unless it also reads the field of that name.
std::vector<std::string> ambiguous_names(std::string_view text);
/// One for each name that is a field of this record.
std::vector<std::string> ambiguity_warnings(std::span<const std::string> names, Document& document);
/// A template that checks its first record. @param placeholders its expressions, in their braces
std::shared_ptr<const Template> with_ambiguity_warnings(std::shared_ptr<const Template> inner,
                                                        std::span<const std::string> placeholders,
                                                        std::function<void(const std::string&)> warn);

}  // namespace flexi::expressions
