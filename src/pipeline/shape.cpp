// SPDX-License-Identifier: Apache-2.0
#include "pipeline/shape.hpp"

#include "drivers/sqlite/expression.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/json.hpp"

namespace flexi::pipeline {

using drivers::wire::content_of;
using drivers::wire::payload_of;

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

Result<std::optional<core::Json>> Shape::apply(const core::Request& request) const {
  auto* payload = request.payload.get_if<core::Json>();
  if (!payload) return core::invalid_argument("only payloads of actions of a configuration's own have a shape");
  FLEXI_TRY(auto content, content_of(*payload));
  runtime::JsonWriter headers;
  headers.begin_object();
  for (auto& [name, value] : content.headers) headers.field(name, std::string_view(value));
  const auto header_text = headers.end_object().take();
  const auto or_null = [](const std::string& text) { return text.empty() ? std::string_view() : std::string_view(text); };
  const std::string_view values[] = {content.bytes, or_null(content.key), or_null(content.type), header_text, request.id.str(), request.action};
  const auto evaluate = [&values](const Expression& expression, const char* name) -> Result<std::optional<std::string>> {
    auto value = expression.evaluate(values);
    if (!value) return core::invalid_argument(std::string("the action's ") + name + " can't read this message: " + value.error().message);
    return value;
  };
  if (impl_->when) {
    FLEXI_TRY(auto wanted, evaluate(*impl_->when, "when"));
    if (wanted != "1") return std::optional<core::Json>();
  }
  if (!impl_->shape) return std::optional(*payload);
  FLEXI_TRY(auto made, evaluate(*impl_->shape, "shape"));
  content.bytes = made.value_or("null");
  return std::optional(payload_of(content));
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
