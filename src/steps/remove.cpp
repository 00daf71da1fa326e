// SPDX-License-Identifier: Apache-2.0
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

class Remove final : public EditStep {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    do {
      if (parser.peek().path.segments.empty()) return parser.expected("a field such as $.name");
      FLEXI_TRY(auto field, parser.path());
      fields_.push_back(std::move(field));
    } while (parser.accept(","));
    // So that each index refers to the array as it was.
    const auto order = [](const Path& path) {
      return std::pair(path.segments.size(), std::abs(path.segments.back().index.value_or(0)));
    };
    std::ranges::stable_sort(fields_, std::greater(), order);
    parser.read_fields = fields_;
    return core::ok();
  }

  void add_effects(expressions::RowEffects& effects, const expressions::EventUse&) const override {
    effects.edits = true;
    for (const auto& path : fields_)
      if (const auto field = expressions::EventField::of(path); field.member == "after" && field.is_whole_column)
        effects.removed_columns.emplace(field.column);
  }

 private:
  core::Result<void> edit(Document& document) override {
    for (const auto& field : fields_) {
      FLEXI_TRY(document.field(field));
      document.set_root(field.erase(document.root().value(), document.arena()));
    }
    return core::ok();
  }

  std::vector<Path> fields_;
};

}  // namespace

extern const Verb kRemove{"remove", "remove $.name, …", make_step<Remove>};

}  // namespace flexi::steps
