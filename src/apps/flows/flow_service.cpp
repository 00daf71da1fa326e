// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/flow_service.hpp"

#include "apps/flows/flow_status.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps {

using core::CallContext;
using core::Reply;
using core::Result;
using pipeline::Pipeline;
using runtime::JsonObject;

namespace {

/// Work that continues until its deadline must end early enough to report how far it got.
CallContext with_time_to_reply(const CallContext& context) { return context.limited_to(context.remaining() * 3 / 4); }

Reply moved_reply(std::string message, const Pipeline::Moved& moved) {
  return {.message = std::move(message),
          .data = runtime::JsonWriter().begin_object().field("messages", moved.messages).field("more", moved.more).end_object().take()};
}

Result<Reply> list_backlogs(Pipeline& pipeline, JsonObject& params, const CallContext&) {
  FLEXI_TRY(params.nothing_unknown());
  return Reply{.message = "ok", .data = destinations_json(pipeline.status())};
}

Result<Reply> reassign_backlog(Pipeline& pipeline, JsonObject& params, const CallContext& context) {
  FLEXI_TRY(const auto label, params.required_string("label"));
  FLEXI_TRY(const auto to, params.required_string("to"));
  FLEXI_TRY(params.nothing_unknown());
  FLEXI_TRY(const auto moved, pipeline.reassign_backlog(label, to, with_time_to_reply(context)));
  return moved_reply("reassigned", moved);
}

Result<Reply> discard_backlog(Pipeline& pipeline, JsonObject& params, const CallContext& context) {
  FLEXI_TRY(const auto label, params.required_string("label"));
  FLEXI_TRY(params.nothing_unknown());
  FLEXI_TRY(const auto moved, pipeline.discard_backlog(label, with_time_to_reply(context)));
  return moved_reply("discarded", moved);
}

Result<Reply> list_sources(Pipeline& pipeline, JsonObject& params, const CallContext&) {
  FLEXI_TRY(params.nothing_unknown());
  return Reply{.message = "ok", .data = sources_json(pipeline.status())};
}

Result<Reply> resume_source(Pipeline& pipeline, JsonObject& params, const CallContext&) {
  FLEXI_TRY(const auto label, params.required_string("label"));
  FLEXI_TRY(const auto from, params.string("from"));
  FLEXI_TRY(const auto fresh, params.boolean("fresh"));
  FLEXI_TRY(params.nothing_unknown());
  const auto from_label = from.value_or("");
  if (from_label.empty() != fresh.value_or(false)) return core::invalid_argument("give either from (the label of the former source) or fresh = true");
  FLEXI_TRY(pipeline.resume_source(label, from_label));
  return Reply{.message = "resumed"};
}

struct FlowOperation {
  std::string_view action;
  Result<Reply> (*run)(Pipeline& pipeline, JsonObject& params, const CallContext& context);
};
constexpr FlowOperation kFlowOperations[] = {
    {"backlogs.list", list_backlogs},
    {"backlogs.reassign", reassign_backlog},
    {"backlogs.discard", discard_backlog},
    {"sources.list", list_sources},
    {"sources.resume", resume_source}};

Result<Reply> run_flow_operation(Pipeline& pipeline, const core::Request& request, const CallContext& context) {
  for (auto& operation : kFlowOperations) {
    if (operation.action != request.action) continue;
    const auto* json = request.payload.get_if<core::Json>();
    if (!json) return core::invalid_argument("the parameters of " + request.action + " must be a JSON object");
    FLEXI_TRY(auto params, JsonObject::parse(json->text));
    return operation.run(pipeline, params, context);
  }
  return core::unimplemented("no action " + request.action + " here");
}

}  // namespace

core::awaitable<Result<Reply>> FlowService::handle(core::Request request, CallContext context) {
  auto& pool = request.action.ends_with(".list") ? queries_ : changes_;
  return pool.run([this, request = std::move(request), context] { return run_flow_operation(pipeline_, request, context); }, context);
}

core::awaitable<Result<core::DeadLetterPage>> FlowService::list(unsigned limit, std::string cursor, CallContext context) {
  return queries_.run([this, limit, cursor = std::move(cursor)] { return pipeline_.list_dead_letters(limit, cursor); }, std::move(context));
}

core::awaitable<Result<core::DeadLetter>> FlowService::get(core::DeadLetterKey key, CallContext context) {
  return queries_.run([this, key = std::move(key)] { return pipeline_.get_dead_letter(key); }, std::move(context));
}

core::awaitable<Result<void>> FlowService::replay(core::DeadLetterKey key, std::optional<std::string> payload, CallContext context) {
  return changes_.run([this, key = std::move(key), payload = std::move(payload)] { return pipeline_.replay(key, payload); }, std::move(context));
}

core::awaitable<Result<void>> FlowService::discard(core::DeadLetterKey key, CallContext context) {
  return changes_.run([this, key = std::move(key)] { return pipeline_.discard(key); }, std::move(context));
}

core::awaitable<Result<core::DeadLettersSwept>> FlowService::sweep(core::DeadLetterSweep what, CallContext context) {
  return changes_.run([this, what = std::move(what), context] { return pipeline_.sweep(what, with_time_to_reply(context)); }, context);
}

core::awaitable<Result<std::optional<core::Receipt>>> FlowService::find_receipt(core::MessageId id, CallContext context) {
  FLEXI_CO_TRY(auto receipts, co_await find_receipts(std::move(id), std::move(context)));
  co_return receipts.empty() ? std::nullopt : std::optional(std::move(receipts.front()));
}

core::awaitable<Result<std::vector<core::Receipt>>> FlowService::find_receipts(core::MessageId id, CallContext context) {
  return queries_.run([this, id = std::move(id)] { return pipeline_.find_receipts(id); }, std::move(context));
}

core::awaitable<Result<std::vector<core::Account>>> FlowService::accounts(CallContext) {
  std::vector<core::Account> accounts;
  if (auto account = pipeline_.account(); !account.lines.empty()) accounts.push_back(std::move(account));
  co_return accounts;
}

}  // namespace flexi::apps
