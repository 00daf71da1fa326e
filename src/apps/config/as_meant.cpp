// SPDX-License-Identifier: Apache-2.0
#include "apps/config/as_meant.hpp"

#include <algorithm>

#include "apps/config/source_paths.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::apps {

namespace {

bool is_number(std::string_view text) { return !text.empty() && text.find_first_not_of("0123456789") == text.npos; }

/// Adds what is left out: the port, or, of a port alone, the host.
void complete(std::string& listen, const std::string& usual) {
  const auto port = usual.rfind(':');
  if (listen.empty() || port == usual.npos) return;
  if (is_number(listen)) listen.insert(0, usual, 0, port + 1);
  else if (!runtime::split_host_port(listen).port) listen.append(usual, port);
}

}  // namespace

void read_as_meant(Settings& settings, const Settings& defaults) {
  if (settings.smtp.encryption == "starttls") settings.smtp.encryption = "tls";
  for (auto& [name, action] : settings.actions) resolve_source_paths(action.from);
  for (auto& [name, action] : settings.actions) {
    join_hosts(action.from);
    join_hosts(action.to);
  }
  join_hosts(settings.alerts.to);
  settings.each_transport([&defaults]<class Transport>(Transport& transport) {
    const auto& usual = static_cast<const Transport&>(defaults).listen();
    complete(transport.listen(), usual.empty() ? defaults.http.listen : usual);
  });
}

}  // namespace flexi::apps
