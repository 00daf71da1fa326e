// SPDX-License-Identifier: Apache-2.0
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

class Text final : public EditStep {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    FLEXI_TRY(text_, parser.argument());
    return core::ok();
  }

  core::Result<void> apply_unknown(Document& document, Documents& outputs) override {
    outputs.emplace_back(document).set_root(expressions::kUnknown);
    return core::ok();
  }

 private:
  core::Result<void> edit(Document& document) override {
    FLEXI_TRY(const auto text, text_.text(document));
    document.set_text(text);
    return core::ok();
  }

  Argument text_;
};

}  // namespace

extern const Verb kText{"text", "text EXPRESSION", make_step<Text>, Verb::Access::replaces_by_fields};

}  // namespace flexi::steps
