// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "apps/flows/addresses/address_template.hpp"

namespace flexi::apps {

/// Whether an expression's value may have several levels. Its separators must come from the user's time format or from
/// the source's topic, never from a field.
/// @param expression with its braces
bool has_deep_value(const drivers::TemplateSupport& support, std::string_view expression);

/// Which values one expression of an address may have, and how they are written.
struct TemplateValue {
  const drivers::TemplateSupport* support = nullptr;
  std::string separator{};  ///< the text up to the next expression; empty: the value may contain it
  bool is_deep = false;
  bool is_partition = false;  ///< it is the whole value of a folder NAME=VALUE
  bool is_in_url = false;

  static TemplateValue of(const AddressTemplate& address, std::size_t index);
  /// expressions::Template::Escape
  core::Result<void> operator()(std::string_view value, std::string& out) const;
};

}  // namespace flexi::apps
