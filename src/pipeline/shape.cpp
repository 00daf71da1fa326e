// SPDX-License-Identifier: Apache-2.0
#include "pipeline/shape.hpp"

#include <algorithm>
#include <atomic>
#include <regex>

#include "drivers/sqlite/expression.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/json.hpp"

namespace flexi::pipeline {

using core::Result;
using drivers::sqlite::Expression;

struct Shape::Impl {
  std::unique_ptr<Expression> when, shape;  ///< null: there is none
  bool quotes_on_purpose = false;
  std::unique_ptr<Expression> text_operand;  ///< see find_text_operand()
  Warn warn;
  std::atomic<std::uint64_t> evaluations = 0;
  std::atomic<bool> warned = false;

  void check_operands(std::span<const std::string_view> values) {
    constexpr std::uint64_t kAlwaysChecked = 16, kSampleInterval = 1024;
    if (const auto count = evaluations.fetch_add(1, std::memory_order_relaxed); warned || (count >= kAlwaysChecked && count % kSampleInterval != 0)) return;
    const auto operand = text_operand->evaluate(values);
    if (!operand || !operand.value() || warned.exchange(true)) return;
    warn("when compares text with a number: " + *operand.value() + " is text, which is greater than any number. Write CAST(" + *operand.value() +
         " AS REAL), or add ?types=COLUMN:number to a CSV source");
  }
};

namespace {

/// An expression that names the first JSON field that `when` compares with a number although its value is text. Empty: it compares none.
std::string find_text_operand(const std::string& when) {
  const std::string field = R"re(((?:payload(?:\s*->\s*'[^']*')*\s*->>\s*'[^']*')|json_extract\s*\(\s*payload\s*,\s*'[^']*'\s*\)))re";
  const std::string compares = R"re(\s*(?:[<>]=?|[=!]=|=|<>)\s*)re";
  const std::regex pattern(field + R"re(\s*\)*(?:)re" + compares + R"re(|\s+(?:not\s+)?(?:between\s+|in\s*\(\s*))[-+.]*\d|\d)re" + compares + field,
                           std::regex::icase);
  std::string cases;
  for (std::sregex_iterator match(when.begin(), when.end(), pattern), end; match != end; ++match) {
    const auto operand = (*match)[(*match)[1].matched ? 1 : 2].str();
    cases += " WHEN typeof(" + operand + ") = 'text' THEN '" + std::regex_replace(operand, std::regex("'"), "''") + "'";
  }
  return cases.empty() ? "" : "CASE" + cases + " END";
}

/// In `"total" > 100`, SQLite takes the unknown name for a string, and so selects every message.
void warn_of_quoted_name(const std::string& when, const std::vector<std::string>& columns, const Shape::Warn& warn) {
  const std::regex pattern(R"re((?:^|\(|\b(?:and|or|not)\b)\s*(["'])([^"']*)\1\s*(?:[<>]=?|[=!]=|=|<>)\s*[-+.]*\d)re", std::regex::icase);
  std::smatch match;
  if (!std::regex_search(when, match, pattern) || (match[1] == '"' && std::ranges::count(columns, match[2].str()) > 0)) return;
  warn("when compares text with a number: \"" + match[2].str() + "\" is a constant (a field is written payload ->> '$." + match[2].str() + "')");
}

bool is_quoted(std::string_view json, std::string_view text) {
  if (!json.starts_with('"') || json.size() < text.size() + 2) return false;
  std::string quoted;
  runtime::append_json_string(quoted, text);
  return json == quoted;
}

}  // namespace

Shape::Shape(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Shape::~Shape() = default;

Result<std::shared_ptr<const Shape>> Shape::make(const std::string& when, const std::string& shape, Warn warn) {
  const std::vector<std::string> columns{"payload", "key", "type", "headers", "id", "action"};
  auto impl = std::make_unique<Impl>();
  const auto compile = [&columns](std::unique_ptr<Expression>& into, const char* name, const std::string& text, const char* around) -> Result<void> {
    if (text.empty()) return core::ok();
    auto compiled = Expression::compile(text, columns, around);
    if (!compiled) {
      const auto& message = compiled.error().message;
      const bool lacks_column = message.find("no such column: ") != message.npos;
      return core::invalid_argument(std::string(name) + " " + message +
                                    (lacks_column ? " (a field is written payload ->> '$." + message.substr(message.rfind(": ") + 2) + "')" : ""));
    }
    into = std::move(compiled).value();
    return core::ok();
  };
  FLEXI_TRY(compile(impl->when, "when", when, "CASE WHEN % THEN 1 ELSE 0 END"));  // AND short-circuits only in a condition
  FLEXI_TRY(compile(impl->shape, "shape", shape, "json_quote(%)"));
  impl->quotes_on_purpose = shape.find("json_quote") != shape.npos;
  if (warn && !when.empty()) warn_of_quoted_name(when, columns, warn);
  impl->warn = std::move(warn);
  if (impl->warn && !when.empty()) (void)compile(impl->text_operand, "when", find_text_operand(when), "%");  // the match may have been inside a string
  return std::shared_ptr<const Shape>(new Shape(std::move(impl)));
}

Result<Shape::Evaluation> Shape::evaluate(const core::Record& record, std::string_view id, std::string_view action) const {
  std::string header_text = "{}";
  if (!record.headers.empty()) {
    runtime::JsonWriter headers;
    headers.begin_object();
    for (const auto& header : record.headers) headers.field(header.name, header.value.value_or(""));
    header_text = headers.end_object().take();
  }
  const auto or_null = [](std::string_view text) { return text.empty() ? std::string_view() : text; };
  const std::string_view values[] = {record.value_bytes(), or_null(record.key_bytes()), or_null(record.content_type), header_text, id, action};
  const auto value_of = [&values](const Expression& expression, const char* name) -> Result<std::optional<std::string>> {
    auto value = expression.evaluate(values);
    if (!value) return core::invalid_argument(std::string("the action's ") + name + " can't read this message: " + value.error().message);
    return value;
  };
  if (impl_->text_operand) impl_->check_operands(values);
  if (impl_->when) {
    FLEXI_TRY(auto wanted, value_of(*impl_->when, "when"));
    if (wanted != "1") return Evaluation{.wanted = false};
  }
  if (!impl_->shape || !record.value) return Evaluation{};  // a tombstone stays one
  FLEXI_TRY(auto made, value_of(*impl_->shape, "shape"));
  if (made && !impl_->quotes_on_purpose && is_quoted(*made, *record.value)) return Evaluation{};  // the expression yields the payload itself
  return Evaluation{.value = std::move(made).value_or("null")};
}

Result<std::optional<core::Json>> Shape::apply(const core::Request& request) const {
  auto* payload = request.payload.get_if<core::Json>();
  if (!payload) return core::invalid_argument("only payloads of actions of a configuration's own have a shape");
  FLEXI_TRY(auto content, drivers::wire::content_of(*payload));
  std::string headers;
  FLEXI_TRY(auto shaped, evaluate(drivers::wire::view_of(content, headers), request.id.str(), request.action));
  if (!shaped.wanted) return std::optional<core::Json>();
  if (!shaped.value) return std::optional(*payload);
  content.bytes = std::move(*shaped.value);
  return std::optional(drivers::wire::payload_of(content));
}

namespace {

class Shaped final : public core::Client {
 public:
  Shaped(std::shared_ptr<const Shape> shape, std::unique_ptr<core::Client> inner, runtime::Metrics::Counter filtered)
      : shape_(std::move(shape)), inner_(std::move(inner)), filtered_(filtered) {}

  core::awaitable<Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    FLEXI_CO_TRY(auto payload, shape_->apply(request));
    if (!payload) {
      filtered_.add();
      core::Reply reply;
      reply.message = "filtered";
      reply.filtered = true;
      co_return reply;
    }
    request.payload = std::move(*payload);
    co_return co_await inner_->handle(std::move(request), std::move(context));
  }
  core::awaitable<void> stop(core::StopOptions options) override { return inner_->stop(options); }

 private:
  const std::shared_ptr<const Shape> shape_;
  const std::unique_ptr<core::Client> inner_;
  runtime::Metrics::Counter filtered_;
};

}  // namespace

std::unique_ptr<core::Client> shaped(std::shared_ptr<const Shape> shape, std::unique_ptr<core::Client> inner, runtime::Metrics& metrics,
                                     const std::string& action) {
  auto filtered = metrics.counter("flexi_filtered_total", "Messages that an action's `when` left out", {{"action", action}});
  return std::make_unique<Shaped>(std::move(shape), std::move(inner), filtered);
}

}  // namespace flexi::pipeline
