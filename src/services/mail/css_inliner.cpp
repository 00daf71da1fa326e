// SPDX-License-Identifier: Apache-2.0
#include "services/mail/css_inliner.hpp"

#include <algorithm>
#include <vector>

#include "runtime/config/typed_values.hpp"
#include "services/mail/css_cascade.hpp"

namespace flexi::services::mail {

namespace {

core::Error too_big(const char* what, std::size_t limit) {
  return core::invalid_argument(std::string("the HTML is too big to inline its style: ") + what + " is " + std::to_string(limit));
}

std::string style_attribute(std::string_view style) {
  std::string out = "style=\"";
  for (const char c : style) {
    if (c == '"') out += "&quot;";
    else if (c == '&') out += "&amp;";
    else out += c;
  }
  return out += '"';
}

TextEdit edit_of(const HtmlElement& element, std::string_view style) {
  for (const auto& attribute : element.attributes)
    if (attribute.name == "style" && attribute.range.end > 0) return {attribute.range, style_attribute(style)};
  return {{element.after_name, element.after_name}, " " + style_attribute(style)};
}

core::Result<CssStylesheet> read_styles(const HtmlElements& html, const CssInlinerLimits& limits) {
  CssStylesheet sheet;
  std::size_t bytes = 0;
  for (const auto& style : html.styles) {
    bytes += style.css.size();
    if (bytes > limits.max_css_bytes) return too_big("the limit of CSS bytes", limits.max_css_bytes);
    FLEXI_TRY(sheet.add(style.css, style.media));
  }
  return sheet;
}

}  // namespace

core::Result<std::string> inline_css(std::string_view html, const CssInlinerLimits& limits) {
  if (html.size() > limits.max_html_bytes) return too_big("the limit of bytes", limits.max_html_bytes);
  if (static_cast<std::size_t>(std::count(html.begin(), html.end(), '<')) > limits.max_tags) return too_big("the limit of tags", limits.max_tags);
  FLEXI_TRY(const auto read, read_html(html));
  FLEXI_TRY(const auto sheet, read_styles(read, limits));
  CssCascade cascade(sheet, read);
  if (!cascade.settle()) return core::invalid_argument("the style sheet takes too long to match: use fewer or simpler selectors");

  std::vector<TextEdit> edits;
  std::size_t output_bytes = html.size();
  for (std::size_t i = 0; i < read.elements.size(); ++i) {
    const auto& style = cascade.style_of(i);
    if (!style || read.elements[i].after_name == 0) continue;
    edits.push_back(edit_of(read.elements[i], *style));
    output_bytes += edits.back().text.size();
    if (output_bytes > limits.max_output_bytes) return too_big("the limit of bytes with styles", limits.max_output_bytes);
  }
  for (std::size_t i = 0; i < read.styles.size(); ++i) {
    const auto left = cascade.left_of(i);
    if (runtime::trimmed(left).empty()) edits.push_back({read.styles[i].range});
    else edits.push_back({read.styles[i].content, left});
  }
  return apply_edits(html, std::move(edits));
}

}  // namespace flexi::services::mail
