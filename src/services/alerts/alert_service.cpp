// SPDX-License-Identifier: Apache-2.0
#include "services/alerts/alert_service.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "runtime/text/json.hpp"
#include "services/alerts/alert_form.hpp"

namespace flexi::services::alerts {

namespace asio = boost::asio;
using core::Reply;
using core::Result;

namespace {

constexpr std::chrono::milliseconds kLeastQuietTime{5000};
/// A new process reports these stored losses again, because its predecessor's alert may not have been delivered.
constexpr std::chrono::hours kLossesRepeatedFor{1};

constexpr std::string_view kList = "system.alerts", kTry = "system.alerts.try";
constexpr std::chrono::seconds kPatience(10), kFirstPause(5), kLongestPause(600);
constexpr std::size_t kMostWaiting = 100;
constexpr unsigned kLetters = 50;

core::awaitable<void> pause(asio::steady_timer& timer, std::chrono::milliseconds time) {
  timer.expires_after(time);
  boost::system::error_code ignored;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

}  // namespace

/// What one recipient has not got yet; tried until he has, the oldest first.
class AlertService::Postbox {
 public:
  Postbox(const Recipient& recipient, const asio::any_io_executor& executor, runtime::LogSink& log)
      : recipient_(recipient), log_(log), timer_(executor) {}

  void put(const Alert& alert, runtime::TaskScope& scope) {
    waiting_.push_back(recipient_.request(alert));
    if (waiting_.size() > kMostWaiting) waiting_.pop_front();
    if (!std::exchange(busy_, true)) scope.spawn(send());
  }
  void stop() {
    stopping_ = true;
    timer_.cancel();
  }
  core::awaitable<Result<Reply>> send_one(const Alert& alert) { return send_request(recipient_.request(alert)); }
  core::awaitable<Result<Reply>> send_request(core::Request request) {
    co_return co_await recipient_.handler.get().handle(std::move(request), core::CallContext::with_timeout(kPatience));
  }
  const std::string& name() const { return recipient_.name; }

 private:
  core::awaitable<void> send() {
    for (std::chrono::milliseconds longer = kFirstPause; !waiting_.empty() && !stopping_;) {
      auto sent = co_await send_request(waiting_.front());
      if (sent) {
        waiting_.pop_front();
        longer = kFirstPause;
        continue;
      }
      log_.write(longer == kFirstPause ? runtime::LogLevel::warning : runtime::LogLevel::debug,
                 "an alert could not be delivered", {{"by", recipient_.name}, {"because", sent.error().message}});
      if (!core::is_transient(sent.error().kind) && sent.error().kind != core::ErrorKind::internal) {
        waiting_.pop_front();  // he will not take it tomorrow either
        continue;
      }
      co_await pause(timer_, longer);
      longer = std::min<std::chrono::milliseconds>(longer * 2, kLongestPause);
    }
    busy_ = false;
  }

  const Recipient recipient_;
  runtime::LogSink& log_;
  asio::steady_timer timer_;
  std::deque<core::Request> waiting_;  ///< every attempt has the same id
  bool busy_ = false, stopping_ = false;
};

AlertService::AlertService(AlertOptions options, std::string host, core::Handler& inner, asio::any_io_executor executor,
                           runtime::LogSink& log)
    : options_(std::move(options)), host_(std::move(host)), inner_(inner), scope_(executor, "alerts", log),
      tick_(executor), board_(options_.after), progress_(std::max(options_.after, kLeastQuietTime)),
      newest_loss_(std::chrono::system_clock::now() - kLossesRepeatedFor), seen_(std::chrono::system_clock::now()) {}

AlertService::~AlertService() = default;

void AlertService::start(AlertPorts ports) {
  ports_ = std::make_unique<AlertPorts>(std::move(ports));
  for (auto& recipient : ports_->recipients)
    postboxes_.push_back(std::make_unique<Postbox>(recipient, scope_.executor(), ports_->log));
  asio::post(scope_.executor(), [this] { scope_.spawn(watch()); });
}

core::awaitable<void> AlertService::watch() {
  while (!stopping_) {
    co_await pause(tick_, options_.interval);
    if (!stopping_) co_await look();
  }
}

core::awaitable<void> AlertService::look() {
  core::Request question{.id = core::MessageId::generate(), .action = std::string(core::actions::kSystemGet)};
  auto system = co_await ports_->system.handle(std::move(question), core::CallContext::with_timeout(kPatience));
  const auto now = std::chrono::system_clock::now();
  const std::string state = system ? system.value().data : "{}";
  const auto fill = ports_->fill();
  const auto conditions = conditions_of(state, fill, options_);
  // Without a status, nothing is known to be over.
  auto unknown = system ? progress_.stalled_causes(state, conditions, now) : board_.causes();
  unknown.merge(paused_causes(state));
  unknown.merge(explained_causes(state, fill));
  tell(board_.look(conditions, now, unknown));
  if (system) tell(board_.happened(new_losses(system.value().data, newest_loss_), now));
  auto letters = co_await new_letters();
  tell(board_.happened(letters, now));
}

core::awaitable<std::vector<Condition>> AlertService::new_letters() {
  std::vector<Condition> kinds;
  if (!ports_->letters) co_return kinds;
  auto page = co_await ports_->letters->list(kLetters, "", core::CallContext::with_timeout(kPatience));
  if (!page) co_return kinds;
  auto newest = seen_;
  for (auto& letter : page.value().letters) {
    if (letter.dead_at <= seen_) continue;
    newest = std::max(newest, letter.dead_at);
    kinds.push_back(kind_of(letter));
  }
  seen_ = newest;
  co_return kinds;
}

void AlertService::tell(const std::vector<Alert>& alerts) {
  for (auto& alert : alerts) {
    ports_->log.write(alert.over ? runtime::LogLevel::info : runtime::LogLevel::warning,
                      alert.over ? "alert is over" : "alert", {{"cause", alert.cause}, {"text", alert.text}});
    for (auto& postbox : postboxes_) postbox->put(alert, scope_);
  }
}

core::awaitable<Result<Reply>> AlertService::handle(core::Request request, core::CallContext context) {
  if (!request.action.starts_with(kList)) return inner_.handle(std::move(request), std::move(context));
  return answer(std::move(request), std::move(context));
}

core::awaitable<Result<Reply>> AlertService::answer(core::Request request, core::CallContext) {
  auto* payload = request.payload.get_if<core::Json>();
  if (!payload) co_return core::invalid_argument(request.action + " takes a JSON object");
  FLEXI_CO_TRY(auto params, runtime::JsonObject::parse(payload->text));
  const bool all = request.action == kList;
  if (!all && request.action != kTry) co_return core::unimplemented("no action " + request.action + " here");
  std::int64_t after = 0;
  if (all) {
    FLEXI_CO_TRY(auto given, params.integer("after"));
    after = given.value_or(0);
  }
  FLEXI_CO_TRY(params.nothing_unknown());
  // The board and the postboxes belong to one thread.
  auto work = [](AlertService* self, bool list, std::uint64_t behind,
                 std::shared_ptr<std::string> out) -> core::awaitable<void> {
    runtime::JsonWriter json;
    json.begin_array();
    if (list)
      for (auto& alert : self->board_.behind(behind)) json.raw(to_json(alert, self->host_));
    const auto now = std::chrono::system_clock::now();
    for (auto& postbox : self->postboxes_) {
      if (list) break;
      auto sent =
          co_await postbox
              ->send_one({.cause = "try", .text = "this is a test: alerts are sent here", .since = now, .at = now});
      json.begin_object().field("to", postbox->name()).field("taken", sent.has_value());
      if (!sent) json.field("because", sent.error().message);
      json.end_object();
    }
    *out = json.end_array().take();
  };
  auto data = std::make_shared<std::string>();
  co_await asio::co_spawn(scope_.executor(),
                          work(this, all, static_cast<std::uint64_t>(std::max<std::int64_t>(after, 0)), data),
                          asio::use_awaitable);
  Reply reply;
  reply.message = postboxes_.empty() && !all ? "alerts have no recipients: set alerts.to" : "ok";
  reply.data = std::move(*data);
  co_return reply;
}

core::awaitable<void> AlertService::stop() {
  auto work = [](AlertService* self) -> core::awaitable<void> {
    self->stopping_ = true;
    self->tick_.cancel();
    for (auto& postbox : self->postboxes_) postbox->stop();
    co_await self->scope_.join();
  };
  co_await asio::co_spawn(scope_.executor(), work(this), asio::use_awaitable);
}

}  // namespace flexi::services::alerts
