// SPDX-License-Identifier: Apache-2.0
#include "apps/server/services.hpp"

#include <algorithm>
#include <functional>

#include "apps/server/account_links.hpp"
#include "apps/server/counted_service.hpp"
#include "apps/server/letter_rules.hpp"
#include "apps/server/refusing_mailer.hpp"
#include "core/account_actions.hpp"
#include "drivers/http/client.hpp"
#include "mailers/once/once_mailer.hpp"
#include "mailers/smtp/smtp_mailer.hpp"
#include "services/authentication/authentication_service.hpp"
#include "services/authentication/link_page.hpp"
#include "services/mail/deferred_entries.hpp"

namespace flexi::apps {

using core::Result;

namespace {

Result<void> make_logger(const ServiceParts& parts, RunningService& running) {
  auto logger = std::make_shared<services::logger::LoggerService>(*parts.storage.logs, parts.settings.logger);
  running = {.handler = logger, .stop_tails = [logger] { logger->stop_tails(); }};
  return core::ok();
}

struct Authentication {
  services::authentication::PasswordHasher hasher;
  services::authentication::PasswordPolicy policy;
  std::unique_ptr<services::authentication::Tokens> tokens{};  ///< null: there is no key
  std::optional<services::authentication::AuthenticationService> service{};
};

Result<services::authentication::WebResponse> send_to_provider(const services::authentication::WebRequest& asked, const core::CallContext& context) {
  drivers::http::Request request{.url = asked.url, .headers = {{"Accept", "application/json"}}, .body = asked.form, .max_response_bytes = 1 << 20,
                                 .cancelled = [&context] { return context.expired(); }};
  if (!asked.authorization.empty()) request.headers.emplace_back("Authorization", asked.authorization);
  if (!asked.form.empty()) {
    request.method = "POST";
    request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
  }
  FLEXI_TRY(auto response, drivers::http::Client().send(std::move(request)));
  return services::authentication::WebResponse{response.status, std::move(response.body)};
}

Result<void> make_authentication(const ServiceParts& parts, RunningService& running) {
  auto& [settings, storage, process, entries, account_mail] = parts;
  const auto& options = settings.authentication;
  std::shared_ptr<Authentication> made(new Authentication{{options.passwords, process.metrics}, services::authentication::PasswordPolicy(options.min_password_length)});
  if (!options.common_passwords_file.empty()) {
    FLEXI_TRY(made->policy.add_common(options.common_passwords_file));
  }
  if (const auto& key = options.token_key_file.empty() ? storage.token_key_file : options.token_key_file; !key.empty()) {
    FLEXI_TRY(made->tokens, services::authentication::Tokens::open(key, options.token_options()));
  }
  services::authentication::AuthenticationParts ports{.users = *storage.users, .accounts = *storage.accounts, .hasher = made->hasher, .policy = made->policy, .log = process.log, .metrics = process.metrics,
                                                      .executor = process.shards.executor(0), .logger = entries, .tokens = made->tokens.get(), .keys = storage.keys.get(), .mail = account_mail};
  FLEXI_TRY(ports.link_texts, services::authentication::read_link_texts(options.link_texts_file));
  ports.send_web_request = send_to_provider;
  ports.on_client_limit = std::bind_front(diagnose_client_limit, std::cref(settings), core::Diagnostics(process.diagnostics));
  auto& service = made->service.emplace(std::move(ports), options);
  running = {.handler = {made, &service}, .stop = [&service](core::StopOptions) { return service.stop(); }};
  return core::ok();
}

mailers::once::OnceOptions once_options(const Settings& settings) {
  constexpr std::chrono::milliseconds kNews = std::chrono::seconds(30), kLook = std::chrono::seconds(10), kLongestWait = std::chrono::hours(1);
  const auto& smtp = settings.smtp;
  const mailers::once::WaitingOptions waiting{
      .lease = (smtp.timeout.count() > 0 ? std::min(smtp.timeout, kNews) : kNews) + settings.mail.claim_grace,
      .look = std::min(smtp.deferred_retry, kLook),
      .retry = smtp.deferred_retry,
      .max_retry = std::max(smtp.deferred_retry, kLongestWait),
      .give_up = smtp.deferred_for};
  return {.max_under_way = static_cast<std::size_t>(smtp.connections + smtp.queue_limit), .connections = static_cast<std::size_t>(smtp.connections), .waiting = waiting};
}

struct Mail {
  std::unique_ptr<core::Mailer> smtp;
  RefusingMailer refusing;
  std::optional<mailers::once::OnceMailer> sender;  ///< where mails go by SMTP
  std::optional<services::mail::DeferredEntries> entries;
  std::unique_ptr<services::mail::MailService> service;

  core::awaitable<void> stop(core::StopOptions options) {
    if (sender) co_await sender->stop(options.grace);
    if (entries) co_await entries->stop();
  }
};

Result<void> make_mail(const ServiceParts& parts, RunningService& running) {
  auto& [settings, storage, process, entries, account_mail] = parts;
  auto made = std::make_shared<Mail>();
  if (settings.smtp.configured()) made->smtp = mailers::smtp::make_smtp_mailer(settings.smtp);
  services::mail::MailPorts ports{
      .mailer = storage.mailbox.get(), .mailbox = storage.mailbox.get(), .smtp = made->smtp.get(), .logger = entries, .sent = storage.sent_mails.get()};
  if (storage.sent_mails) {
    ports.mailer = &made->sender.emplace(*made->smtp, *storage.sent_mails, once_options(settings), process.shards.executor(0), process.log, process.metrics);
  }
  if (settings.refuses_mail()) ports.mailer = &made->refusing;
  if (entries) ports.deferred_logger = &made->entries.emplace(*entries, process.shards.executor(0), process.log);
  running.stop = [made](core::StopOptions options) { return made->stop(options); };
  FLEXI_TRY(made->service, services::mail::MailService::make(settings.mail, ports, process.log));
  running.handler = {made, made->service.get()};
  return core::ok();
}

/// Fills in `running` as it goes, so that whatever has started is stopped even if this fails.
Result<void> make_service(std::string_view name, const ServiceParts& parts, RunningService& running) {
  if (name == kLogger) return make_logger(parts, running);
  if (name == kAuthentication) return make_authentication(parts, running);
  if (name == "mail") return make_mail(parts, running);
  return core::internal("the service " + std::string(name) + " has no factory: add one to make_service()");
}

}  // namespace

Result<void> Services::open(ServiceParts parts, const RoleTraits& role, core::DeadLetters* queue_letters, core::Handler& system) {
  std::vector<runtime::policies::ActionRoute> routes;
  bool keeps_messages = false;
  for (auto& service : kServices) {
    if (!role.runs(service.name)) continue;
    auto& made = running.emplace_back();
    FLEXI_TRY(make_service(service.name, parts, made));
    made.counted = std::make_shared<CountedService>(*made.handler, service_calls(parts.process.metrics, service.name));
    for (auto& action : service.actions) routes.push_back({std::string(action), *made.counted});
    for (auto& prefix : service.administers) routes.push_back({std::string(prefix), *made.handler});
    if (service.name == kAuthentication) routes.push_back({std::string(core::actions::kAccountLogin), *made.counted});
    if (service.name == kLogger) parts.entries = made.counted.get();
    keeps_messages |= !service.get.empty();
  }
  if (keeps_messages) routes.push_back({"ledger.", ledger.emplace(parts.storage.books())});
  if (queue_letters) {
    services::broker::LetterRules rules{.read = read_given_payload,
                                        .max_payload_bytes = static_cast<std::size_t>(parts.settings.broker.max_payload_bytes),
                                        .idempotency = parts.storage.idempotency.get()};
    routes.push_back({"dlq.", dead_letters.emplace(letters.emplace(*queue_letters, std::move(rules)))});
  }
  routes.push_back({"system.", system});
  router = std::make_unique<runtime::policies::ActionRouter>(std::move(routes));
  return core::ok();
}

services::logger::LoggerService* Services::logger() const {
  for (auto& service : running)
    if (auto* logger = dynamic_cast<services::logger::LoggerService*>(service.handler.get())) return logger;
  return nullptr;
}

void Services::stop_tails() {
  for (auto& service : running)
    if (service.stop_tails) service.stop_tails();
}

core::awaitable<void> Services::stop(core::StopOptions options) {
  for (auto service = running.rbegin(); service != running.rend(); ++service)
    if (service->stop) co_await service->stop(options);
}

}  // namespace flexi::apps
