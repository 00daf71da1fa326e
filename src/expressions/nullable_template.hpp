// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string_view>

#include "expressions/template.hpp"

namespace flexi::expressions {

/// As Template::compile().
/// @param null_text stands for a field that is null, but not missing; empty: that is refused too
core::Result<std::shared_ptr<const Template>> compile_nullable_template(std::string_view text, Template::Escape escape,
                                                                        std::string_view null_text);

}  // namespace flexi::expressions
