// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace flexi::services::mail {

/// One thing that a declaration sets.
struct CssLonghand {
  std::string name;
  /// False: it depends, on the direction of the text (margin-inline-start) or the reader (-webkit-…).
  bool certain = true;
};

/// What a declaration of `property` sets: `margin` all four margins, `color` itself.
/// @param property in lower case
/// Source: CSS 2.1 appendix F, and the modules of level 3 for what is younger
std::vector<CssLonghand> longhands(std::string_view property);

}  // namespace flexi::services::mail
