// SPDX-License-Identifier: Apache-2.0
#include "services/mail/css_stylesheet.hpp"

#include <algorithm>
#include <span>

#include "runtime/config/typed_values.hpp"

namespace flexi::services::mail {

/// Reads one text; what a browser would ignore it leaves where it stands.
class SheetParser {
 public:
  SheetParser(CssStylesheet& sheet, std::size_t index) : sheet_(sheet), index_(index), css_(sheet.texts[index]) {}

  /// @param condition under which the rules between `at` and `end` hold; empty: always
  core::Result<void> read(std::size_t at, std::size_t end, const std::string& condition, unsigned depth = 0) {
    const auto css = css_.substr(0, end);
    while ((at = next_rule(css, at)) < css.size()) {
      const bool is_at_rule = css[at] == '@';
      const auto stop = find_css(css, at, is_at_rule ? ";{" : "{");
      if (stop == css.size()) break;
      if (css[stop] == ';') {
        at = stop + 1;
        continue;
      }
      const TextRange head{at, stop}, body{stop + 1, closing_brace(css, stop)};
      at = std::min(body.end + 1, css.size());
      if (is_at_rule) {
        FLEXI_TRY(read_at_rule(head, body, condition, depth));
      } else {
        FLEXI_TRY(read_rule(head, body, next_rule(css, at), condition));
      }
    }
    return core::ok();
  }

 private:
  static constexpr unsigned kMaxDepth = 8;

  static std::size_t next_rule(std::string_view css, std::size_t at) { return std::min(css.find_first_not_of(" \t\r\n\f", at), css.size()); }

  /// Of the block that opens at `open`; css.size() where nobody closed it.
  static std::size_t closing_brace(std::string_view css, std::size_t open) {
    std::size_t depth = 0;
    for (std::size_t i = open; (i = find_css(css, i, "{}")) < css.size(); ++i) {
      if (css[i] == '{') ++depth;
      else if (--depth == 0) return i;
    }
    return css.size();
  }

  std::string_view text(TextRange range) const { return css_.substr(range.begin, range.end - range.begin); }

  core::Result<void> read_at_rule(TextRange head, TextRange body, const std::string& condition, unsigned depth) {
    constexpr std::string_view kConditions[] = {"@media", "@supports", "@container", "@document", "@-moz-document"};
    constexpr std::string_view kNoElements[] = {"@font-face",          "@page",                "@counter-style", "@property",
                                                "@font-feature-values", "@font-palette-values", "@viewport",      "@-ms-viewport"};
    const auto is_one_of = [name = runtime::in_lower_case(text(head).substr(0, text(head).find_first_of(" \t\r\n\f(", 1)))](std::span<const std::string_view> names) {
      return std::find(names.begin(), names.end(), name) != names.end();
    };
    if (is_one_of(kNoElements)) return core::ok();
    if (is_one_of(kConditions) && depth < kMaxDepth) return read(body.begin, body.end, condition + std::string(runtime::trimmed(text(head))), depth + 1);
    entangle(text(body));
    return core::ok();
  }

  core::Result<void> read_rule(TextRange head, TextRange body, std::size_t next, const std::string& condition) {
    CssRule rule{.selector_list = head, .range = {head.begin, next}, .sheet = index_};
    for (std::size_t at = head.begin; at <= head.end;) {
      if (++sheet_.selectors_ > CssStylesheet::kMaxSelectors)
        return core::invalid_argument("the style sheet has more than " + std::to_string(CssStylesheet::kMaxSelectors) + " selectors");
      const auto end = find_css(css_.substr(0, head.end), at, ",");
      auto selector = parse_selector(text({at, end}));
      if (!selector) return core::ok();  // one that is wrong makes the whole rule wrong
      selector->text = {at, end};
      rule.selectors.push_back(std::move(*selector));
      at = end + 1;
    }
    rule.nested = text(body).find('{') != std::string_view::npos;
    if (rule.nested) entangle(text(body));
    rule.declarations = parse_declarations(css_.substr(0, body.end), body.begin);
    const bool known = std::all_of(rule.selectors.begin(), rule.selectors.end(), [](auto& selector) { return selector.known; });
    rule.condition = number_of(known ? condition : condition + std::string(text(head)));
    sheet_.rules.push_back(std::move(rule));
    return core::ok();
  }

  int number_of(const std::string& condition) {
    if (condition.empty()) return 0;
    auto& all = sheet_.conditions_;
    const auto known = std::find(all.begin(), all.end(), condition);
    if (known != all.end()) return static_cast<int>(known - all.begin()) + 1;
    all.push_back(condition);
    return static_cast<int>(all.size());
  }

  /// Whatever looks like a property in `block`.
  void entangle(std::string_view block) {
    for (std::size_t at = 0; at < block.size();) {
      const auto end = std::min(block.find_first_of("{};", at), block.size());
      const auto one = block.substr(at, end - at);
      at = end + 1;
      if (const auto colon = one.find(':'); colon != std::string_view::npos) sheet_.entangled.insert(property_name(one.substr(0, colon)));
    }
  }

  CssStylesheet& sheet_;
  std::size_t index_;
  std::string_view css_;
};

core::Result<void> CssStylesheet::add(std::string_view css, std::string_view media) {
  // What hides a style sheet from browsers of the last century.
  css = runtime::trimmed(css);
  if (css.starts_with("<!--")) css.remove_prefix(4);
  if (css.ends_with("-->")) css.remove_suffix(3);
  texts.push_back(without_comments(runtime::trimmed(css)));
  const auto medium = runtime::in_lower_case(runtime::trimmed(media));
  const bool always = medium.empty() || medium == "all" || medium == "screen";
  return SheetParser(*this, texts.size() - 1).read(0, texts.back().size(), always ? std::string() : "@media " + medium);
}

}  // namespace flexi::services::mail
