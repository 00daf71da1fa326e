// SPDX-License-Identifier: Apache-2.0
#include "apps/server/alerting.hpp"

#include <unistd.h>

#include <array>
#include <filesystem>

#include "apps/config/alert_settings.hpp"
#include "core/diagnostics.hpp"
#include "runtime/config/references.hpp"
#include "services/alerts/alert_form.hpp"

namespace flexi::apps {

namespace alerts = services::alerts;
using core::Result;

namespace {

std::string host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "this machine";
}

/// What is told is the same message however often it is sent.
core::Request request_of(const alerts::Alert& alert, std::string action, core::Payload payload) {
  core::Request request{.id = core::MessageId::generate(), .action = std::move(action), .payload = std::move(payload)};
  request.ack = core::Ack::stored;
  request.accepted_at = alert.at;
  return request;
}

double fill_of(const std::string& folder) {
  std::error_code failed;
  const auto space = std::filesystem::space(folder, failed);
  return failed || space.capacity == 0 ? 0
                                       : 1 - static_cast<double>(space.available) / static_cast<double>(space.capacity);
}

}  // namespace

Alerting::Alerting(const Settings& settings, core::Handler& system, Process& process)
    : settings_(settings), process_(process), system_(system), host_(host_name()),
      service_(settings.alerts, host_, system, process.shards.executor(0), process.log) {}

Result<void> Alerting::open(const ConnectForeign& connect, core::Handler* mail, core::DeadLetters* letters) {
  std::multimap<std::string, std::string> hosts;
  for (const auto& [name, action] : settings_.actions)
    for (const auto& entries : {runtime::unnamed_addresses(action.url), action.to})
      for (const auto& entry : entries)
        if (const auto endpoint = drivers::Endpoint::parse(entry.url); endpoint && !endpoint.value().hosts.empty())
          hosts.emplace(name, endpoint.value().hosts.front());
  const auto fill = [this, hosts] {
    return alerts::Fill{.max_messages = settings_.queue.max_messages,
                        .max_bytes = settings_.queue.max_bytes,
                        .disk = settings_.embeds() ? fill_of(settings_.data_dir) : 0,
                        .hosts = hosts};
  };
  alerts::AlertPorts ports{.system = system_, .letters = letters, .fill = fill, .log = process_.log};
  for (auto& url : settings_.alerts.to) {
    if (url.starts_with(kMailto)) {
      if (!mail) return core::invalid_argument("alerts.to: " + url + ": this process has no mail service");
      auto write = [this, to = url.substr(kMailto.size())](const alerts::Alert& alert) {
        const auto text = alerts::sentence_of(alert, host_);
        return request_of(alert, std::string(core::actions::kMail),
                          core::Mail{.from = {}, .to = to, .subject = text.substr(0, 200), .message = text});
      };
      ports.recipients.push_back({url, write, *mail});
      continue;
    }
    auto client = open_destination(url, "alerts", connect, process_.log, core::Diagnostics(process_.diagnostics),
                                   nullptr, {.wait_for_outages = false});
    if (!client) return core::invalid_argument("alerts.to: " + client.error().message, client.error().detail);
    const auto form = alerts::form_of(settings_.alerts.form, runtime::expand_address(url).value());
    auto write = [this, form](const alerts::Alert& alert) {
      return request_of(alert, "alerts", core::Json{alerts::payload_of(alert, host_, form)});
    };
    // Of the address the host alone: whoever knows the path of such a URL may write there.
    const auto endpoint = drivers::Endpoint::parse(url).value();
    ports.recipients.push_back({runtime::has_references(url)
                                    ? endpoint.name
                                    : endpoint.scheme + "://" +
                                          (endpoint.hosts.empty() ? endpoint.path : endpoint.hosts.front()),
                                write, *client.value()});
    clients_.push_back(std::move(client).value());
  }
  service_.start(std::move(ports));
  started_ = true;
  return core::ok();
}

core::awaitable<void> Alerting::stop(const StopTime& time) {
  if (started_) co_await service_.stop();
  for (auto& client : clients_) co_await client->stop(time.left());
}

}  // namespace flexi::apps
