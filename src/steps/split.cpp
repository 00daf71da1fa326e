// SPDX-License-Identifier: Apache-2.0
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

class Split final : public Step {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    by_lines_ = parser.accept("lines");
    FLEXI_TRY(source_, by_lines_ ? parser.source() : parser.argument());
    FLEXI_TRY(target_, parser.target());
    return core::ok();
  }

  core::Result<void> apply(Document& document, Documents& outputs, const Context&) override {
    FLEXI_TRY(const auto parts, by_lines_ ? lines_of(document) : source_.evaluate(document));
    if (parts.kind != Value::Kind::array)
      return source_.error("the value is " + describe(parts) + ", not an array" +
                           (parts.is_null() ? " (to skip such messages, add `where … IS NOT NULL`)" : ""));
    // Each output would otherwise repeat the whole array.
    if (target_ && !source_) document.set_root({});
    else if (target_ && source_.as_field() && source_.as_field()->segments != target_->segments)
      document.set_root(source_.as_field()->erase(document.root().value(), document.arena()));
    for (const auto& part : parts.members().first(std::min<std::size_t>(parts.size, kMaxOutputs + 1))) {
      auto& output = outputs.emplace_back(document);
      if (target_) {
        FLEXI_TRY(output.set_field(*target_, part.value));
      } else if (by_lines_) {
        output.set_text(part.value.text);
      } else {
        output.set_root(part.value);
      }
    }
    return core::ok();
  }

  /// Two parts stand for any number.
  core::Result<void> apply_unknown(Document& document, Documents& outputs) override {
    FLEXI_TRY(document.set_field(target_.value_or(Path()), expressions::kUnknown));
    outputs.insert(outputs.end(), 2, document);
    return core::ok();
  }

 private:
  core::Result<Value> lines_of(Document& document) const {
    FLEXI_TRY(auto text, source_ ? source_.text(document) : document.bytes());
    if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
    std::vector<std::string_view> lines;
    while (!text.empty() && lines.size() <= kMaxOutputs) {
      auto line = text.substr(0, text.find('\n'));
      text.remove_prefix(std::min(line.size() + 1, text.size()));
      while (line.ends_with('\r')) line.remove_suffix(1);
      if (!line.empty()) lines.push_back(line);
    }
    return Value::strings(lines, document.arena());
  }

  bool by_lines_ = false;
  Argument source_;
  std::optional<Path> target_;
};

}  // namespace

extern const Verb kSplit{"split", "split ARRAY [as $.name], or split lines [from TEXT] [as $.name]", make_step<Split>};

}  // namespace flexi::steps
