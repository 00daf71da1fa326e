// SPDX-License-Identifier: Apache-2.0
#include "apps/server/smtp_port.hpp"

#include <algorithm>

#include "apps/config/smtp_port_settings.hpp"
#include "core/error_codes.hpp"
#include "core/key_store.hpp"
#include "core/raw_mail.hpp"
#include "drivers/smtp/server.hpp"
#include "drivers/wire/admission.hpp"
#include "runtime/net/address.hpp"
#include "services/mail/address.hpp"
#include "transports/http/client_address.hpp"

namespace flexi::apps {

namespace {

core::Result<std::string> read_envelope_address(std::string_view text) {
  FLEXI_TRY(auto address, services::mail::parse_address("address", text));
  return std::move(address.addr_spec);
}

/// Empty if the client has no password, or a dummy one, as an application's settings for development do.
std::string api_key_of(const drivers::smtp::Client& client) {
  return client.password && client.password->starts_with(core::kKeyPrefix) ? *client.password : "";
}

class SmtpPort final : public core::Server, public drivers::smtp::Submitter {
 public:
  SmtpPort(const Settings& settings, SmtpPortParts parts, runtime::LogSink& log)
      : parts_(std::move(parts)), log_(log), delivery_(delivery_of(settings)) {
    for (const auto& text : settings.smtp_server.relay_networks)
      if (const auto network = transports::http::Network::parse(text)) relay_networks_.push_back(*network);
  }

  core::Result<void> listen(const Settings& settings, Process& process) {
    using runtime::net::Tls;
    std::shared_ptr<const Tls> tls;
    if (const auto files = smtp_port_certificate(settings); !files.certificate_file.empty()) {
      FLEXI_TRY(tls, Tls::make(Tls::End::server, files, {}, process.log));
    }
    const drivers::smtp::SessionRules rules{.host = settings.mail.domain,
                                            .max_message_bytes = max_smtp_message_bytes(settings),
                                            .read_address = read_envelope_address,
                                            .offers_cleartext_auth = rule().anyone && delivery_ == Delivery::mailbox};
    auto server =
        drivers::smtp::serve(settings.smtp_server, {*this, rules, tls, process.shards, process.log, process.metrics});
    if (!server && server.error().code == core::kCannotListen)
      server.error().message += " (choose another address with --smtp-server-listen)";
    FLEXI_TRY(server_, std::move(server));
    return core::ok();
  }

  std::string endpoint() const override { return server_->endpoint(); }
  core::awaitable<void> stop(core::StopOptions options) override { return server_->stop(options); }

  core::awaitable<core::Result<void>> authorize(drivers::smtp::Client client, core::CallContext context) override {
    core::Result<void> allowed = core::ok();
    auto key = api_key_of(client);
    if (key.empty()) allowed = check_anonymous(client);
    else if (client.is_password_exposed)
      allowed = core::unauthenticated("a key from another machine requires STARTTLS");
    else allowed = co_await check_key(std::move(key), std::move(context));
    if (!allowed && !core::is_transient(allowed.error().kind))
      parts_.refusals.add(core::actions::kMail, allowed.error());
    co_return allowed;
  }

  core::awaitable<core::Result<void>> submit(drivers::smtp::Client client, drivers::smtp::Submission mail,
                                             core::CallContext context) override {
    const auto relay = may_relay(client) ? core::Relay::allowed : core::Relay::denied;
    // Only the mail service knows whether it would have to relay, and the client must learn of its refusal.
    const bool waits_for_service = delivery_ == Delivery::mailbox || relay == core::Relay::denied;
    std::string to;
    for (const auto& recipient : mail.to) to.append(to.empty() ? "" : ", ").append(recipient);
    core::Request request{.id = mail.id,
                          .action = std::string(core::actions::kMail),
                          .payload = core::raw_mail(std::move(mail.from), to, std::move(mail.message), relay),
                          .ack = waits_for_service ? core::Ack::stored : core::Ack::accepted};
    context.bearer = api_key_of(client);
    context.from_this_machine = runtime::net::is_loopback(client.address);
    context.trace = core::TraceContext::begin();
    const auto reply = co_await parts_.broker.handle(std::move(request), context);
    if (reply) co_return core::ok();
    drivers::wire::log_failure(log_, {core::actions::kMail, mail.id.str(), context.trace}, reply.error());
    co_return reply.error();
  }

 private:
  enum class Delivery { mailbox, relay, unknown };

  static Delivery delivery_of(const Settings& settings) {
    if (!traits_of(settings.role).runs("mail")) return Delivery::unknown;
    return settings.mails_go_by_smtp() ? Delivery::relay : Delivery::mailbox;
  }

  const services::access::Rule& rule() const { return *parts_.policy().find(core::actions::kMail); }

  bool may_relay(const drivers::smtp::Client& client) const {
    if (client.password) return !api_key_of(client).empty();
    const auto has_client = [&client](const auto& network) { return network.contains(client.address); };
    return std::any_of(relay_networks_.begin(), relay_networks_.end(), has_client);
  }

  core::Result<void> check_anonymous(const drivers::smtp::Client& client) const {
    const bool is_open = rule().admits_anonymous(runtime::net::is_loopback(client.address));
    if (is_open && (delivery_ != Delivery::relay || may_relay(client))) return core::ok();
    if (client.password) return core::unauthenticated("the password must be an API key");
    if (!is_open)
      return rule().with_remedy(core::unauthenticated("mail requires AUTH, with an API key as the password"));
    return core::unauthenticated(std::string(core::kRelayDenied));
  }

  core::awaitable<core::Result<void>> check_key(std::string key, core::CallContext context) {
    const auto is_printable = [](char c) { return c > ' ' && c <= '~'; };
    if (!std::all_of(key.begin(), key.end(), is_printable))
      co_return core::unauthenticated("the password must be an API key");
    auto identity = parts_.credentials.cached(key);
    if (!identity) {
      FLEXI_CO_TRY(identity, co_await parts_.credentials.verify(std::move(key), std::move(context)));
    }
    // A key permits relaying, so it must list the action even if that is open to anyone.
    static const services::access::Rule kAnyKey{.keys = true};
    co_return (rule().anyone ? kAnyKey : rule()).check(core::actions::kMail, *identity);
  }

  const SmtpPortParts parts_;
  runtime::LogSink& log_;
  const Delivery delivery_;
  std::vector<transports::http::Network> relay_networks_;
  std::unique_ptr<core::Server> server_;
};

}  // namespace

core::Result<std::unique_ptr<core::Server>> open_smtp_port(const Settings& settings, SmtpPortParts parts,
                                                           Process& process) {
  auto port = std::make_unique<SmtpPort>(settings, std::move(parts), process.log);
  FLEXI_TRY(port->listen(settings, process));
  return std::unique_ptr<core::Server>(std::move(port));
}

}  // namespace flexi::apps
