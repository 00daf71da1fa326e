// SPDX-License-Identifier: Apache-2.0
#include <re2/re2.h>

#include <set>
#include <vector>

#include "formats/fields/factories.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::fields {

namespace {

/// RE2 before 2023 knows a named group only as (?P<name>…). Each one without the P is found through RE2's own error, so
/// escapes and classes stay.
std::unique_ptr<RE2> compile_with_named_groups(std::string pattern) {
  for (auto at = pattern.find("(?<"); at != pattern.npos; at = pattern.find("(?<", at + 1)) {
    const bool looks_behind = pattern[at + 3] == '=' || pattern[at + 3] == '!';
    if (!looks_behind && RE2(pattern.substr(0, at + 3), RE2::Quiet).error_code() == RE2::ErrorBadPerlOp)
      pattern.insert(at + 2, "P");
  }
  return std::make_unique<RE2>(pattern, RE2::Quiet);
}

class RegexFields final : public FieldParser {
 public:
  explicit RegexFields(std::unique_ptr<RE2> regex)
      : regex_(std::move(regex)), groups_(static_cast<std::size_t>(regex_->NumberOfCapturingGroups()) + 1) {}

  core::Result<void> parse(std::string_view text, core::Timestamp, std::string& json) override {
    // A wildcard would stop at the first invalid byte, and cut its field short.
    if (!runtime::is_utf8(text)) return core::invalid_argument("is not valid UTF-8");
    if (!matches(without_line_ends(text)) && !(text.ends_with('\n') && matches(text)))
      return core::invalid_argument("does not match the pattern");
    json.clear();
    for (const auto& [index, name] : regex_->CapturingGroupNames()) {
      json += json.empty() ? '{' : ',';
      runtime::append_json_string(json, name);
      json += ':';
      const auto group = groups_[static_cast<std::size_t>(index)];
      if (group.data() == nullptr) json += "null";
      else runtime::append_json_string(json, {group.data(), group.size()});
    }
    json += '}';
    return core::ok();
  }

 private:
  bool matches(std::string_view text) {
    return regex_->Match({text.empty() ? "" : text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED,
                         groups_.data(), static_cast<int>(groups_.size()));
  }

  const std::unique_ptr<RE2> regex_;
  std::vector<re2::StringPiece> groups_;
};

}  // namespace

MadeParser make_regex(std::string_view argument) {
  auto regex = compile_with_named_groups(std::string(argument));
  if (!regex->ok())
    return core::invalid_argument("the pattern is not valid in RE2, which has no look-around or back-references: " +
                                  regex->error());
  std::set<std::string_view> names;
  for (const auto& [index, name] : regex->CapturingGroupNames())
    if (!names.insert(name).second)
      return core::invalid_argument("the pattern has two groups named \"" + name + "\": rename one");
  if (names.empty())
    return core::invalid_argument(
        R"(regex needs a pattern with named groups, as in parse regex '(?P<level>\w+): (?P<message>.*)')");
  return std::unique_ptr<FieldParser>(std::make_unique<RegexFields>(std::move(regex)));
}

}  // namespace flexi::formats::fields
