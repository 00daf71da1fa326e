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
    FLEXI_TRY(const bool passes, condition_.passes(document));
    if (passes) outputs.push_back(document);
    return core::ok();
  }

  bool takes_tombstones() const override { return true; }

  void add_effects(expressions::RowEffects& effects, const expressions::EventUse& use) const override {
    // An earlier step may have copied part of the row into the field that it reads.
    effects.filters |= !use.tests_operation && (use.names_row || (effects.needs_whole_rows && reads_added_field()));
    effects.needs_whole_rows |= use.names_row;
  }

 private:
  bool reads_added_field() const {
    return std::ranges::any_of(condition_.expression().plain().fields(), [](const Path& path) {
      const auto member = expressions::EventField::of(path).member;
      return member != "source" && member != "key";
    });
  }

  Argument condition_;
};

}  // namespace

extern const Verb kWhere{"where", "where CONDITION", make_step<Where>, Verb::Access::reads_fields};

}  // namespace flexi::steps
