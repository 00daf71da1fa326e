// SPDX-License-Identifier: Apache-2.0
#include "services/mail/css_longhands.hpp"

#include <algorithm>
#include <iterator>

namespace flexi::services::mail {

namespace {

struct ShortForm {
  std::string_view name;
  std::vector<std::string_view> longhands;
};

const std::vector<ShortForm>& short_forms() {
  static const std::vector<ShortForm> forms = {
      {"background",
       {"background-color", "background-image", "background-repeat", "background-position-x", "background-position-y",
        "background-size", "background-attachment", "background-origin", "background-clip"}},
      {"background-position", {"background-position-x", "background-position-y"}},
      {"border-radius",
       {"border-top-left-radius", "border-top-right-radius", "border-bottom-right-radius",
        "border-bottom-left-radius"}},
      {"columns", {"column-width", "column-count"}},
      {"flex", {"flex-grow", "flex-shrink", "flex-basis"}},
      {"flex-flow", {"flex-direction", "flex-wrap"}},
      {"font",
       {"font-style", "font-variant", "font-weight", "font-stretch", "font-size", "line-height", "font-family"}},
      {"gap", {"row-gap", "column-gap"}},
      {"inset", {"top", "right", "bottom", "left"}},
      {"list-style", {"list-style-type", "list-style-position", "list-style-image"}},
      {"margin", {"margin-top", "margin-right", "margin-bottom", "margin-left"}},
      {"outline", {"outline-width", "outline-style", "outline-color"}},
      {"overflow", {"overflow-x", "overflow-y"}},
      {"padding", {"padding-top", "padding-right", "padding-bottom", "padding-left"}},
      {"place-content", {"align-content", "justify-content"}},
      {"place-items", {"align-items", "justify-items"}},
      {"place-self", {"align-self", "justify-self"}},
      {"text-decoration",
       {"text-decoration-line", "text-decoration-style", "text-decoration-color", "text-decoration-thickness"}},
      {"word-wrap", {"overflow-wrap"}},
  };
  return forms;
}

/// Families that no mail sets by halves: each counts as one thing.
constexpr std::string_view kWhole[] = {"animation", "border-image",  "column-rule", "grid",
                                       "mask",      "text-emphasis", "transition"};

/// `border`, `border-top`, `border-color` and `border-top-color` cross each other.
std::vector<CssLonghand> borders(std::string_view property) {
  std::vector<CssLonghand> found;
  for (const std::string side : {"top", "right", "bottom", "left"}) {
    for (const std::string what : {"width", "style", "color"}) {
      const auto name = "border-" + side + "-" + what;
      if (property == "border" || property == "border-" + side || property == "border-" + what || property == name)
        found.push_back({name});
    }
  }
  if (property == "border") found.push_back({"border-image"});
  return found;
}

std::vector<CssLonghand> uncertain(std::vector<CssLonghand> found) {
  for (auto& longhand : found) longhand.certain = false;
  return found;
}

/// `margin-inline-start` is a left or a right margin, by the direction of the text.
std::string_view physical(std::string_view property) {
  if (property.ends_with("inline-size") || property.ends_with("block-size")) return "size";
  const auto at = std::min(property.find("-inline"), property.find("-block"));
  return at == std::string_view::npos ? std::string_view() : property.substr(0, at);
}

}  // namespace

std::vector<CssLonghand> longhands(std::string_view property) {
  if (property.starts_with("--")) return {{std::string(property)}};
  if (property.starts_with('-')) {
    const auto end = property.find('-', 1);
    return end == std::string_view::npos ? std::vector<CssLonghand>() : uncertain(longhands(property.substr(end + 1)));
  }
  for (const auto whole : kWhole)
    if (property.starts_with(whole)) return {{std::string(whole), property == whole}};
  if (auto found = borders(property); !found.empty()) return found;
  for (const auto& form : short_forms()) {
    if (form.name != property) continue;
    std::vector<CssLonghand> found;
    std::transform(form.longhands.begin(), form.longhands.end(), std::back_inserter(found),
                   [](auto name) { return CssLonghand{std::string(name)}; });
    return found;
  }
  const auto family = physical(property);
  if (family == "size") return {{"width", false}, {"height", false}};
  if (!family.empty()) return uncertain(longhands(family));
  return {{std::string(property)}};
}

}  // namespace flexi::services::mail
