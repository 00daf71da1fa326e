// SPDX-License-Identifier: Apache-2.0
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

class Where final : public Step {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    FLEXI_TRY(condition_, parser.argument("as", expressions::Use::condition));
    return core::ok();
  }

  core::Result<void> apply(Document& document, Documents& outputs, const Context&) override {
    FLEXI_TRY(const auto value, condition_.evaluate(document));
    if (value.text == "true") outputs.push_back(document);
    return core::ok();
  }

  bool takes_tombstones() const override { return true; }

 private:
  Argument condition_;
};

}  // namespace

extern const Verb kWhere{"where", "where CONDITION", make_step<Where>};

}  // namespace flexi::steps
