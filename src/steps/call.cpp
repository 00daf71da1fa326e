// SPDX-License-Identifier: Apache-2.0
#include <condition_variable>
#include <map>
#include <mutex>

#include "drivers/wire/content.hpp"
#include "drivers/wire/digest_id.hpp"
#include "expressions/json_parser.hpp"
#include "steps/step.hpp"

namespace flexi::steps {

namespace {

/// The calls of the current run, by id. A successful one stays while its record may come again.
struct Calls {
  struct State {
    std::optional<core::Result<core::Reply>> answer{};
    bool is_wanted = true;
  };
  std::mutex mutex;
  std::condition_variable answered;
  std::map<std::string, State> states;
  std::size_t in_flight = 0, answer_bytes = 0;
  bool is_failing = false;  ///< then one call at a time probes the service
};

bool is_rejection(const core::Error& error) {
  using Kind = core::ErrorKind;
  return !core::is_untaken(error) &&
         (error.kind == Kind::invalid_argument || error.kind == Kind::not_found || error.kind == Kind::conflict);
}

/// The `data` of an envelope and its further members, or else the whole body.
core::Result<Value> value_of_reply(const core::Reply& reply, expressions::Arena& arena) {
  static const Path data_path{.segments = {Path::Segment::named("data")}};
  FLEXI_TRY(const auto data, reply.data.empty() ? Value() : parse_json(reply.data, arena));
  if (reply.extra.empty()) return data;
  FLEXI_TRY(const auto extra, parse_json(reply.extra, arena));
  return data.is_null() || data.kind == Value::Kind::object
             ? merge(extra, data, arena)
             : data_path.assign(extra, data, arena);
}

class CallService final : public Step {
 public:
  Parsed<void> parse(StepParser& parser, const Environment& environment) {
    environment_ = &environment;
    const auto offset = parser.peek().offset;
    FLEXI_TRY(action_, parser.name("an action's name"));
    auto service = environment.service(action_);
    if (!service) return SyntaxError{offset, service.error().message};
    service_ = std::move(service).value();
    if (parser.accept("with")) {
      FLEXI_TRY(body_, parser.argument());
    }
    FLEXI_TRY(target_, parser.target());
    return core::ok();
  }

  bool prefetches() const override { return true; }

  void prefetch(Document& document, const Context& context) override {
    constexpr std::size_t kMaxAnswerBytes = 64 << 20;
    auto request = request_for(document, context);
    if (!request) return;  // apply() reports it
    std::unique_lock lock(calls_->mutex);
    if (const auto known = calls_->states.find(request.value().id.str()); known != calls_->states.end())
      known->second.is_wanted = true;
    if (!wait(lock, context, [this] { return calls_->is_failing || calls_->in_flight < environment_->concurrency; }))
      return;
    if (!calls_->is_failing && calls_->answer_bytes < kMaxAnswerBytes)
      send(lock, std::move(request).value(), document.entry());
  }

  core::Result<void> apply(Document& document, Documents& outputs, const Context& context) override {
    if (document.row_pass() && document.row_pass()->is_recomputing) return apply_unknown(document, outputs);
    FLEXI_TRY(auto request, request_for(document, context));
    std::unique_lock lock(calls_->mutex);
    const auto* state = context.sink.stopping() ? nullptr : &send(lock, std::move(request), document.entry());
    if (!state || !wait(lock, context, [state] { return state->answer.has_value(); }))
      return core::cancelled("the flow is stopping");
    lock.unlock();
    if (!*state->answer) return classify(state->answer->error());
    const auto answer = value_of_reply(state->answer->value(), document.arena());
    if (!answer) return core::invalid_argument("the answer of " + action_ + " " + answer.error().message);
    auto& output = outputs.emplace_back(document);
    return answer.value().is_null() && !target_ ? core::ok() : store(output, target_, answer.value());
  }

  core::Result<void> apply_unknown(Document& document, Documents& outputs) override {
    return store(outputs.emplace_back(document), target_, expressions::kUnknown);
  }

  void end_run(bool is_complete) override {
    std::lock_guard lock(calls_->mutex);
    calls_->answer_bytes = 0;
    for (auto next = calls_->states.begin(); next != calls_->states.end();) {
      auto& [answer, is_wanted] = next->second;
      const bool stays = !answer || (!is_complete && *answer && std::exchange(is_wanted, false));
      if (stays && answer) calls_->answer_bytes += answer->value().data.size() + answer->value().extra.size();
      next = stays ? std::next(next) : calls_->states.erase(next);
    }
  }

 private:
  core::Result<core::Request> request_for(Document document, const Context& context) const {
    expressions::Arena scratch;
    document.use_arena(scratch);
    if (body_) {
      FLEXI_TRY(const auto value, body_.evaluate(document));
      document.set_root(value);
    }
    FLEXI_TRY(const auto bytes, document.bytes());
    const auto& entry = document.entry();
    const auto digest = drivers::wire::digest_id({entry.key_scope, entry.id(), std::to_string(context.step), action_,
                                                  std::to_string(context.index), bytes});
    return core::Request{.id = core::MessageId::parse(digest).value(),
                         .action = action_,
                         .payload = drivers::wire::payload_of(core::Record{.value = bytes}),
                         .ack = core::Ack::stored,
                         .accepted_at = entry.accepted_at};
  }

  /// @return false: the flow is stopping
  bool wait(std::unique_lock<std::mutex>& lock, const Context& context, const std::function<bool()>& ready) const {
    while (!context.sink.stopping())
      if (calls_->answered.wait_for(lock, std::chrono::milliseconds(100), ready)) return true;
    return false;
  }

  /// Unless it has been sent.
  Calls::State& send(std::unique_lock<std::mutex>& lock, core::Request request, const core::Entry& entry) {
    const auto placed = calls_->states.try_emplace(request.id.str());
    auto& state = placed.first->second;
    if (!placed.second) return state;
    ++calls_->in_flight;
    lock.unlock();
    auto context = core::CallContext::with_timeout(environment_->timeout);
    context.trace = core::TraceContext::from_traceparent(entry.traceparent);
    context.caller = entry.caller;
    service_(std::move(request), std::move(context), [calls = calls_, &state](core::Result<core::Reply> answer) {
      std::lock_guard answering(calls->mutex);
      calls->is_failing = !answer && !is_rejection(answer.error());
      if (answer) calls->answer_bytes += answer.value().data.size() + answer.value().extra.size();
      state.answer.emplace(std::move(answer));
      --calls->in_flight;
      calls->answered.notify_all();
    });
    lock.lock();
    return state;
  }

  core::Error classify(core::Error error) const {
    using Kind = core::ErrorKind;
    const bool is_refused = error.kind == Kind::unauthenticated || error.kind == Kind::permission_denied ||
                            error.kind == Kind::unimplemented;
    const bool waits = core::is_untaken(error) || is_refused ||
                       (error.kind == Kind::deadline_exceeded && !environment_->counts_timeouts);
    error.kind = is_rejection(error) ? Kind::invalid_argument : Kind::unavailable;
    error.sent = waits ? core::Sent::no : core::Sent::maybe;
    error.message.insert(0, "call " + action_ + ": ");
    return error;
  }

  const Environment* environment_ = nullptr;
  std::string action_;
  Environment::Service service_;
  Argument body_;
  std::optional<Path> target_;
  const std::shared_ptr<Calls> calls_ = std::make_shared<Calls>();  ///< answers may outlive the step
};

}  // namespace

extern const Verb kCall{"call", "call ACTION [with EXPRESSION] [as $.name]", make_step<CallService>};

}  // namespace flexi::steps
