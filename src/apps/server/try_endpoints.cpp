// SPDX-License-Identifier: Apache-2.0
#include "apps/server/try_endpoints.hpp"

#include <future>
#include <thread>

#include "apps/flows/addresses/service_address.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/job_settings.hpp"
#include "apps/server/server_checks.hpp"
#include "drivers/endpoint/certificate_errors.hpp"
#include "drivers/tcp/buffered_socket.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/net/tls.hpp"

namespace flexi::apps {

using core::Result;
using drivers::Endpoint;
using std::chrono::milliseconds;

namespace {

using Found = Result<std::string>;

/// Whether anybody listens at the address of a service and, with TLS, has a valid certificate.
Found knock(const Endpoint& service, const runtime::net::TlsFiles& files, milliseconds patience) {
  using runtime::net::Tls;
  const auto scheme = core::scheme_of(service.scheme + "://");
  if (!scheme || service.hosts.empty()) return core::unimplemented(service.name + " can't be tested");
  const auto deadline = drivers::tcp::Clock::now() + patience;
  drivers::tcp::BufferedSocket socket;
  auto connected = socket.connect(service.hosts_or("", scheme->port).front(), deadline);
  if (connected && scheme->secure && !service.scheme.starts_with("nats")) {  // NATS starts in plain text
    FLEXI_TRY(const auto tls, Tls::make(Tls::End::client, files, {}, runtime::LogSink::none()));
    connected = socket.start_tls(tls, deadline);
  }
  if (!connected) return drivers::unreachable(service.name, connected.error().message);
  return std::string();
}

Found knock_without_secrets(const std::string& url, const runtime::net::TlsFiles& files, milliseconds patience) {
  FLEXI_TRY(const auto service, Endpoint::parse(url));
  FLEXI_TRY(const auto address, ServiceAddress::of(url));
  auto found = knock(service, files, patience);
  if (!found) found.error().message = address.secrets.hide(found.error().message);
  if (!found) found.error().detail = address.secrets.hide(found.error().detail);
  return found;
}

Found look_at_source(const std::string& url, milliseconds patience, const core::Diagnostics& diagnostics) {
  FLEXI_TRY(const auto from, Endpoint::parse(url));
  if (from.scheme.starts_with("http")) {  // a request to an API may be metered, so it is only dialled
    const runtime::net::TlsFiles files{.certificate_file = from.option("certificate_file"),
                                       .key_file = from.option("key_file"),
                                       .ca_file = from.option("ca_file"),
                                       .verify = runtime::parse_switch(from.option("verify")).value_or(true)};
    return knock_without_secrets(url, files, patience);
  }
  FLEXI_TRY(auto opened, open_source(url));
  opened.source->report_to(diagnostics);
  return opened.source->probe();
}

Found look_at_destination(const std::string& url, const Settings& settings, milliseconds patience,
                          const core::Diagnostics& diagnostics) {
  FLEXI_TRY(auto destination, check_destination(url));
  if (destination) {
    destination->report_to(diagnostics);
    return destination->probe();
  }
  FLEXI_TRY(const auto service, Endpoint::parse(url));
  const auto scheme = core::scheme_of(service.scheme + "://");
  return knock_without_secrets(url,
                               scheme && scheme->secure ? settings.tls_called(scheme->via) : runtime::net::TlsFiles(),
                               patience);
}

Found look_at_sync(const services::broker::CustomActionOptions& action, const TrySync& try_sync,
                   milliseconds patience) {
  FLEXI_TRY(try_sync(action));
  const auto& url = action.from.front().url;
  FLEXI_TRY(const auto from, Endpoint::parse(url));
  return from.scheme.starts_with("http") ? look_at_source(url, patience, {}) : std::string();
}

Found look_at_server(const ServerCheck& check) {
  const auto checked = check.run();
  if (!checked) return core::unavailable(check.name + ": " + checked.error().message, checked.error().detail);
  return std::string();
}

}  // namespace

std::vector<Tried> try_endpoints(const Settings& settings, milliseconds patience, const core::Diagnostics& diagnostics,
                                 const TrySync& try_sync) {
  const auto until = std::chrono::steady_clock::now() + patience;
  std::vector<Tried> all;
  std::vector<std::future<Found>> answers;
  const auto start = [&](const std::string& path, const std::string& name, std::function<Found()> look) {
    std::packaged_task<Found()> task(std::move(look));
    all.push_back({path, name, core::deadline_exceeded(name + " has not answered in time")});
    answers.push_back(task.get_future());
    std::thread(std::move(task)).detach();
  };
  for (const auto& check : server_checks(settings))
    start(check.setting, check.name, [check] { return look_at_server(check); });
  const auto begin =
      [&](const std::string& action, const char* key, const std::vector<runtime::NamedAddress>& entries, auto look) {
        for (auto& entry : entries) {
          const auto& url = entry.url;
          const auto endpoint = Endpoint::parse(url);
          // A consumer of the queue's.
          if (!endpoint || (endpoint.value().scheme == "amqp" && endpoint.value().hosts.empty())) continue;
          const auto own = diagnostics.for_action(action).about(endpoint.value().name);
          start("actions." + action + key, endpoint.value().name, [url, look, own] { return look(url, own); });
        }
      };
  const auto to_destination = [&settings, patience](const std::string& url, const core::Diagnostics& own) {
    return look_at_destination(url, settings, patience, own);
  };
  const auto from_source = [patience](const std::string& url, const core::Diagnostics& own) {
    return look_at_source(url, patience, own);
  };
  for (auto& [name, action] : settings.actions) {
    if (action.job.sync) {  // its addresses may name no table
      start("actions." + name, "each end of the job", std::bind_front(look_at_sync, action, try_sync, patience));
      continue;
    }
    begin(name, ".from", action.from, from_source);
    begin(name, ".to", with_sample_table(action).to, to_destination);
    begin(name, ".url", runtime::unnamed_addresses(action.url), to_destination);
  }
  for (std::size_t i = 0; i < all.size(); ++i)
    if (answers[i].wait_until(until) == std::future_status::ready) all[i].found = answers[i].get();
  for (auto& tried : all)
    if (!tried.found) tried.found = drivers::explain_certificate_error(tried.name, tried.found.error());
  return all;
}

}  // namespace flexi::apps
