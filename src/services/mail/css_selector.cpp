// SPDX-License-Identifier: Apache-2.0
#include "services/mail/css_selector.hpp"

#include <algorithm>
#include <charconv>
#include <span>

#include "runtime/config/typed_values.hpp"
#include "services/mail/css_declarations.hpp"
#include "services/mail/css_name.hpp"

namespace flexi::services::mail {

namespace {

using Combinator = CssCompound::Combinator;
using Kind = CssAttributeTest::Kind;

constexpr std::string_view kBlank = " \t\r\n\f";
constexpr unsigned kMaxSelectorDepth = 4;  // of :not(:not(…))

/// Parts of elements that every browser knows; the first four may stand behind one colon.
constexpr std::string_view kParts[] = {"before", "after", "first-line", "first-letter", "marker", "selection", "placeholder", "backdrop"};
constexpr std::size_t kOldParts = 4;

/// Pseudo-classes that every browser knows, and only the reader decides.
constexpr std::string_view kStates[] = {"active",     "autofill",    "checked",  "default",   "dir",          "disabled",  "empty",         "enabled",
                                        "focus",      "focus-within", "has",     "hover",     "in-range",     "invalid",   "focus-visible", "indeterminate",
                                        "lang",       "optional",    "read-only", "read-write", "required",     "target",    "out-of-range",  "placeholder-shown",
                                        "user-valid", "valid",       "visited",  "fullscreen", "user-invalid", "defined"};

/// What mail readers put around or into a mail, for designs to know them by: its own HTML has none of it.
constexpr std::string_view kMarksOfReaders[] = {"data-ogsc",       "data-ogsb",         "data-ogac",     "data-ogab", "externalclass", "gmail-fix", "messageviewbody",
                                                "messagewebviewdiv", "moz-text-html", "outlook",   "readmsgbody",   "x-apple-data-detectors"};

/// Attributes of HTML whose values have no case. Source: HTML Living Standard section 4.16.2
constexpr std::string_view kAnyCase[] = {"align", "bgcolor", "charset", "color", "dir", "face", "lang", "language", "media", "rel", "scope", "shape", "target", "type", "valign"};

bool is_one_of(std::span<const std::string_view> names, std::string_view name) { return std::find(names.begin(), names.end(), name) != names.end(); }

/// "2n+1", "odd", "-n + 3", "4"
std::optional<CssPlaceTest> parse_place(std::string_view text, HtmlElement::Place place) {
  auto formula = runtime::in_lower_case(text);
  std::erase_if(formula, [](char c) { return kBlank.find(c) != std::string_view::npos; });
  if (formula == "odd") formula = "2n+1";
  if (formula == "even") formula = "2n";
  const auto number = [](std::string_view digits, int& value) {
    if (digits.starts_with('+')) digits.remove_prefix(1);
    const auto [end, failure] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return failure == std::errc() && end == digits.data() + digits.size();
  };
  CssPlaceTest test{place, 0, 0};
  const auto n = formula.find('n');
  if (n == std::string::npos) return number(formula, test.offset) ? std::optional(test) : std::nullopt;
  auto step = formula.substr(0, n);
  if (step.empty() || step == "+" || step == "-") step += '1';
  const auto offset = formula.substr(n + 1);
  if (!number(step, test.step) || (!offset.empty() && !number(offset, test.offset))) return std::nullopt;
  return test;
}

class Parser {
 public:
  Parser(std::string_view text, unsigned depth) : rest_(runtime::trimmed(text)), depth_(depth) {}

  std::optional<CssSelector> run() {
    auto combinator = Combinator::descendant;
    do {
      CssCompound compound{.to_left = combinator};
      if (!read_compound(compound)) return std::nullopt;
      // What is right of the rest decides less, so that more may be meant.
      if (selector_.compounds.size() == CssSelector::kMaxCompounds) selector_.compounds.erase(selector_.compounds.begin()), selector_.conditional = true;
      selector_.compounds.push_back(std::move(compound));
    } while (read_combinator(combinator));
    if (!rest_.empty()) return std::nullopt;
    leave_readers_marks();
    return std::move(selector_);
  }

 private:
  bool take(char c) {
    if (rest_.empty() || rest_.front() != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void skip_blank() { rest_.remove_prefix(std::min(rest_.find_first_not_of(kBlank), rest_.size())); }

  bool read_combinator(Combinator& combinator) {
    const bool blank = !rest_.empty() && kBlank.find(rest_.front()) != std::string_view::npos;
    skip_blank();
    if (take('>')) combinator = Combinator::child;
    else if (take('+')) combinator = Combinator::next_sibling;
    else if (take('~')) combinator = Combinator::later_sibling;
    else if (blank && !rest_.empty()) combinator = Combinator::descendant;
    else return false;
    skip_blank();
    return true;
  }

  bool read_compound(CssCompound& compound) {
    bool any = take('*');
    if (!any) compound.tag = runtime::in_lower_case(take_css_name(rest_));
    if (!compound.tag.empty()) ++selector_.specificity.tags, any = true;
    for (; !rest_.empty(); any = true) {
      bool good = true;
      if (take('#')) good = read_named(compound, "id", Kind::equals, selector_.specificity.ids);
      else if (take('.')) good = read_named(compound, "class", Kind::has_word, selector_.specificity.classes);
      else if (take('[')) good = read_attribute(compound);
      else if (take(':')) good = read_pseudo(compound);
      else break;
      if (!good) return false;
    }
    return any;
  }

  bool read_named(CssCompound& compound, const char* attribute, Kind kind, unsigned& weight) {
    auto name = take_css_name(rest_);
    if (name.empty()) return false;
    ++weight;
    compound.tests.push_back({.name = attribute, .kind = kind, .value = std::move(name), .is_name = true});
    return true;
  }

  bool read_pseudo(CssCompound& compound) {
    const bool part = take(':');
    const auto name = runtime::in_lower_case(take_css_name(rest_));
    std::optional<std::string_view> arguments;
    if (take('(')) {
      const auto end = find_css(rest_, 0, ")");
      if (end == rest_.size()) return false;
      arguments = rest_.substr(0, end);
      rest_.remove_prefix(end + 1);
    }
    if (part || is_one_of(std::span(kParts).first(kOldParts), name)) {
      selector_.of_a_part = true;
      selector_.known = selector_.known && (name.starts_with("-webkit-") || is_one_of(kParts, name));
      ++selector_.specificity.tags;
      return !name.empty();
    }
    if (name == "not" || name == "is" || name == "where" || name == "has") return arguments && read_choice(compound, name, *arguments);
    ++selector_.specificity.classes;
    if (read_place(compound, name, arguments)) return true;
    if (name == "root") return compound.root = true;
    if (name == "link" || name == "any-link") return compound.link = true;
    selector_.conditional = true;
    selector_.known = selector_.known && is_one_of(kStates, name);
    return !name.empty();
  }

  static bool read_place(CssCompound& compound, std::string_view name, std::optional<std::string_view> arguments) {
    struct Named { std::string_view first, nth, only; HtmlElement::Place place; };
    constexpr Named kPlaces[] = {{"first-child", "nth-child", "only-child", HtmlElement::from_first},
                                 {"last-child", "nth-last-child", "only-child", HtmlElement::from_last},
                                 {"first-of-type", "nth-of-type", "only-of-type", HtmlElement::from_first_of_type},
                                 {"last-of-type", "nth-last-of-type", "only-of-type", HtmlElement::from_last_of_type}};
    const auto before = compound.places.size();
    for (const auto& known : kPlaces) {
      if (!arguments && (name == known.first || name == known.only)) compound.places.push_back({known.place});
      if (!arguments || name != known.nth) continue;
      if (const auto place = parse_place(*arguments, known.place)) compound.places.push_back(*place);
    }
    return compound.places.size() > before;
  }

  /// :not(a, .b). Source: Selectors Level 4 section 17 for what it weighs
  bool read_choice(CssCompound& compound, std::string_view name, std::string_view arguments) {
    if (depth_ == kMaxSelectorDepth) return false;
    CssChoice choice{.negated = name == "not"};
    CssSpecificity heaviest;
    bool certain = name != "has";
    for (std::size_t at = 0; at <= arguments.size();) {
      const auto end = find_css(arguments, at, ",");
      auto one = runtime::trimmed(arguments.substr(at, end - at));
      at = end + 1;
      if (name == "has" && one.find_first_of(">+~") == 0) one.remove_prefix(1);
      auto selector = Parser(one, depth_ + 1).run();
      if (!selector || selector->of_a_part) return false;
      heaviest = std::max(heaviest, selector->specificity);
      certain = certain && !selector->conditional;
      selector_.known = selector_.known && selector->known;
      choice.any_of.push_back(std::move(*selector));
    }
    if (certain) compound.choices.push_back(std::move(choice));
    else selector_.conditional = true;
    if (name == "where") return true;
    auto& all = selector_.specificity;
    all.ids += heaviest.ids, all.classes += heaviest.classes, all.tags += heaviest.tags;
    return true;
  }

  bool read_attribute(CssCompound& compound) {
    ++selector_.specificity.classes;
    skip_blank();
    CssAttributeTest test;
    test.name = runtime::in_lower_case(take_css_name(rest_));
    if (test.name.empty()) return false;
    test.any_case = is_one_of(kAnyCase, test.name);
    skip_blank();
    if (!take(']')) {
      if (take('~')) test.kind = Kind::has_word;
      else if (take('|')) test.kind = Kind::dash_prefix;
      else if (take('^')) test.kind = Kind::prefix;
      else if (take('$')) test.kind = Kind::suffix;
      else if (take('*')) test.kind = Kind::contains;
      else test.kind = Kind::equals;
      if (!take('=')) return false;
      skip_blank();
      if (!take_css_value(rest_, test.value)) return false;
      skip_blank();
      if (take('i') || take('I')) test.any_case = true;
      else if (take('s') || take('S')) test.any_case = false;
      skip_blank();
      if (!take(']')) return false;
    }
    compound.tests.push_back(std::move(test));
    return true;
  }

  /// `[data-ogsc] .title` is about any .title, in some readers.
  void leave_readers_marks() {
    const auto marked = [](const CssCompound& compound) {
      return std::any_of(compound.tests.begin(), compound.tests.end(), [](auto& test) {
        return is_one_of(kMarksOfReaders, test.name) || is_one_of(kMarksOfReaders, runtime::in_lower_case(test.value));
      });
    };
    auto& all = selector_.compounds;
    const bool gmail = all.size() > 1 && all[0].tag == "u" && all[1].to_left == Combinator::next_sibling;  // it makes one of <!DOCTYPE>
    if (!gmail && std::none_of(all.begin(), all.end(), marked)) return;
    selector_.conditional = true;
    all.erase(all.begin(), all.end() - 1);
  }

  std::string_view rest_;
  unsigned depth_;
  CssSelector selector_;
};

}  // namespace

std::optional<CssSelector> parse_selector(std::string_view text) { return Parser(text, 0).run(); }

}  // namespace flexi::services::mail
