// SPDX-License-Identifier: Apache-2.0
#pragma once

// `id`, `type` and `action` describe the message, but are also common names of fields, whose `$.` is easily forgotten.

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/diagnostics.hpp"
#include "expressions/document.hpp"
#include "expressions/template.hpp"

namespace flexi::expressions {

/// Those that the text uses, unless it also reads the field of that name.
std::vector<std::string> ambiguous_names(std::string_view text);
/// Reports each name that is a field of this record.
void report_ambiguous_names(std::span<const std::string> names, Document& document,
                            const core::Diagnostics& diagnostics);
/// A template that checks its first record.
/// @param placeholders its expressions, in their braces
std::shared_ptr<const Template> with_ambiguity_check(std::shared_ptr<const Template> inner,
                                                     std::span<const std::string> placeholders,
                                                     const core::Diagnostics& diagnostics);

}  // namespace flexi::expressions
