// SPDX-License-Identifier: Apache-2.0
#include "pipeline/shape.hpp"

#include "drivers/sqlite/expression.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/json.hpp"

namespace flexi::pipeline {

using core::Result;
using drivers::sqlite::Expression;

struct Shape::Impl {
  std::unique_ptr<Expression> when, shape;  ///< null: there is none
};

Shape::Shape(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Shape::~Shape() = default;

Result<std::shared_ptr<const Shape>> Shape::make(const std::string& when, const std::string& shape) {
  const std::vector<std::string> columns{"payload", "key", "type", "headers", "id", "action"};
  auto impl = std::make_unique<Impl>();
  const auto compile = [&columns](std::unique_ptr<Expression>& into, const char* name, const std::string& text, const char* around) -> Result<void> {
    if (text.empty()) return core::ok();
    auto compiled = Expression::compile(text, columns, around);
    if (!compiled) return core::invalid_argument(std::string(name) + " " + compiled.error().message);
    into = std::move(compiled).value();
    return core::ok();
  };
  FLEXI_TRY(compile(impl->when, "when", when, "% IS TRUE"));
  FLEXI_TRY(compile(impl->shape, "shape", shape, "json_quote(%)"));
  return std::shared_ptr<const Shape>(new Shape(std::move(impl)));
}

Result<Shape::Evaluation> Shape::evaluate(const core::Record& record, std::string_view id, std::string_view action) const {
  runtime::JsonWriter headers;
  headers.begin_object();
  for (const auto& header : record.headers) headers.field(header.name, header.value.value_or(""));
  const auto header_text = headers.end_object().take();
  const auto or_null = [](std::string_view text) { return text.empty() ? std::string_view() : text; };
  const std::string_view values[] = {record.value_bytes(), or_null(record.key_bytes()), or_null(record.content_type), header_text, id, action};
  const auto value_of = [&values](const Expression& expression, const char* name) -> Result<std::optional<std::string>> {
    auto value = expression.evaluate(values);
    if (!value) return core::invalid_argument(std::string("the action's ") + name + " can't read this message: " + value.error().message);
    return value;
  };
  if (impl_->when) {
    FLEXI_TRY(auto wanted, value_of(*impl_->when, "when"));
    if (wanted != "1") return Evaluation{.wanted = false};
  }
  if (!impl_->shape || !record.value) return Evaluation{};  // a tombstone stays one
  FLEXI_TRY(auto made, value_of(*impl_->shape, "shape"));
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
