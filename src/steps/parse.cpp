// SPDX-License-Identifier: Apache-2.0
#include "expressions/json_parser.hpp"
#include "formats/field_parser.hpp"
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

class Parse final : public EditStep {
 public:
  Parsed<void> parse(StepParser& parser, const Environment&) {
    if (!parser.accept("json")) {
      FLEXI_TRY(choose_format(parser));
    }
    FLEXI_TRY(source_, parser.source());
    FLEXI_TRY(target_, parser.target());
    is_optional_ = parser.accept("optional");
    return core::ok();
  }

  core::Result<void> apply_unknown(Document& document, Documents& outputs) override {
    return store(outputs.emplace_back(document), target_, expressions::kUnknown);
  }

 private:
  Parsed<void> choose_format(StepParser& parser) {
    std::string names = "json";
    for (const auto& format : formats::field_formats()) {
      names.append(", ").append(format.name);
      if (!parser.accept(format.name)) continue;
      const auto offset = parser.peek().offset;
      FLEXI_TRY(const auto argument, parser.peek().kind == Token::Kind::string ? parser.name("text") : std::string());
      auto made = format.make(argument);
      if (!made) return SyntaxError{offset, made.error().message};
      parser_ = std::move(made).value();
      if (format.yields_cells) cell_ = Value::Cell::plain;
      return core::ok();
    }
    return parser.expected("one of " + names);
  }

  core::Result<Value> fields_of(std::string_view text, const Document& document) {
    if (!parser_) return parse_json(text, document.arena());
    while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
    FLEXI_TRY(parser_->parse(text, document.entry().accepted_at, json_));
    return parse_json(json_, document.arena(), cell_);
  }

  core::Result<void> edit(Document& document) override {
    if (is_optional_ && source_) {
      FLEXI_TRY(const auto value, source_.evaluate(document));
      if (value.is_null()) return core::ok();
    }
    FLEXI_TRY(const auto text, source_ ? source_.text(document) : document.bytes());
    const auto fields = fields_of(text, document);
    if (is_optional_ && (!fields || (source_ && !target_ && fields.value().kind != Value::Kind::object)))
      return core::ok();
    if (!fields) return core::invalid_argument(expressions::excerpt(text) + " " + fields.error().message);
    if (source_ && document.root()) return store(document, target_, fields.value());
    // The message is the text itself, so the fields replace it.
    document.set_root({});
    if (cell_ != Value::Cell::no) document.mark_cells();
    if (target_) return document.set_field(*target_, fields.value());
    document.set_root(fields.value());
    return core::ok();
  }

  std::unique_ptr<formats::FieldParser> parser_;  ///< null: JSON
  Value::Cell cell_ = Value::Cell::no;
  Argument source_;
  std::optional<Path> target_;
  bool is_optional_ = false;
  std::string json_;
};

}  // namespace

extern const Verb kParse{"parse", "parse FORMAT ['ARGUMENT'] [from TEXT] [as $.name] [optional]", make_step<Parse>};

}  // namespace flexi::steps
