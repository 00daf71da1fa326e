// SPDX-License-Identifier: Apache-2.0
#include "formats/fields/whole_values.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

namespace flexi::formats::fields {

namespace {

using GrokGroups = std::span<std::string_view>;

/// Each matches all that those before it do.
constexpr std::array<std::string_view, 5> kGrokNumbers{"POSINT", "NONNEGINT", "INT", "NUMBER", "BASE10NUM"};
/// The characters from U+100000 on. No pattern has the first.
constexpr std::string_view kMarkPrefix = "\xF4\x80", kUnmatchedMark = "\xF4\x80\x80\x80";
constexpr const char* kLatinWord = R"([\w\p{Latin}]+)";

bool is_grok_number(std::string_view name) { return std::ranges::count(kGrokNumbers, name) > 0; }

std::string mark_of_pattern(std::string_view name) {
  const auto number = std::distance(grok_patterns().begin(), grok_patterns().find(name)) + 1;
  return std::string(kMarkPrefix) + static_cast<char>(0x80 + number / 64) + static_cast<char>(0x80 + number % 64);
}

/// The patterns whose values are also its own, the narrowest first.
std::vector<std::string_view> patterns_within(std::string_view name) {
  if (!is_grok_number(name)) return {name};
  return {kGrokNumbers.begin(), std::ranges::find(kGrokNumbers, name) + 1};
}

/// What a reader takes for one value, where the pattern itself may stop earlier. Empty: it does not.
std::string wider_value_of(std::string_view name) {
  if (is_grok_number(name)) return R"(\.{2,}|(?:\B[-+])?(?:\d+|\B\.\d+)(?:\.\d+)*(?:[eE][-+]?\d+)?)";
  if (name == "LOGLEVEL" || name == "DAY") return "[A-Za-z]+";
  return name == "WORD" ? kLatinWord : "";
}

std::string value_pattern_of(const std::string& name) {
  if (auto wider = wider_value_of(name); !wider.empty()) return wider;
  if (name == "QS" || name == "QUOTEDSTRING") return R"(\w'|%{QS})";  // an apostrophe opens nothing
  const bool is_time = name.contains("TIME") || name.contains("DATE");
  return (is_time && name != "ISO8601_TIMEZONE" ? R"(\d*?%{)" : "%{") + name + "}";
}

/// A reference, an escape, a class or a byte, with its * or +.
std::string take_grok_atom(std::string_view& pattern) {
  static const RE2 kAtom(
      R"(((?:\\b)?%\{[^}]*\}?(?:\\b)?|\\%\{[^}]*\}?|\\Q.*?\\E|(?:\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]|\C)(?:[*+]\??)?))",
      RE2::Latin1);
  re2::StringPiece rest(pattern.data(), pattern.size());
  std::string atom;
  RE2::Consume(&rest, kAtom, &atom);
  pattern.remove_prefix(atom.size());
  return atom;
}

}  // namespace

struct WholeValues::Impl {
  /// A value, a wildcard or both.
  struct Part {
    std::string group_name, pattern{};  ///< without a pattern, it is no value
    bool is_wildcard = false, is_field = false, may_end_early = false;
    std::size_t group = 0;
  };
  struct Cut {
    std::size_t begin, size;
    std::string mark;
  };

  core::Result<void> append(const std::string& atom, GrokExpansion& grok) {
    static const RE2 kReference(R"((\\b)?(%\{(\w+)(:[^:}])?[^}]*\})(\\b)?)"),
        kWildcard(R"((?:\.|\\[SDw]|\[\^.*\])[*+]\??)");
    std::string before, reference, name, field, after;
    const bool is_reference = RE2::FullMatch(atom, kReference, &before, &reference, &name, &field, &after);
    const auto begin = grok.regex.size(), field_count = grok.fields.size();
    FLEXI_TRY(grok.append(is_reference ? reference : atom));
    auto body = grok.regex.substr(begin);
    const bool has_inner_fields = grok.fields.size() > field_count + !field.empty();
    if (is_reference ? has_inner_fields || name == "SPACE" : !RE2::FullMatch(atom, kWildcard)) {
      grok.regex.insert(begin, before).append(after);
      regex_with_marks += grok.regex.substr(begin);
      return core::ok();
    }
    const auto& part = add_part(name, field.empty() ? "" : GrokExpansion::group_name(field_count));
    const auto start = "(?P<" + part.group_name + ">";
    if (part.is_field) body.replace(0, start.size(), "(?:");
    const auto group = start + before + body + after;
    grok.regex.erase(begin).append(group).append(")");
    regex_with_marks += group;
    if (!part.pattern.empty())
      for (const auto within : patterns_within(name)) regex_with_marks += "|" + mark_of_pattern(within);
    regex_with_marks += ')';
    return core::ok();
  }

  const Part& add_part(const std::string& name, const std::string& field_group) {
    const bool is_any_text = name.empty() || name.ends_with("DATA") || name == "JAVALOGMESSAGE";
    parts.push_back({.group_name =
                         field_group.empty() ? std::string(kOwnGroup) + std::to_string(parts.size()) : field_group,
                     .pattern = is_any_text ? "" : name,
                     .is_wildcard = is_any_text || name == "NOTSPACE",
                     .is_field = !field_group.empty(),
                     .may_end_early = !wider_value_of(name).empty()});
    return parts.back();
  }

  const RE2& compiled(const std::string& own_pattern) {
    if (const auto known = cache.find(own_pattern); known != cache.end()) return known->second;
    GrokExpansion grok;
    grok.append(own_pattern).value();
    return cache.try_emplace(own_pattern, grok.regex).first->second;
  }

  /// The value, with the text around it that the pattern does not spell out.
  std::string_view surroundings(const Part& part, std::string_view text, GrokGroups groups) const {
    const auto value = groups[part.group];
    const auto* begin = value.begin() == groups[0].begin() ? text.begin() : value.begin();
    bool is_end_open = value.end() == groups[0].end();
    for (const auto& other : parts) {
      const auto span = groups[other.group];
      if (other.is_wildcard && span.end() == value.begin()) begin = std::min(begin, span.begin());
      if (span.begin() == value.end()) is_end_open |= other.is_wildcard || is_grok_number(other.pattern);
    }
    const bool may_continue = is_end_open && part.may_end_early && value.end() != text.end() && *value.end() != ' ';
    return {begin, may_continue ? text.end() : value.end()};
  }

  std::string mark_for(const Part& part, re2::StringPiece value) {
    if (part.pattern == "WORD") return mark_of_pattern(part.pattern);
    for (const auto name :
         patterns_within(is_grok_number(part.pattern) ? kGrokNumbers.back() : std::string_view(part.pattern)))
      if (matches_whole(name, value)) return mark_of_pattern(name);
    return std::string(kUnmatchedMark);
  }

  bool matches_whole(std::string_view name, re2::StringPiece value) {
    return RE2::FullMatch(value, compiled("%{" + std::string(name) + "}"));
  }

  std::optional<Cut> find_cut(const Part& part, std::string_view text, GrokGroups groups) {
    const auto value = groups[part.group];
    if (part.pattern.empty() || value.empty()) return std::nullopt;
    const auto around = surroundings(part, text, groups);
    if (around.size() == value.size()) return std::nullopt;
    const auto offset = [text](const char* at) { return static_cast<std::size_t>(at - text.data()); };
    const auto& values = compiled(value_pattern_of(part.pattern));
    re2::StringPiece whole;
    for (const auto* at = around.begin(); at < value.end(); at = std::max(at + 1, whole.end())) {
      if (!values.Match({text.data(), text.size()}, offset(at), offset(around.end()), RE2::UNANCHORED, &whole, 1))
        break;
      const auto is_inside = [&whole](const char* bound) { return whole.begin() < bound && bound < whole.end(); };
      if (!is_inside(value.begin()) && !is_inside(value.end())) continue;
      if (part.is_field || matches_whole(part.pattern, whole))
        return Cut{offset(whole.begin()), whole.size(), mark_for(part, whole)};
    }
    return std::nullopt;
  }

  std::optional<Cut> find_cut(std::string_view text, GrokGroups groups) {
    for (const auto& part : parts)
      if (auto cut = find_cut(part, text, groups)) return cut;
    return std::nullopt;
  }

  bool match_marked(const std::string& text, GrokGroups groups) const {
    std::vector<re2::StringPiece> found(groups.size());
    if (!marked->Match(text, 0, text.size(), RE2::UNANCHORED, found.data(), static_cast<int>(found.size())))
      return false;
    for (std::size_t i = 0; i < found.size(); ++i) groups[i] = {found[i].data(), found[i].size()};
    return true;
  }

  std::vector<Part> parts;
  std::string regex_with_marks;
  std::optional<RE2> marked;
  std::map<std::string, RE2> cache;
};

WholeValues::WholeValues() : impl_(std::make_unique<Impl>()) {}
WholeValues::~WholeValues() = default;

core::Result<GrokExpansion> WholeValues::expand(std::string_view pattern) {
  GrokExpansion grok;
  while (!pattern.empty()) {
    FLEXI_TRY(impl_->append(take_grok_atom(pattern), grok));
  }
  return grok;
}

const std::string& WholeValues::regex_with_marks() const { return impl_->regex_with_marks; }

void WholeValues::compile(const std::string& regex) {
  const auto& groups = impl_->marked.emplace(regex, RE2::Quiet).NamedCapturingGroups();
  std::erase_if(impl_->parts, [&groups](auto& part) { return !groups.contains(part.group_name); });  // after a \Q
  for (auto& part : impl_->parts) part.group = static_cast<std::size_t>(groups.at(part.group_name));
}

bool WholeValues::correct(std::string_view text, std::span<std::string_view> groups) {
  constexpr std::size_t kMaxCuts = 64;
  auto cut = impl_->find_cut(text, groups);
  if (!cut) return true;
  if (text.contains(kMarkPrefix)) return false;
  std::string marked(text);
  std::vector<Impl::Cut> cuts;  // the latest first
  for (; cut; cut = impl_->find_cut(marked, groups)) {
    marked.replace(cut->begin, cut->size, cut->mark);
    if (cuts.size() == kMaxCuts || !impl_->match_marked(marked, groups)) return false;
    cuts.insert(cuts.begin(), *cut);
  }
  const auto in_text = [&](const char* at) {
    auto offset = static_cast<std::size_t>(at - marked.data());
    for (const auto& [begin, size, mark] : cuts)
      if (offset > begin) offset = std::max(offset, begin + mark.size()) + size - mark.size();
    return text.data() + offset;
  };
  for (auto& group : groups)
    if (group.data()) group = {in_text(group.begin()), in_text(group.end())};
  return true;
}

}  // namespace flexi::formats::fields
