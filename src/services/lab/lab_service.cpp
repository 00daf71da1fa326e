// SPDX-License-Identifier: Apache-2.0
#include "services/lab/lab_service.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <list>

#include "runtime/async/event_buffer.hpp"

namespace flexi::services::lab {

namespace asio = boost::asio;
using core::Reply;
using core::Result;
using runtime::JsonWriter;

namespace {

constexpr auto kTick = std::chrono::milliseconds(250);         ///< between two events
constexpr auto kRequestTime = std::chrono::milliseconds(10'000);
constexpr auto kCountTime = std::chrono::milliseconds(2'000);
/// Behind a failure where nothing else sets the pace: a refusal comes at once, and the race would be about refusals.
constexpr auto kAfterFailure = std::chrono::milliseconds(10);

core::awaitable<bool> is_cancelled() {
  const auto state = co_await asio::this_coro::cancellation_state;
  co_return state.cancelled() != asio::cancellation_type::none;
}

std::int64_t milliseconds(std::chrono::nanoseconds time) { return std::chrono::duration_cast<std::chrono::milliseconds>(time).count(); }

}  // namespace

struct LabService::Race {
  Race(Plan p, std::string who) : plan(std::move(p)), caller(std::move(who)) {}
  const Plan plan;
  const std::string caller;
  runtime::EventBuffer events{{}};
  std::atomic<bool> left{false};  ///< nobody reads them any more
  TimePoint start{};
  std::list<Lane> lanes{};  ///< in the order of plan.ways

  void tell(std::string event) { events.push(std::make_shared<const std::string>(std::move(event))); }

  std::string started() const {
    JsonWriter json;
    json.begin_object().field("type", "started").key("bounds_ms").begin_array();
    for (auto bound : bounds_ms()) json.value(bound);
    json.end_array().key("ways").begin_array();
    for (auto& lane : lanes) json.begin_object().field("via", core::to_string(lane.via)).field("trace_id", core::to_string(lane.trace.trace_id)).end_object();
    return json.end_array().end_object().take();
  }
  template <class Write>
  std::string standing(const char* type, TimePoint now, Write write) {
    JsonWriter json;
    json.begin_object().field("type", type).field("elapsed_ms", milliseconds(now - start)).key("ways").begin_array();
    for (auto& lane : lanes) write(lane, json);
    return json.end_array().end_object().take();
  }
};

/// Who reads a race's events. Gone, it ends the race.
class LabService::Reader final : public core::EventStream {
 public:
  explicit Reader(std::shared_ptr<Race> race) : race_(std::move(race)) {}
  ~Reader() override { race_->left = true; }
  core::awaitable<Result<std::optional<std::string>>> next(core::CallContext context) override { return race_->events.next(std::move(context)); }

 private:
  std::shared_ptr<Race> race_;
};

LabService::LabService(LabOptions options, LabPorts ports) : options_(options), ports_(std::move(ports)), scope_(ports_.executor, "lab", ports_.log) {}

core::awaitable<Result<Reply>> LabService::handle(core::Request request, core::CallContext context) {
  if (request.action != core::actions::kLabRun) co_return core::unimplemented("no action " + request.action + " here");
  if (!options_.enabled) co_return core::permission_denied("the lab is switched off here (lab.enabled)");
  auto* params = request.payload.get_if<core::Json>();
  if (!params) co_return core::invalid_argument(request.action + " takes a JSON object");
  auto plan = read_plan(params->text, options_, ports_.check);
  if (!plan) co_return plan.error();
  if (running_.exchange(true)) {
    auto error = core::overloaded("a comparison is already running: run one at a time, so that they do not affect each other");
    error.retry_after = std::chrono::seconds(1);
    co_return error;
  }
  auto race = std::make_shared<Race>(std::move(plan).value(), std::move(context.caller));
  auto reader = std::make_unique<Reader>(race);  // before anything can end this call
  if (!co_await asio::co_spawn(scope_.executor(), begin(std::move(race)), asio::use_awaitable)) co_return core::unavailable("the process is stopping");
  Reply reply;
  reply.message = "ok";
  reply.events = std::move(reader);
  co_return reply;
}

core::awaitable<bool> LabService::begin(std::shared_ptr<Race> race) {
  if (stopping_) co_return running_ = false;
  scope_.spawn(run(std::move(race)));
  co_return true;
}

core::awaitable<void> LabService::run(std::shared_ptr<Race> race) {
  co_await asio::this_coro::throw_if_cancelled(false);
  auto last = race->start = ports_.now();
  for (auto via : race->plan.ways) race->lanes.emplace_back(via, race->plan, race->start);
  race->tell(race->started());
  runtime::TaskScope requests(scope_.executor(), "lab requests", ports_.log);
  for (std::int64_t i = 0; i < race->plan.in_flight; ++i)
    for (auto& lane : race->lanes) requests.spawn(send(race, &lane));
  while (requests.running() > 0 && !race->left && !co_await is_cancelled()) {
    co_await pause(last + kTick);
    tell(*race, last);
  }
  // Again and again: a request between two waits does not notice the first.
  while (requests.running() > 0) {
    requests.cancel();
    co_await pause(ports_.now() + kAfterFailure);
  }
  co_await requests.join();
  co_await count_copies(*race);
  const auto now = ports_.now();
  running_ = false;  // who has read the end may begin anew
  if (co_await is_cancelled()) co_return race->events.close(core::unavailable("the process is stopping"));
  race->tell(race->standing("done", now, [now](Lane& lane, JsonWriter& json) { lane.write_end(json, now); }));
  race->events.close();
}

/// One event of progress.
void LabService::tell(Race& race, TimePoint& last) {
  last = ports_.now();
  race.tell(race.standing("progress", last, [last](Lane& lane, JsonWriter& json) { lane.write_progress(json, last); }));
}

/// One of a way's places for requests: as long as all are taken, what is due waits, and that counts.
core::awaitable<void> LabService::send(std::shared_ptr<Race> race, Lane* lane) {
  co_await asio::this_coro::throw_if_cancelled(false);
  while (auto due = lane->schedule.next(ports_.now())) {
    if (*due > ports_.now()) co_await pause(*due);
    if (co_await is_cancelled()) co_return;
    lane->sent();
    auto result = co_await send_one(*race, *lane);
    if (co_await is_cancelled()) co_return;
    if (result) {
      lane->answered(*due, ports_.now());
      continue;
    }
    lane->failed(std::string(core::to_string(result.error().kind)) + ": " + result.error().message);
    if (race->plan.rate == 0) co_await pause(ports_.now() + kAfterFailure);
  }
}

core::awaitable<Result<Reply>> LabService::send_one(const Race& race, const Lane& lane) {
  core::Request request;
  request.id = core::MessageId::generate();
  request.action = core::actions::kLog;
  request.payload = race.plan.entry;
  request.via = lane.via;
  request.ack = race.plan.ack;
  auto context = core::CallContext::with_timeout(kRequestTime);
  context.trace = lane.trace;
  context.caller = race.caller;
  co_return co_await ask(std::move(request), std::move(context));
}

/// An exception is a bug of whoever answers, and must not end the race without its end.
core::awaitable<Result<Reply>> LabService::ask(core::Request request, core::CallContext context) {
  try {
    co_return co_await ports_.broker().handle(std::move(request), std::move(context));
  } catch (const std::exception& e) {
    co_return core::internal("internal error", e.what());
  }
}

/// What the store has of one way's messages; none where it can't be asked, or not in `time`.
core::awaitable<std::optional<std::int64_t>> LabService::count(const Race& race, const Lane& lane, std::chrono::milliseconds time) {
  core::Request request;
  request.id = core::MessageId::generate();
  request.action = core::actions::kLogsCount;
  request.payload = core::Json{"{\"trace\":\"" + core::to_string(lane.trace.trace_id) + "\"}"};
  auto context = core::CallContext::with_timeout(std::max(time, kCountTime));
  context.caller = race.caller;
  auto counted = co_await ask(std::move(request), std::move(context));
  if (!counted) co_return std::nullopt;
  auto data = runtime::JsonObject::parse(counted.value().data);
  if (!data) co_return std::nullopt;
  auto count = data.value().integer("count");
  co_return count ? count.value() : std::nullopt;
}

/// Asks the store by each way's trace, until it has what was answered, or patience is over.
core::awaitable<void> LabService::count_copies(Race& race) {
  auto last = ports_.now();
  const auto until = last + options_.patience;
  for (;;) {
    bool lacks = false;
    for (auto& lane : race.lanes) {
      if (race.left || co_await is_cancelled()) co_return;
      if (lane.has_all_copies()) continue;
      if (const auto copies = co_await count(race, lane, std::chrono::duration_cast<std::chrono::milliseconds>(until - ports_.now()))) lane.stored(*copies);
      lacks |= lane.lacks_copies();
    }
    if (!lacks || ports_.now() >= until) co_return;
    co_await pause(last + kTick);
    tell(race, last);
  }
}

core::awaitable<void> LabService::pause(TimePoint until) {
  if (ports_.wait_until) co_return co_await ports_.wait_until(until);
  asio::steady_timer timer(co_await asio::this_coro::executor, until);
  boost::system::error_code ignored;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

core::awaitable<void> LabService::stop() {
  auto work = [](LabService* lab) -> core::awaitable<void> {
    co_await asio::this_coro::throw_if_cancelled(false);
    lab->stopping_ = true;
    lab->scope_.cancel();
    co_await lab->scope_.join();
  };
  co_await asio::co_spawn(scope_.executor(), work(this), asio::use_awaitable);
}

}  // namespace flexi::services::lab
