// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/admin/flow_service.hpp"

#include "apps/flows/admin/flow_status.hpp"
#include "apps/flows/admin/message_api.hpp"
#include "apps/flows/admin/preview.hpp"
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
          .data = runtime::JsonWriter()
                      .begin_object()
                      .field("messages", moved.messages)
                      .field("more", moved.more)
                      .end_object()
                      .take()};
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
  if (from_label.empty() != fresh.value_or(false))
    return core::invalid_argument("give either from (the label of the former source) or fresh = true");
  FLEXI_TRY(pipeline.resume_source(label, from_label));
  return Reply{.message = "resumed"};
}

Result<Reply> reset_source(Pipeline& pipeline, JsonObject& params, const CallContext&) {
  FLEXI_TRY(const auto label, params.required_string("label"));
  FLEXI_TRY(const auto new_ids, params.boolean("new_ids"));
  FLEXI_TRY(const auto names, params.strings("tables"));
  FLEXI_TRY(params.nothing_unknown());
  if (names) {
    if (names->empty() || new_ids.value_or(false))
      return core::invalid_argument("tables must name a table, and cannot be combined with new_ids");
    FLEXI_TRY(pipeline.reset_tables(label, *names));
    return Reply{.message = "reset; a new snapshot replaces the rows of these tables"};
  }
  FLEXI_TRY(const bool reads_changes, pipeline.reset_source(label, new_ids.value_or(false)));
  if (reads_changes)
    return Reply{.message = "reset; a new snapshot begins, without a truncate. If a destination or consumer has kept "
                            "rows that are gone, reset their table with --table afterwards"};
  return Reply{
      .message =
          new_ids.value_or(false)
              ? "reset; its messages are read again under new ids"
              : "reset; its messages are read again under their ids, so a destination that still has an id skips it"};
}

/// @param change of the endpoints that the parameter `label` names
Result<Reply> control_endpoints(JsonObject& params, const char* outcome, auto change) {
  FLEXI_TRY(const auto name, params.required_string("label"));
  FLEXI_TRY(params.nothing_unknown());
  FLEXI_TRY(const auto labels, change(name));
  runtime::JsonWriter json;
  json.begin_array();
  for (const auto& label : labels) json.value(label);
  return Reply{.message = outcome, .data = json.end_array().take()};
}

Result<Reply> pause_flow(Pipeline& pipeline, JsonObject& params, const CallContext&) {
  return control_endpoints(params, "paused", [&pipeline](auto& name) { return pipeline.set_paused(name, true); });
}

Result<Reply> resume_flow(Pipeline& pipeline, JsonObject& params, const CallContext&) {
  return control_endpoints(params, "resumed", [&pipeline](auto& name) { return pipeline.set_paused(name, false); });
}

Result<Reply> retry_flow(Pipeline& pipeline, JsonObject& params, const CallContext&) {
  return control_endpoints(params, "retrying", [&pipeline](auto& name) { return pipeline.retry_now(name); });
}

Result<Reply> read_monitor(const FlowMonitor& monitor, bool history, JsonObject& params) {
  FLEXI_TRY(const auto action, history ? params.string("action") : std::optional<std::string>());
  FLEXI_TRY(params.nothing_unknown());
  return Reply{.message = "ok", .data = history ? monitor.history_json(action.value_or("")) : monitor.overview_json()};
}

template <auto operation>
Result<Reply> without_deadline(Pipeline& pipeline, JsonObject& params, const CallContext&) {
  return operation(pipeline, params);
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
    {"sources.resume", resume_source},
    {"sources.reset", reset_source},
    {"flows.pause", pause_flow},
    {"flows.resume", resume_flow},
    {"flows.retry", retry_flow},
    {"flows.search", without_deadline<search_messages>},
    {"flows.message", without_deadline<show_message>},
    {"flows.replay", without_deadline<replay_messages>}};

Result<Reply> run_flow_operation(Pipeline& pipeline, const FlowMonitor& monitor,
                                 const FlowService::CurrentActions& actions, const core::Request& request,
                                 const CallContext& context) {
  const auto* json = request.payload.get_if<core::Json>();
  if (!json) return core::invalid_argument("the parameters of " + request.action + " must be a JSON object");
  FLEXI_TRY(auto params, JsonObject::parse(json->text));
  if (request.action == "flows.list" || request.action == "flows.history")
    return read_monitor(monitor, request.action == "flows.history", params);
  if (request.action == "flows.try") return preview_message(actions(), pipeline, params);
  for (auto& operation : kFlowOperations)
    if (operation.action == request.action) return operation.run(pipeline, params, context);
  return core::unimplemented("no action " + request.action + " here");
}

}  // namespace

core::awaitable<Result<Reply>> FlowService::handle(core::Request request, CallContext context) {
  const bool only_reads =
      request.action.ends_with(".list") || request.action == "flows.history" || request.action == "flows.message";
  auto& pool = request.action == "flows.search" || request.action == "flows.try" ? searches_
               : only_reads                                                      ? queries_
                                                                                 : changes_;
  auto operation = [this, request = std::move(request), context]() -> Result<Reply> {
    // An overview says for itself that the journal is unavailable.
    if (auto fresh = pipeline_.refresh();
        !fresh && !request.action.ends_with(".list") && request.action != "flows.history")
      return fresh.error();
    auto reply = run_flow_operation(pipeline_, monitor_, actions_, request, context);
    if (reply && buffer_ == Buffer::rabbitmq && request.action == "flows.search")
      return core::conflict("RabbitMQ holds the messages of flows, and only the journal can be searched");
    return reply;
  };
  return pool.run(std::move(operation), context);
}

core::awaitable<Result<core::DeadLetterPage>> FlowService::list(unsigned limit, std::string cursor,
                                                                CallContext context) {
  return run_fresh(
      queries_, [this, limit, cursor = std::move(cursor)] { return pipeline_.list_dead_letters(limit, cursor); },
      std::move(context));
}

core::awaitable<Result<core::DeadLetter>> FlowService::get(core::DeadLetterKey key, CallContext context) {
  return run_fresh(
      queries_, [this, key = std::move(key)] { return pipeline_.get_dead_letter(key); }, std::move(context));
}

core::awaitable<Result<void>> FlowService::replay(core::DeadLetterKey key, std::optional<std::string> payload,
                                                  CallContext context) {
  return run_fresh(
      changes_, [this, key = std::move(key), payload = std::move(payload)] { return pipeline_.replay(key, payload); },
      std::move(context));
}

core::awaitable<Result<void>> FlowService::discard(core::DeadLetterKey key, CallContext context) {
  return run_fresh(changes_, [this, key = std::move(key)] { return pipeline_.discard(key); }, std::move(context));
}

core::awaitable<Result<core::DeadLettersSwept>> FlowService::sweep(core::DeadLetterSweep what, CallContext context) {
  return run_fresh(
      changes_, [this, what = std::move(what), context] { return pipeline_.sweep(what, with_time_to_reply(context)); },
      context);
}

core::awaitable<Result<std::optional<core::Receipt>>> FlowService::find_receipt(core::MessageId id,
                                                                                CallContext context) {
  FLEXI_CO_TRY(auto receipts, co_await find_receipts(std::move(id), std::move(context)));
  co_return receipts.empty() ? std::nullopt : std::optional(std::move(receipts.front()));
}

core::awaitable<Result<std::vector<core::Receipt>>> FlowService::find_receipts(core::MessageId id,
                                                                               CallContext context) {
  return run_fresh(queries_, [this, id = std::move(id)] { return pipeline_.find_receipts(id); }, std::move(context));
}

core::awaitable<Result<std::vector<core::Account>>> FlowService::accounts(CallContext context) {
  if (pipeline_.is_shared()) {
    FLEXI_CO_TRY(co_await queries_.run([this] { return pipeline_.refresh(); }, std::move(context)));
  }
  std::vector<core::Account> accounts;
  if (auto account = pipeline_.account(); !account.lines.empty()) accounts.push_back(std::move(account));
  co_return accounts;
}

}  // namespace flexi::apps
