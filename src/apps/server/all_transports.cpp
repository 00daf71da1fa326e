// SPDX-License-Identifier: Apache-2.0
#include "apps/server/all_transports.hpp"

#include <array>

#include "apps/flows/addresses/service_address.hpp"
#include "apps/flows/adapters/webhook_client.hpp"
#include "apps/server/account_links.hpp"
#include "apps/server/services.hpp"
#include "core/diagnostics.hpp"
#include "core/error_codes.hpp"
#include "core/random.hpp"
#include "runtime/text/hex.hpp"
#include "services/frontend/frontend.hpp"
#include "transports/http/hooks.hpp"

namespace flexi::apps {

namespace http = transports::http;
using core::Result;
using runtime::net::Tls;

namespace {

/// 128 bits that nobody outside this process learns: its own endpoints alone are shown them.
std::string make_process_key() {
  std::array<std::uint8_t, 16> bytes;
  core::fill_random(bytes);
  return runtime::to_hex(bytes);
}

std::vector<http::StaticResource> page(const Settings& settings) {
  std::vector<http::StaticResource> all;
  for (auto& file : services::frontend::static_files(settings.front_end)) {
    auto headers = file.headers;
    headers.emplace_back("Cache-Control", file.cache_control);
    all.push_back({file.path, file.content_type, file.body, std::move(headers), file.etag, file.gzip});
  }
  return all;
}

/// HTTP alone has a page.
Result<std::unique_ptr<core::Server>> serve_by(const auto& transport, const drivers::wire::Ingress& ingress, std::shared_ptr<const Tls> certificates, const http::Site& site) {
  if constexpr (requires { transport.serve(ingress, certificates, site); }) return transport.serve(ingress, std::move(certificates), site);
  else return transport.serve(ingress, std::move(certificates));
}

}  // namespace

AllTransports::AllTransports(const Settings& settings, Process& process, std::string admin_token)
    : settings_(settings), process_(process), own_{std::move(admin_token), make_process_key()}, hooks_(std::make_shared<http::Hooks>(settings.data_dir + "/refused")) {}

drivers::wire::Process AllTransports::view_of(const Secrets& secrets) const {
  return {process_.metrics, process_.readiness, process_.log, process_.shards, secrets.admin_token, secrets.listed ? &process_.peers : nullptr, secrets.process_key, settings_.always_needs_admin_token()};
}

Result<std::unique_ptr<core::Client>> AllTransports::connect(const std::string& endpoint) { return connect(endpoint, {own_.admin_token, {}}); }

Result<std::unique_ptr<core::Client>> AllTransports::connect_replica(const std::string& endpoint, std::string name) {
  return connect(endpoint, {.admin_token = own_.admin_token, .process_key = {}, .listed = false}, {.name = std::move(name)});
}

Result<std::unique_ptr<core::Client>> AllTransports::connect_back(const std::string& endpoint) {
  const auto scheme = core::scheme_of(endpoint);
  const auto served = scheme ? served_.find(scheme->via) : served_.end();
  return connect(endpoint, own_, {.tls = served == served_.end() ? nullptr : served->second});
}

Result<runtime::net::Trust> AllTransports::trust_in(const core::ViaScheme& scheme, runtime::net::Trust trust) {
  if (!scheme.secure || trust.tls) return trust;
  std::lock_guard lock(mutex_);
  auto& tls = called_[scheme.via];
  if (!tls) {
    FLEXI_TRY(tls, Tls::make(Tls::End::client, settings_.tls_called(scheme.via), protocol_of(scheme.via), process_.log));
  }
  trust.tls = tls;
  return trust;
}

/// What both ends agree on under TLS.
Tls::Protocol AllTransports::protocol_of(core::Via via) const {
  Tls::Protocol protocol;
  settings_.each_transport([&](auto& transport) {
    if (transport.via() == via) protocol = transport.kProtocol;
  });
  return protocol;
}

Result<std::unique_ptr<core::Client>> AllTransports::connect(const std::string& endpoint, const Secrets& secrets, runtime::net::Trust trust) {
  Result<std::unique_ptr<core::Client>> client = core::invalid_argument("an endpoint must begin with one of " + core::list_schemes() + ", not \"" + endpoint + "\"");
  const auto scheme = core::scheme_of(endpoint);
  if (!scheme) return client;
  FLEXI_TRY(trust, trust_in(*scheme, std::move(trust)));
  settings_.each_transport([&](auto& transport) {
    if (transport.via() == scheme->via) client = transport.connect(view_of(secrets), endpoint, trust);
  });
  return client;
}

Result<std::unique_ptr<core::Client>> AllTransports::connect_foreign(const std::string& endpoint) {
  // The administrator's token is ours, and no business of another's.
  const auto scheme = core::scheme_of(endpoint);
  if (!scheme || !scheme->has_path) return connect(endpoint, Secrets{});
  FLEXI_TRY(auto trust, trust_in(*scheme, {}));
  return http::connect_foreign(settings_.http_client, view_of({}), endpoint, std::move(trust));
}

Result<std::unique_ptr<core::Client>> AllTransports::connect_destination(const std::string& endpoint, const services::broker::DestinationOptions& options) {
  FLEXI_TRY(const auto address, ServiceAddress::of(endpoint));
  const auto scheme = core::scheme_of(address.url);
  if (!scheme || scheme->via != core::Via::http) return connect_foreign(address.url);
  return make_webhook_client(endpoint, options, [this](const std::string& url, auto webhook, bool listed) -> Result<std::unique_ptr<core::Client>> {
    FLEXI_TRY(auto trust, trust_in(*core::scheme_of(url), {}));
    webhook.diagnostics = core::Diagnostics(process_.diagnostics);
    return http::connect_webhook(settings_.http_client, view_of({.admin_token = {}, .process_key = {}, .listed = listed}), url, webhook, std::move(trust));
  });
}

Result<void> AllTransports::take_hooks(const services::broker::CustomActions& actions) {
  std::vector<http::HookOptions> all;
  for (auto& [name, action] : actions) {
    const auto& hmac = action.hook_hmac;
    const http::HmacScheme scheme{hmac.header, hmac.prefix, hmac.id_header, hmac.algorithm, hmac.encoding};
    if (action.hook.empty()) continue;
    auto origin_names = action.origin_names;
    origin_names.insert(origin_names.end(), action.hook_keep.begin(), action.hook_keep.end());
    all.push_back({.action = name,
                   .kind = action.hook,
                   .secret_file = action.hook_secret_file,
                   .hmac = scheme,
                   .max_body_bytes = static_cast<std::size_t>(action.hook_max_body_bytes),
                   .accepts_get = action.hook_get,
                   .origin_names = std::move(origin_names),
                   .forwards = action.hook_forward,
                   .refused = {action.hook_refused_retention, static_cast<std::uint64_t>(action.hook_refused_max_bytes)}});
  }
  return hooks_->replace(all);
}

Result<std::shared_ptr<const Tls>> AllTransports::certificates_of(core::Via via) {
  const auto files = settings_.tls_served(via);
  if (files.certificate_file.empty()) return nullptr;
  FLEXI_TRY(served_[via], Tls::make(Tls::End::server, files, protocol_of(via), process_.log));
  return served_[via];
}

Result<void> AllTransports::serve(const Served& served, std::vector<Listening>& all) {
  const drivers::wire::Ingress ingress{view_of(own_), served.broker, served.services, served.login_tokens, added_actions(), settings_.production};
  http::Site site{.log_grpc = served.log_grpc, .diagnostics = core::Diagnostics(process_.diagnostics)};
  if (served.page) site.resources = page(settings_);
  if (served.broker) {
    add_link_page(site.resources);
    FLEXI_TRY(take_hooks(settings_.actions));
    hooks_->on_refusal(served.on_refused_hook);
    site.hooks = hooks_;
  }
  Result<void> done = core::ok();
  settings_.each_transport([&](auto& transport) {
    const auto serve_it = [&]() -> Result<void> {
      FLEXI_TRY(auto certificates, certificates_of(transport.via()));
      FLEXI_TRY(auto server, serve_by(transport, ingress, std::move(certificates), site));
      all.push_back({transport.via(), std::move(server)});
      return core::ok();
    };
    if (!done || transport.listen().empty()) return;
    done = serve_it();
    if (!done && done.error().code == core::kCannotListen)
      done.error().message += " (choose another address with --" + std::string(core::to_string(transport.via())) + "-listen)";
  });
  return done;
}

}  // namespace flexi::apps
