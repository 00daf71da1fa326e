// SPDX-License-Identifier: Apache-2.0
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

class Header final : public EditStep {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    do {
      FLEXI_TRY(auto name, parser.name("a header's name"));
      FLEXI_TRY(parser.expect("="));
      FLEXI_TRY(auto value, parser.argument());
      headers_.emplace_back(std::move(name), std::move(value));
    } while (parser.accept(","));
    return core::ok();
  }

  bool takes_tombstones() const override { return true; }

 private:
  core::Result<void> edit(Document& document) override {
    for (const auto& [name, argument] : headers_) {
      FLEXI_TRY(const auto value, argument.evaluate(document));
      std::optional<std::string_view> text;
      if (!value.is_null()) {
        FLEXI_TRY(text, text_of(value, document.arena()));
      }
      if (runtime::in_lower_case(name) == "content-type") document.set_content_type(text.value_or(""));
      else document.set_header(name, text);
    }
    return core::ok();
  }

  std::vector<std::pair<std::string, Argument>> headers_;
};

}  // namespace

extern const Verb kHeader{"header", "header NAME = EXPRESSION, …", make_step<Header>, Verb::Access::reads_fields};

}  // namespace flexi::steps
