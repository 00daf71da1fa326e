// SPDX-License-Identifier: Apache-2.0
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

class Select final : public EditStep {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    do {
      const auto offset = parser.peek().offset;
      FLEXI_TRY(auto value, parser.argument());
      FLEXI_TRY(auto target, parser.target());
      if (const auto* field = value.as_field(); !target && field && !field->segments.empty())
        target = Path{.segments = {field->segments.back()}};
      if (!target || target->segments.empty() ||
          std::ranges::any_of(target->segments, [](auto& segment) { return segment.index.has_value(); }))
        return SyntaxError{offset, "this value needs a name: add `as name`"};
      for (const auto& earlier : items_)
        if (const auto [own, other] = std::ranges::mismatch(target->segments, earlier.target.segments);
            own == target->segments.end() || other == earlier.target.segments.end())
          return SyntaxError{offset, "two values are named " + std::prev(own)->literal + ": rename one with `as`"};
      is_flat_ = is_flat_ && target->segments.size() == 1;
      items_.push_back({std::move(value), std::move(*target)});
    } while (parser.accept(","));
    return core::ok();
  }

 private:
  struct Item {
    Argument value;
    Path target;
  };

  core::Result<void> edit(Document& document) override {
    const auto members = document.arena().allocate<expressions::Member>(items_.size());
    auto object = Value::container(Value::Kind::object, members.first(0));
    for (const auto& [argument, target] : items_) {
      FLEXI_TRY(const auto value, argument.evaluate_or_unknown(document));
      if (argument.is_missing(value, document)) continue;
      if (is_flat_) {
        members[object.size++] = {.name = target.segments[0].name,
                                  .literal = target.segments[0].literal,
                                  .value = value};
      } else {
        FLEXI_TRY(object, target.assign(object, value, document.arena()));
      }
    }
    document.set_root(object);
    return core::ok();
  }

  std::vector<Item> items_;
  bool is_flat_ = true;
};

}  // namespace

extern const Verb kSelect{"select", "select $.name, EXPRESSION as name, …", make_step<Select>,
                          Verb::Access::replaces_by_fields};

}  // namespace flexi::steps
