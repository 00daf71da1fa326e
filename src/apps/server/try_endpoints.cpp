// SPDX-License-Identifier: Apache-2.0
#include "apps/server/try_endpoints.hpp"

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <future>
#include <optional>
#include <thread>

#include "apps/flows/endpoints.hpp"
#include "apps/flows/service_address.hpp"
#include "runtime/net/address.hpp"

namespace flexi::apps {

namespace asio = boost::asio;
using core::Result;
using drivers::Endpoint;
using std::chrono::milliseconds;

namespace {

using Found = Result<std::string>;

/// Whether anybody listens at the address of a service.
Found knock(const Endpoint& service, milliseconds patience) {
  const auto scheme = core::scheme_of(service.scheme + "://");
  if (!scheme || service.hosts.empty()) return core::unimplemented(service.name + " can't be tested");
  FLEXI_TRY(const auto peer, runtime::net::parse_authority(service.hosts.front(), scheme->port));
  asio::io_context context;
  asio::ip::tcp::resolver resolver(context);
  asio::ip::tcp::socket socket(context);
  std::optional<boost::system::error_code> ended;
  resolver.async_resolve(peer.host, std::to_string(peer.port), [&](boost::system::error_code failed, const auto& addresses) {
    if (failed) ended = failed;
    else asio::async_connect(socket, addresses, [&ended](boost::system::error_code refused, const auto&) { ended = refused; });
  });
  context.run_for(patience);
  if (!ended) return core::deadline_exceeded(service.name + " does not answer");
  if (*ended) return core::unavailable(service.name + " can't be reached: " + ended->message());
  return std::string();
}

Found look_at_source(const std::string& url) {
  FLEXI_TRY(auto opened, open_source(url));
  return opened.source->probe();
}

Found look_at_destination(const std::string& url, milliseconds patience) {
  FLEXI_TRY(auto destination, check_destination(url));
  if (destination) return destination->probe();
  FLEXI_TRY(const auto service, Endpoint::parse(url));
  FLEXI_TRY(const auto address, ServiceAddress::of(url));
  auto found = knock(service, patience);
  if (!found) found.error().message = address.secrets.hide(found.error().message);
  return found;
}

}  // namespace

std::vector<Tried> try_endpoints(const services::broker::CustomActions& actions, milliseconds patience) {
  const auto until = std::chrono::steady_clock::now() + patience;
  std::vector<Tried> all;
  std::vector<std::future<Found>> answers;
  const auto begin = [&](const std::string& path, const std::vector<runtime::NamedAddress>& entries, auto look) {
    for (auto& entry : entries) {
      const auto& url = entry.url;
      const auto endpoint = Endpoint::parse(url);
      if (!endpoint || (endpoint.value().scheme == "amqp" && endpoint.value().hosts.empty())) continue;  // a consumer of the queue's
      std::packaged_task<Found()> task([url, look] { return look(url); });
      all.push_back({path, endpoint.value().name, core::deadline_exceeded(endpoint.value().name + " has not answered in time")});
      answers.push_back(task.get_future());
      std::thread(std::move(task)).detach();
    }
  };
  const auto to_destination = [patience](const std::string& url) { return look_at_destination(url, patience); };
  for (auto& [name, action] : actions) {
    begin("actions." + name + ".from", action.from, look_at_source);
    begin("actions." + name + ".to", action.to, to_destination);
    begin("actions." + name + ".url", runtime::unnamed_addresses(action.url), to_destination);
  }
  for (std::size_t i = 0; i < all.size(); ++i)
    if (answers[i].wait_until(until) == std::future_status::ready) all[i].found = answers[i].get();
  return all;
}

}  // namespace flexi::apps
