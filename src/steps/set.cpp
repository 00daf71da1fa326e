// SPDX-License-Identifier: Apache-2.0
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

class Set final : public EditStep {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    do {
      FLEXI_TRY(auto target, parser.path());
      FLEXI_TRY(parser.expect("="));
      FLEXI_TRY(auto value, parser.argument());
      assignments_.emplace_back(std::move(target), std::move(value));
    } while (parser.accept(","));
    return core::ok();
  }

 private:
  core::Result<void> edit(Document& document) override {
    for (const auto& [target, argument] : assignments_) {
      FLEXI_TRY(const auto value, argument.evaluate(document));
      if (value.is_null() && target.segments.empty()) return argument.error("the new message is missing or null");
      if (argument.is_missing(value, document) && !target.find(document.root().value())) continue;
      FLEXI_TRY(document.set_field(target, value));
    }
    return core::ok();
  }

  std::vector<std::pair<Path, Argument>> assignments_;
};

}  // namespace

extern const Verb kSet{"set", "set $.name = EXPRESSION, …", make_step<Set>};

}  // namespace flexi::steps
