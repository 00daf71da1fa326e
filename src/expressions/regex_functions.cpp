// SPDX-License-Identifier: Apache-2.0
#include <re2/re2.h>

#include <map>
#include <vector>

#include "expressions/functions.hpp"
#include "expressions/hidden_values.hpp"

namespace flexi::expressions {

namespace {

re2::StringPiece piece_of(std::string_view text) { return {text.data(), text.size()}; }

/// Valid until the thread's next call.
core::Result<const RE2*> compile_pattern(std::string_view pattern) {
  constexpr std::size_t kMaxCachedPatterns = 128;
  thread_local std::map<std::string, RE2, std::less<>> cache;
  auto found = cache.find(pattern);
  if (found == cache.end()) {
    if (cache.size() == kMaxCachedPatterns) cache.clear();
    found = cache.try_emplace(std::string(pattern), piece_of(pattern), RE2::Quiet).first;
  }
  if (!found->second.ok() && HiddenValues::are_hidden())
    return core::invalid_argument("the pattern is not valid in RE2");
  if (!found->second.ok()) return core::invalid_argument("the pattern is not valid in RE2: " + found->second.error());
  return &found->second;
}

core::Result<void> check_pattern(std::string_view pattern) {
  FLEXI_TRY(compile_pattern(pattern));
  return core::ok();
}

core::Result<void> check_replacement(std::string_view replacement) {
  if (!replacement.contains("$1")) return core::ok();
  return core::invalid_argument(R"(a group is written \1 (for a literal $1, write '$' || '1'))");
}

core::Result<Value> matches_pattern(const Call& call) {
  FLEXI_TRY(const auto* pattern, compile_pattern(call.text(0)));
  return Value::boolean(RE2::PartialMatch(piece_of(call.text(1)), *pattern));
}

core::Result<std::vector<std::string_view>> find_matches(const Call& call, std::size_t limit) {
  FLEXI_TRY(const auto* pattern, compile_pattern(call.text(1)));
  const int groups = pattern->NumberOfCapturingGroups();
  const auto group = call.arguments.size() > 2 ? call.arguments[2].to_integer().value_or(-1) : std::min(groups, 1);
  if (group < 0 || group > groups)
    return core::invalid_argument("the group must be a number from 0 to " + std::to_string(groups));
  const auto text = call.text(0);
  std::vector<re2::StringPiece> pieces(group + 1);
  std::vector<std::string_view> matches;
  for (std::size_t at = 0; at <= text.size() && matches.size() < limit;) {
    if (!pattern->Match(piece_of(text), at, text.size(), RE2::UNANCHORED, pieces.data(),
                        static_cast<int>(pieces.size())))
      break;
    if (pieces.back().data()) matches.emplace_back(pieces.back().data(), pieces.back().size());
    else if (limit == 1) break;
    at = pieces[0].data() - text.data() + std::max<std::size_t>(pieces[0].size(), 1);
    while (at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0) == 0x80) ++at;
  }
  return matches;
}

core::Result<Value> extract_first(const Call& call) {
  FLEXI_TRY(const auto matches, find_matches(call, 1));
  return matches.empty() ? Value() : Value::string(matches.front());
}

core::Result<Value> extract_all(const Call& call) {
  FLEXI_TRY(const auto matches, find_matches(call, kMaxValueBytes));
  return Value::strings(matches, call.arena());
}

core::Result<Value> replace_matches(const Call& call) {
  FLEXI_TRY(const auto* pattern, compile_pattern(call.text(1)));
  if (std::string error; !pattern->CheckRewriteString(piece_of(call.text(2)), &error))
    return core::invalid_argument(error);
  if (call.text(0).size() * call.text(2).size() > 16 * kMaxValueBytes)
    return core::invalid_argument("the replacement is too long for this text");
  std::string text(call.text(0));
  RE2::GlobalReplace(&text, *pattern, piece_of(call.text(2)));
  return call.string(text);
}

constexpr Function kRegex[] = {
    {.signature = "regexp(pattern, text)",
     .run = matches_pattern,
     .checks = {check_pattern},
     .summary =
         "Whether the [RE2 pattern](https://github.com/google/re2/wiki/Syntax) occurs; usually written as an operator",
     .example = "'Timed out' REGEXP '(?i)^timed'",
     .result = "true"},
    {.signature = "regexp_extract(text, pattern[, group])",
     .run = extract_first,
     .checks = {nullptr, check_pattern},
     .summary = "The first match, or its first group if the pattern has one; null if there is none",
     .example = R"(regexp_extract('took 17ms', '(\d+)ms'))",
     .result = R"("17")"},
    {.signature = "regexp_extract_all(text, pattern[, group])",
     .run = extract_all,
     .checks = {nullptr, check_pattern},
     .summary = "An array of all matches",
     .example = R"(regexp_extract_all('#a and #b', '#\w'))",
     .result = R"(["#a","#b"])"},
    {.signature = "regexp_replace(text, pattern, replacement)",
     .run = replace_matches,
     .checks = {nullptr, check_pattern, check_replacement},
     .summary = R"(The text with all matches replaced; `\1` is a group)",
     .example = R"(regexp_replace('10.1.2.3', '(.*)\.\d+', '\1.0'))",
     .result = R"("10.1.2.0")"},
};

}  // namespace

constinit const FunctionGroup kRegexFunctions{"Regular expressions", kRegex};

}  // namespace flexi::expressions
