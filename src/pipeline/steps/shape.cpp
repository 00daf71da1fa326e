// SPDX-License-Identifier: Apache-2.0
#include "pipeline/steps/shape.hpp"

#include <algorithm>
#include <atomic>

#include "drivers/wire/cell_hop.hpp"
#include "drivers/wire/content.hpp"
#include "expressions/ambiguous_names.hpp"
#include "expressions/escaped_names.hpp"
#include "expressions/row_changes.hpp"
#include "expressions/row_expression.hpp"
#include "runtime/text/json.hpp"

namespace flexi::pipeline {

using core::Result;
using expressions::Expression;

struct Shape::Impl {
  std::shared_ptr<const Expression> when, shape;  ///< null: there is none
  bool quotes_on_purpose = false;
  core::Diagnostics diagnostics;
  std::vector<std::string> ambiguous_names;
  std::atomic<std::uint64_t> evaluations = 0;
  std::optional<expressions::RowExpression> row_filter;  ///< `when`, if it selects the rows of a mirror
  expressions::MirrorPolicy mirror;

  /// As the steps do, reports fields whose `$.` is missing, or which no message has had.
  void check_names(expressions::Document& document) {
    constexpr std::uint64_t kAlwaysChecked = 16, kCheckInterval = 1024;
    const auto count = evaluations.fetch_add(1, std::memory_order_relaxed);
    if (count == 0) expressions::report_ambiguous_names(ambiguous_names, document, diagnostics.about("when or shape"));
    if (!when || (count >= kAlwaysChecked && count % kCheckInterval != 0)) return;
    for (const auto& field : when->fields()) field.report_if_never_found(diagnostics.about("when"));
  }

  /// Applies `when`, which may turn an update into a delete or an insert.
  Result<bool> select(expressions::Document& document) const {
    if (!row_filter) return when->test(document);
    static const expressions::RowEffects kEffects{.filters = true, .needs_whole_rows = true};
    const auto run = [this](expressions::RowChange::Documents& documents) -> Result<void> {
      FLEXI_TRY(const bool passes, row_filter->passes(documents.front()));
      if (!passes) documents.clear();
      return core::ok();
    };
    expressions::RowChange::Documents documents{document};
    expressions::RowChange change(documents.front(), mirror, kEffects);
    FLEXI_TRY(run(documents));
    FLEXI_TRY(change.finish(documents, run));
    if (documents.empty()) return false;
    document = documents.front();
    return true;
  }
};

namespace {

Result<std::shared_ptr<const Expression>> compile_setting(const std::string& name, const std::string& text,
                                                          expressions::Use use) {
  if (text.empty()) return nullptr;
  auto compiled = Expression::compile(text, use);
  if (compiled) return std::move(compiled).value();
  const auto& [offset, message] = compiled.error();
  return core::invalid_argument(name + " is not an SQL expression: " + message + ", at column " +
                                std::to_string(expressions::column_at(text, offset)));
}

Result<std::string> json_of(const Expression& shape, expressions::Document& document) {
  FLEXI_TRY(const auto value, shape.evaluate(document));
  std::string json;
  FLEXI_TRY(append_json(json, value));
  return json;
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

Result<std::shared_ptr<const Shape>> Shape::make(const std::string& when, const std::string& shape,
                                                 const core::Diagnostics& diagnostics,
                                                 const expressions::MirrorPolicy* mirror) {
  auto impl = std::make_unique<Impl>();
  FLEXI_TRY(impl->when, compile_setting("when", when, expressions::Use::condition));
  FLEXI_TRY(impl->shape, compile_setting("shape", shape, expressions::Use::value));
  if (mirror && impl->when) {
    impl->mirror = *mirror;
    const auto use = impl->row_filter.emplace(impl->when).use();
    if (!use.names_row || use.tests_operation) impl->row_filter.reset();
  }
  impl->quotes_on_purpose = shape.contains("json_quote");
  impl->diagnostics = diagnostics;
  impl->ambiguous_names = expressions::ambiguous_names(when + "\n" + shape);
  return std::shared_ptr<const Shape>(new Shape(std::move(impl)));
}

bool Shape::reshapes() const { return impl_->shape != nullptr; }

Result<std::optional<core::Record>> Shape::evaluate(const core::Entry& entry, std::string_view label,
                                                    std::deque<std::string>& texts) const {
  thread_local expressions::Arena arena;
  arena.clear();
  expressions::Document document(entry, label.substr(0, label.find('@')), arena);
  const auto unreadable = [](const char* name, const core::Error& error) {
    if (error.code == expressions::kUnmirrorableCode) return error;
    return core::invalid_argument(std::string("the action's ") + name + " can't read this message: " + error.message);
  };
  const auto wanted = impl_->when ? impl_->select(document) : Result<bool>(true);
  if (!wanted) return unreadable("when", wanted.error());
  impl_->check_names(document);
  if (!wanted.value()) return std::nullopt;
  auto selected = entry.record;
  if (document.is_changed()) {
    FLEXI_TRY(const auto bytes, document.bytes());
    selected.value = texts.emplace_back(bytes);
    selected.headers.encoded = texts.emplace_back(document.record().headers.encoded);
  }
  if (!impl_->shape || document.is_tombstone()) return std::optional(selected);

  auto json = json_of(*impl_->shape, document);
  if (!json) return unreadable("shape", json.error());
  if (const auto payload = document.bytes();
      payload && !impl_->quotes_on_purpose && json.value().starts_with('"') &&
      is_quoted(json.value(), decode_names(payload.value(), impl_->shape->text(), arena)))
    return std::optional(selected);  // the expression yields the payload itself
  document.set_root({});             // gives it the type and headers of JSON
  auto record = document.record();
  record.value = texts.emplace_back(std::move(json).value());
  if (record.headers.encoded.data() != entry.record.headers.encoded.data())
    record.headers.encoded = texts.emplace_back(record.headers.encoded);
  return std::optional(record);
}

namespace {

Result<std::optional<core::Json>> shape_request(const Shape& shape, const core::Request& request, std::string hops) {
  auto* payload = request.payload.get_if<core::Json>();
  if (!payload) return core::invalid_argument("shape applies only to custom actions");
  FLEXI_TRY(auto content, drivers::wire::content_of(*payload));
  std::deque<std::string> texts;
  const auto cells = drivers::wire::CellHop::take_from(hops);
  const core::Entry entry{.record = drivers::wire::view_of(content, texts.emplace_back()),
                          .text_id = request.id.str(),
                          .is_csv_row = cells.is_csv_row,
                          .cell_format = cells.cell_format,
                          .accepted_at = request.accepted_at};
  FLEXI_TRY(const auto shaped, shape.evaluate(entry, request.action, texts));
  if (!shaped) return std::optional<core::Json>();
  return std::optional(*shaped == entry.record ? *payload : drivers::wire::payload_of(*shaped));
}

class Shaped final : public core::Client {
 public:
  Shaped(std::shared_ptr<const Shape> shape, std::unique_ptr<core::Client> inner, runtime::Metrics::Counter filtered)
      : shape_(std::move(shape)), inner_(std::move(inner)), filtered_(filtered) {}

  core::awaitable<Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    FLEXI_CO_TRY(auto payload, shape_request(*shape_, request, context.hops));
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

std::unique_ptr<core::Client> shaped(std::shared_ptr<const Shape> shape, std::unique_ptr<core::Client> inner,
                                     runtime::Metrics& metrics, const std::string& action) {
  auto filtered =
      metrics.counter("flexi_filtered_total", "Messages that an action's `when` left out", {{"action", action}});
  return std::make_unique<Shaped>(std::move(shape), std::move(inner), filtered);
}

}  // namespace flexi::pipeline
