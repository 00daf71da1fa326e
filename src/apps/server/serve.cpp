// SPDX-License-Identifier: Apache-2.0
#include "apps/server/serve.hpp"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <limits>
#include <thread>

#include "apps/client/client_commands.hpp"
#include "apps/client/secret.hpp"
#include "apps/config/access_settings.hpp"
#include "apps/config/smtp_port_settings.hpp"
#include "apps/flows/adapters/mail_client.hpp"
#include "apps/server/account_feed.hpp"
#include "apps/server/account_links.hpp"
#include "apps/server/actions.hpp"
#include "apps/server/alerting.hpp"
#include "apps/server/counted_logins.hpp"
#include "apps/server/deferred_mails.hpp"
#include "apps/server/example_user.hpp"
#include "apps/server/generated_token.hpp"
#include "apps/server/messages.hpp"
#include "apps/server/queueing.hpp"
#include "apps/server/refusing_mailer.hpp"
#include "apps/server/reload.hpp"
#include "apps/server/replicas.hpp"
#include "apps/server/services.hpp"
#include "apps/server/smtp_port.hpp"
#include "apps/server/stop_time.hpp"
#include "apps/server/system_view.hpp"
#include "apps/server/ways.hpp"
#include "core/account_actions.hpp"
#include "core/diagnostics.hpp"
#include "queues/embedded/delayed_requests.hpp"
#include "runtime/net/address.hpp"
#include "runtime/net/listen.hpp"
#include "runtime/service_manager.hpp"
#include "services/access/due_check.hpp"
#include "services/access/gate.hpp"
#include "services/broker/key_scope.hpp"
#include "services/broker/log_tails.hpp"
#include "services/broker/make_broker.hpp"
#include "services/lab/lab_service.hpp"
#include "services/listener/listener.hpp"
#include "transports/http/refused_service.hpp"

namespace flexi::apps {

namespace actions = core::actions;
namespace asio = boost::asio;
using core::Result;

namespace {


core::awaitable<void> reload_at_hang_up(asio::signal_set& signals, ReloadService& settings) {
  for (;;) {
    co_await signals.async_wait(asio::use_awaitable);
    co_await settings.reload();
  }
}

core::awaitable<void> wait_for_end(asio::signal_set& signals, asio::signal_set& hang_ups, ReloadService& settings, runtime::LogSink& log) {
  runtime::TaskScope reloading(co_await asio::this_coro::executor, "SIGHUP", log);
  reloading.spawn(reload_at_hang_up(hang_ups, settings));
  co_await signals.async_wait(asio::use_awaitable);
  reloading.cancel();
  co_await reloading.join();
}

/// Connections beyond the soft limit of open files would be refused; the hard limit is what the system allows us.
void raise_open_files_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
  limit.rlim_cur = std::min<rlim_t>(limit.rlim_max, 65536);
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

/// What comes over a socket that nobody serves would wait for ever.
Result<void> check_handed_sockets(const std::vector<Listening>& listeners) {
  FLEXI_TRY(auto sockets, runtime::net::handed_sockets());
  for (auto& socket : sockets) {
    const auto address = runtime::net::to_authority(socket.endpoint);
    const auto serves = [&](const Listening& listener) { return listener.server->endpoint().ends_with("//" + address); };
    if (std::none_of(listeners.begin(), listeners.end(), serves))
      return core::invalid_argument("a socket at " + address + " was passed by socket activation, but no listener has that address: set it in http.listen, or in another transport's listen");
  }
  return core::ok();
}

void tell_service_manager(Process& process, std::string_view state) {
  if (auto told = runtime::notify(state, runtime::notify_socket()); !told) process.log.warning("the service manager could not be notified", {{"error", told.error().message}});
}

/// Everything between "the storage is open" and "a signal came".
class Running {
 public:
  Running(const Settings& settings, const RoleTraits& role, Storage& storage, Process& process, std::string admin_token, ReloadService::Load load)
      : settings_(settings), role_(role), storage_(storage), process_(process), admin_token_(admin_token), transports_(settings, process, std::move(admin_token)), ways_(settings, transports_), replicas_(settings, transports_, process), actions_(process), system_(settings, role, process, storage), alerts_(settings, system_.handler(), process),
        reload_(settings, std::move(load), [this](services::broker::CustomActions actions) { return replace(std::move(actions)); }, alerts_.handler(), process) {}

  Result<void> start() {
    FLEXI_TRY(ways_.open_remote(role_));
    system_.shows(queueing_);
    system_.shows(actions_);
    FLEXI_TRY(queueing_.open(settings_, role_, storage_, process_, admin_token_, asked()));
    auto connect = [this](const std::string& endpoint) { return transports_.connect_foreign(endpoint); };
    auto connect_destination = [this](const std::string& endpoint, auto& action) {
      const auto parsed = drivers::Endpoint::parse(endpoint);
      return parsed && parsed.value().scheme == "mail" ? make_mail_client(parsed.value(), own_services_) : transports_.connect_destination(endpoint, action);
    };
    FLEXI_TRY(actions_.open(settings_, {connect, connect_destination, &own_services_}, queueing_, storage_));
    FLEXI_TRY(services_.open({settings_, storage_, process_, ways_.any_to(kLogger), &account_mail_}, role_, actions_.dead_letters(), reload_));
    FLEXI_TRY(ways_.open_local(role_, *services_.router));
    if (role_.broker) {
      FLEXI_TRY(find_replicas());
    }
    if (role_.broker) messages_.open(storage_, process_, ways_, queueing_, actions_.flow_service());
    if (role_.broker) lab_.emplace(settings_.lab, lab_ports());
    if (role_.broker) broker_ = services::broker::make_broker(broker_parts(), settings_.broker);
    own_services_.open(way_to(kLogger), way_to(core::actions::kMail), services_.logger());
    FLEXI_TRY(account_mail_.open(settings_, process_, broker_.get(), ways_.any_to(actions::kMail)));
    credentials_.emplace(accounts());
    FLEXI_TRY(resume_delayed());
    FLEXI_TRY(consume());
    const Served served{.broker = guarded(broker_.get(), broker_gate_), .services = guarded(services_door(), services_gate_), .page = role_.page,
                        .log_grpc = log_grpc(), .login_tokens = accounts() != nullptr,
                        .on_refused_hook = [this](std::string_view action, const core::Error& error) { actions_.refusals().add(action, error); }};
    FLEXI_TRY(transports_.serve(served, listeners_));
    for (auto& listener : listeners_) system_.listens(listener.via, listener.server->endpoint());
    system_.start();
    if (role_.broker) messages_.start(process_);
    FLEXI_TRY(ways_.loop_back(listeners_));
    FLEXI_TRY(listen_for_smtp(served.broker));
    FLEXI_TRY(check_handed_sockets(listeners_));
    actions_.start();
    FLEXI_TRY(start_account_feed());
    auto connect_receiver = [this](const std::string& endpoint) { return transports_.connect_destination(endpoint, {}); };
    FLEXI_TRY(alerts_.open(connect_receiver, ways_.any_to(core::actions::kMail), actions_.dead_letters()));
    return broker_ ? queueing_.take_requests(*served.broker) : core::ok();
  }

  /// HTTP's first.
  const std::vector<Listening>& listeners() const { return listeners_; }
  ReloadService& settings() { return reload_; }

  /// From the outside in: whoever could still send work stops first, all of them at once; then the others share what is
  /// left of stop_grace. Stops what was started, in case not everything was.
  /// @param signals another of them leaves no time for anything
  core::awaitable<void> stop(asio::signal_set& signals) {
    StopTime time(settings_.stop_grace);
    runtime::TaskScope impatience(process_.shards.executor(0), "signals", process_.log);
    runtime::TaskScope ingress(process_.shards.executor(0), "stop", process_.log);
    services_.stop_tails();
    for (auto& listener : listeners_) ingress.spawn(stop_listener(listener, time.left()));
    ingress.spawn(queueing_.stop_requests(time.left()));
    ingress.spawn(actions_.stop_sources());
    ingress.spawn(alerts_.stop(time));
    ingress.spawn(system_.stop());
    ingress.spawn(messages_.stop());
    if (account_feed_) ingress.spawn(account_feed_->stop());
    if (lab_) ingress.spawn(lab_->stop());
    impatience.spawn(hurry(signals, time, ingress));
    co_await ingress.join();
    co_await actions_.stop_flows(time);
    co_await queueing_.stop(time);
    co_await actions_.stop(time);
    co_await own_services_.stop();
    co_await services_.stop(time.left());
    co_await account_mail_.stop(time);
    if (tails_) co_await tails_->stop();
    co_await replicas_.stop(time);
    co_await ways_.stop_remote(time);
    co_await ways_.stop_local(time);
    impatience.cancel();
    co_await impatience.join();
  }

 private:
  core::awaitable<Result<std::vector<std::string>>> replace(services::broker::CustomActions actions) {
    Actions::Route route;
    if (broker_) route = [this](std::vector<services::broker::BrokerAction> own) { return broker_->replace(routes_with(std::move(own))); };
    FLEXI_CO_TRY(auto notes, co_await actions_.replace(actions, std::move(route)));
    FLEXI_CO_TRY(broker_ ? transports_.take_hooks(actions) : core::ok());
    co_return notes;
  }
  Result<void> start_account_feed() {
    const auto& action = settings_.authentication.changes_action;
    if (action.empty() || !broker_) return core::ok();
    if (!accounts()) return core::invalid_argument("authentication.changes_action needs the authentication service: set peers.authentication");
    account_feed_.emplace(action, *accounts(), *broker_, process_).start();
    return core::ok();
  }
  /// SMTP only takes mail in, so its listener has no transport's name.
  Result<void> listen_for_smtp(core::Handler* broker) {
    if (!serves_smtp(settings_)) return core::ok();
    FLEXI_TRY(auto port, open_smtp_port(settings_, {*broker, policy(), *credentials_, actions_.refusals()}, process_));
    listeners_.push_back({core::Via::automatic, std::move(port)});
    return core::ok();
  }
  Result<void> find_replicas() {
    FLEXI_TRY(replicas_.open(role_));
    for (auto& service : kServices)
      if (auto find = replicas_.of(service.name)) system_.services().found(service.name, std::move(find));
    // Readers leave connections for other questions to the same replicas.
    const auto readers = std::max<std::size_t>(1, static_cast<std::size_t>(settings_.http_client.max_connections) * 3 / 4);
    if (auto find = replicas_.of(kLogger)) tails_.emplace(std::move(find), process_.shards.executor(0), process_.log, services::broker::LogTailsOptions{.readers = readers});
    return core::ok();
  }
  /// Actions whose stores can be asked from here, in this process or another.
  std::vector<std::string> asked() const {
    std::vector<std::string> all;
    for (auto& service : kServices)
      if (!service.get.empty() && (role_.runs(service.name) || !ways_.to(service.name).empty())) all.insert(all.end(), service.actions.begin(), service.actions.end());
    return all;
  }
  static core::awaitable<void> stop_listener(Listening& listener, core::StopOptions grace) {
    co_await listener.server->stop(grace);
    listener.stopped = true;
  }
  /// A second signal: running requests are cancelled, and whatever hangs all the same ends with the process, as it may
  /// end at any time without a loss.
  core::awaitable<void> hurry(asio::signal_set& signals, StopTime& time, runtime::TaskScope& ingress) {
    co_await signals.async_wait(asio::use_awaitable);
    process_.log.warning("stopping immediately", {{"because", "a second signal was received"}});
    time.end();
    for (auto& listener : listeners_)
      if (!listener.stopped) ingress.spawn(stop_listener(listener, time.left()));
    asio::steady_timer patience(process_.shards.executor(0), std::chrono::seconds(2));
    co_await patience.async_wait(asio::use_awaitable);
    process_.log.error("stopped without a clean shutdown");
    std::_Exit(cli::exit_refused);
  }
  /// A broker may reach a service only through the queue.
  core::Handler* way_to(std::string_view service) {
    auto* direct = ways_.any_to(service);
    return direct ? direct : broker_.get();
  }

  /// Null: this process serves no service.
  core::Handler* services_door() {
    if (role_.services.empty()) return nullptr;
    if (!broker_) return &key_scope_.emplace(*services_.router);
    return &door_.emplace(ways_.own_calls(), *services_.router, *broker_->services());
  }
  /// Who says whose a token is; null: nobody that this process reaches.
  core::Handler* accounts() { return role_.broker || !role_.services.empty() ? ways_.any_to(kAuthentication) : nullptr; }
  core::Handler* guarded(core::Handler* door, std::optional<services::access::Gate>& gate) {
    if (!door) return nullptr;
    return &gate.emplace(*door, policy(), *credentials_, actions_.refusals(), delay_quota_);
  }
  services::access::Gate::CurrentPolicy policy() {
    return [this]() -> const services::access::Policy& { return actions_.policy(); };
  }
  /// Counts the users' delayed requests again, and starts to release those that wait before RabbitMQ.
  Result<void> resume_delayed() {
    if (!storage_.queue && !storage_.delays) return core::ok();
    const auto count = [this](std::string action, std::string caller, core::Timestamp due) {
      if (const auto* rule = actions_.policy().find(action); rule && rule->max_delayed_per_user > 0)
        delay_quota_.reserve({std::move(action), std::move(caller), due}, std::numeric_limits<std::int64_t>::max());
    };
    FLEXI_TRY(queues::embedded::each_delayed_by_users(*storage_.database, count));
    auto* delayed = queueing_.delayed();
    if (!delayed) return core::ok();
    return delayed->start(due_check_.emplace(delayed->release(), policy(), *credentials_, services::access::DueCheck::Delayed::all));
  }
  /// By gRPC where the logger can be reached so; else as any log that must be stored.
  core::Via log_grpc() const {
    for (auto& way : ways_.to(kLogger))
      if (way.via == core::Via::grpc) return core::Via::grpc;
    return core::Via::automatic;
  }
  /// Hands what is queued to the services. Where RabbitMQ has the queues, that is the listener's work alone.
  Result<void> consume() {
    if (!storage_.queue && !role_.listener) return core::ok();
    if (auto* mail = ways_.any_to(actions::kMail); mail && !actions_.counts_attempts()) deferred_mails_.emplace(*mail);
    auto route = [this](std::string_view action) -> core::Handler* {
      if (action == actions::kMail && deferred_mails_) return &*deferred_mails_;
      const auto owner = owner_of(action);
      if (owner) return ways_.any_to(owner->name);
      return actions_.service_of(action);
    };
    for (auto& service : kServices) (void)ways_.any_to(service.name);  // made before threads ask
    listener_ = std::make_unique<services::listener::ListenerService>(route, process_.log);
    if (!storage_.queue) return queueing_.consume(*listener_);
    return queueing_.consume(due_check_.emplace(*listener_, policy(), *credentials_, services::access::DueCheck::Delayed::marked));
  }

  services::lab::LabPorts lab_ports() {
    auto broker = [this]() -> core::Handler& { return *broker_; };  // made once it is known what it administers, this among it
    return {.broker = broker, .check = owner_of(actions::kLog)->check, .executor = process_.shards.executor(process_.shards.size() - 1), .log = process_.log};
  }

  /// The contract's actions, then the user's own.
  std::vector<services::broker::BrokerAction> routes_with(std::vector<services::broker::BrokerAction> own) {
    std::vector<services::broker::BrokerAction> all;
    for (auto& service : kServices) {
      auto ways = ways_.to(service.name);
      if (service.name == kLogger && storage_.queue && services_.logger() && services_.logger()->stores_batches())
        for (auto& way : ways) way.commits_batches = way.via == core::Via::inproc;
      if (auto queue = queueing_.way()) ways.push_back(*queue);
      for (auto action : service.actions) all.push_back({std::string(action), ways, service.check});
    }
    for (auto& action : all) {
      if (action.name != actions::kMail) continue;
      action.max_payload_bytes = max_mail_payload_bytes(settings_);
      // Before the queue accepts it.
      if (settings_.refuses_mail()) action.check = [](const core::Payload&) -> Result<void> { return RefusingMailer::refusal(); };
    }
    for (auto& action : own) all.push_back(std::move(action));
    return all;
  }

  services::broker::BrokerParts broker_parts() {
    services::broker::BrokerParts parts{.metrics = process_.metrics, .actions = routes_with(actions_.broker_actions()), .services = services_.router.get()};
    if (tails_) parts.administration.push_back({std::string(actions::kLogsTail), *tails_});
    if (auto* service = ways_.any_to(kAuthentication))
      parts.administration.push_back({std::string(actions::kAccountLogin), logins_.emplace(*service, system_.board())});
    for (auto& service : kServices)
      if (auto* handler = ways_.any_to(service.name))
        for (auto prefix : service.administers) parts.administration.push_back({std::string(prefix), *handler});
    if (services_.dead_letters) parts.administration.push_back({"dlq.", *services_.dead_letters});
    parts.administration.push_back({"system.", reload_});
    parts.administration.push_back({"lab.", *lab_});
    for (const auto* action : {refused_.kList, refused_.kAccept}) parts.administration.push_back({action, refused_});
    parts.administration.push_back({"receipts.", messages_.receipts()});
    parts.administration.push_back({"ledger.", messages_.ledger()});
    for (const auto* prefix : {"backlogs.", "sources.", "flows."}) parts.administration.push_back({prefix, actions_.flow_service()});
    parts.idempotency = storage_.idempotency.get();
    parts.board = &system_.board();
    return parts;
  }

  const Settings& settings_;
  const RoleTraits& role_;
  Storage& storage_;
  Process& process_;
  std::string admin_token_;
  AllTransports transports_;
  Ways ways_;
  Replicas replicas_;
  std::optional<services::broker::LogTails> tails_;  ///< where the logger is elsewhere
  AccountMailRoute account_mail_;
  Services services_;
  OwnServices own_services_{process_.shards.executor(0), process_.log, settings_.elsewhere() & stores::kLogs ? settings_.mongo.retention : settings_.logs.retention_age};
  Actions actions_;
  SystemView system_;
  Alerting alerts_;
  ReloadService reload_;
  Queueing queueing_;
  Messages messages_;
  std::optional<DeferredMails> deferred_mails_;
  std::unique_ptr<services::listener::ListenerService> listener_;
  std::optional<services::lab::LabService> lab_;
  transports::http::RefusedService refused_{transports_.hooks(), [this]() -> core::Handler& { return *broker_; }};
  std::optional<CountedLogins> logins_;
  std::unique_ptr<services::broker::ComposedBroker> broker_;
  std::optional<AccountFeed> account_feed_;
  std::optional<ServicesDoor> door_;
  std::optional<services::broker::KeyScope> key_scope_;  ///< where there is no broker
  std::optional<services::access::Credentials> credentials_;
  services::access::DelayQuota delay_quota_;
  std::optional<services::access::DueCheck> due_check_;
  std::optional<services::access::Gate> broker_gate_, services_gate_;
  std::vector<Listening> listeners_;
};

/// Tells commands where the token is valid.
/// @return a line that tells the owner how to sign in. In production it omits the token, because the output is logged.
std::string announce_token(const Settings& settings, const GeneratedToken& generated, const std::string& endpoint, const std::string& token, runtime::LogSink& log) {
  const auto url = generated.announce(endpoint);
  if (!url) log.warning(url.error().message, {});
  if (!url || settings.production) return fmt::format("The administrator's token is in {}\n", GeneratedToken::file_in(settings.data_dir));
  return fmt::format("To administer it, open {}/#token={}\n", url.value(), token);
}

Result<void> run(const Settings& settings, ReloadService::Load load, RunJob run_job) {
  const RoleTraits& role = traits_of(settings.role);
  std::string admin_token;
  if (!settings.admin_token_file.empty()) {
    FLEXI_TRY(admin_token, cli::read_token_file(settings.admin_token_file));
  }
  raise_open_files_limit();
  std::optional<DataDirectory> directory;
  if (settings.embeds()) {
    FLEXI_TRY(auto opened, DataDirectory::open(settings.data_dir));
    directory.emplace(std::move(opened));
    directory->set_external_users(!(role.keeps & ~settings.elsewhere() & stores::kUsers));
  }
  std::optional<GeneratedToken> generated;
  if (directory) generated.emplace(settings.data_dir);
  if (GeneratedToken::is_needed(settings)) {
    FLEXI_TRY(admin_token, generated->read());
  }
  const bool no_token = admin_token.empty();
  const unsigned cores = std::clamp(std::thread::hardware_concurrency(), 1u, 64u);
  Process process(settings, settings.threads > 0 ? static_cast<unsigned>(settings.threads) : cores);
  process.run_job = std::move(run_job);
  settings.diagnose(core::Diagnostics(process.diagnostics));
  asio::signal_set signals(process.shards.executor(0), SIGINT, SIGTERM), hang_ups(process.shards.executor(0));
  // At a terminal it says that this has gone, and ends the process like any other.
  const bool at_terminal = ::isatty(STDIN_FILENO) || ::isatty(STDOUT_FILENO) || ::isatty(STDERR_FILENO);
  if (!at_terminal) hang_ups.add(SIGHUP);
  FLEXI_TRY(auto storage, Storage::open(settings, role, directory ? &*directory : nullptr, process));
  ExampleUser example_user(process);
  const auto when = settings.elsewhere() & stores::kUsers ? ExampleUser::When::once_it_can : ExampleUser::When::now;
  if (storage.users && settings.wants_example_user()) process.shards.run(example_user.add(*storage.users, when));

  Running running(settings, role, storage, process, admin_token, std::move(load));
  auto started = running.start();
  if (started) {
    const auto endpoint = running.listeners().front().server->endpoint();
    std::string more;
    for (auto& listener : running.listeners())
      if (listener.via != core::Via::http) more.append(more.empty() ? "" : " ").append(listener.server->endpoint());
    const auto invitation = GeneratedToken::is_needed(settings) ? announce_token(settings, *generated, endpoint, admin_token, process.log) : "";
    process.log.info("ready", {{"url", endpoint}, {"also", more}, {"data_dir", directory ? settings.data_dir : ""}});
    if (no_token && !settings.listens_on_loopback())
      process.log.warning("reading and administration are refused to other machines", {{"because", "FLEXI_ADMIN_TOKEN_FILE is not set"}});
    if (const auto notice = exposure_notice(settings); !notice.empty())
      process.log.write(settings.production ? runtime::LogLevel::info : runtime::LogLevel::warning, notice, {});
    std::cout << "FlexiConnect" << (role.command.empty() ? "" : "'s ") << role.command << " is ready at " << endpoint << "\n" << invitation << std::flush;
    tell_service_manager(process, "READY=1\nSTATUS=Serving " + endpoint);
    process.shards.run(wait_for_end(signals, hang_ups, running.settings(), process.log));
    tell_service_manager(process, "STOPPING=1\nSTATUS=Finishing requests in progress");
    process.log.info("stopping");
  }
  process.readiness.drain();
  process.shards.run(running.stop(signals));
  process.shards.run(example_user.stop());
  process.shards.run(storage.stop());
  storage.close();
  if (started) process.log.info("stopped");
  return started;
}

}  // namespace

int serve(const Settings& settings, std::function<LoadedSettings()> load, RunJob run_job) {
  auto served = run(settings, std::move(load), std::move(run_job));
  if (served) return cli::exit_ok;
  std::cerr << "flexiconnect: " << served.error().message << (served.error().detail.empty() ? "" : " (" + served.error().detail + ")") << "\n";
  return cli::exit_refused;
}

}  // namespace flexi::apps
