// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "services/mail/text_edits.hpp"

namespace flexi::services::mail {

struct CssDeclaration {
  std::string property;  ///< lower case, but for --Names
  std::string value;     ///< as written, without !important
  bool important = false;
  std::size_t end = 0;   ///< where the value ends in the text

  bool same_as(const CssDeclaration& other) const { return property == other.property && value == other.value; }
};

/// The declarations of a rule's body or a style attribute, without comments. What is not one is left out, as a browser does.
/// @param begin where the body begins in `text`
/// Source: CSS Syntax Module Level 3 section 5.4.4
std::vector<CssDeclaration> parse_declarations(std::string_view text, std::size_t begin = 0);

/// Comments become a blank, except in strings and addresses.
std::string without_comments(std::string_view css);

/// The name of a property as it is compared; empty where `text` is none.
std::string property_name(std::string_view text);

/// Where the text from `from` first holds one of `stops` outside strings, (), [] and escapes, else text.size().
std::size_t find_css(std::string_view text, std::size_t from, std::string_view stops);


}  // namespace flexi::services::mail
