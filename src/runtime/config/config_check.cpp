// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "runtime/config/config_fields.hpp"

namespace flexi::runtime {

namespace {

bool fits(const std::string& value, const OptionVisitor::Extra& extra) {
  if (!extra.one_of || (value.empty() && !extra.never_empty)) return true;
  const auto words = parse_list(extra.one_of);
  return std::find(words.begin(), words.end(), value) != words.end();
}
bool fits(const std::vector<std::string>&, const OptionVisitor::Extra&) { return true; }
bool fits(const std::vector<NamedAddress>&, const OptionVisitor::Extra&) { return true; }
bool fits(std::chrono::milliseconds value, const OptionVisitor::Extra& extra);
/// A number that is none, as text may say, is in no bounds.
bool fits(auto value, const OptionVisitor::Extra& extra) {
  if (extra.or_zero && value == 0) return true;
  return (!extra.least.given || value >= extra.least.value) && (!extra.most.given || value <= extra.most.value);
}
bool fits(std::chrono::milliseconds value, const OptionVisitor::Extra& extra) { return fits(value.count(), extra); }

class Checker final : public EachField<Checker> {
 public:
  void visit(const std::string& key, const auto& value, std::string_view, const Extra& extra) {
    if (key.contains('.') || fits(value, extra)) return;
    problems.push_back({key, "must be " + allowed(key, value, extra) + ", not " +
                                 (extra.one_of ? "\"" + text_of(value) + "\"" : readable(key, value))});
  }
  Problems problems;
};

}  // namespace

Problems check_described(const Describe& describe) {
  Checker checker;
  describe(checker);
  return std::move(checker.problems);
}

}  // namespace flexi::runtime
