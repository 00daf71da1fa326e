// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/address.hpp"

#include <algorithm>

#include "runtime/config/typed_values.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/query.hpp"

namespace flexi::connectors::mongodb {

namespace {

// The driver ignores an option that it does not know, so a misspelt one would go unnoticed.
constexpr std::string_view kDriverOptionPrefixes[] = {
    "auth",
    "tls",
    "ssl",
    "replicaset",
    "directconnection",
    "appname",
    "compressors",
    "zlibcompression",
    "srv",
    "loadbalanced",
    "connecttimeoutms",
    "sockettimeoutms",
    "serverselection",
    "heartbeatfrequencyms"};
// Common in connection strings. Reads always use the primary, writes wait for the majority, there is no pool, and UUIDs
// keep their bytes.
constexpr std::string_view kOverriddenOptions[] = {
    "w",
    "journal",
    "retrywrites",
    "retryreads",
    "readpreference",
    "maxpoolsize",
    "minpoolsize",
    "maxidletimems",
    "maxlifetimems",
    "maxconnecting",
    "waitqueuetimeoutms",
    "waitqueuemultiple",
    "uuidrepresentation",
    "wtimeoutms",
    "timeoutms",
    "readconcernlevel",
    "readpreferencetags",
    "maxstalenessseconds",
    "localthresholdms",
    "servermonitoringmode"};

}  // namespace

core::Result<Address> Address::of(drivers::Endpoint endpoint, const runtime::Describe& describe) {
  std::string query;
  std::erase_if(endpoint.options, [&query](const auto& option) {
    const auto key = runtime::in_lower_case(option.first);
    const bool is_drivers =
        std::ranges::any_of(kDriverOptionPrefixes, [&key](auto prefix) { return key.starts_with(prefix); });
    if (is_drivers) runtime::append_parameter(query, key, option.second);
    return is_drivers || std::ranges::count(kOverriddenOptions, key) > 0;
  });
  FLEXI_TRY(describe ? endpoint.read_options(describe) : core::ok());
  const auto slash = std::min(endpoint.path.find('/'), endpoint.path.size());
  Address address{endpoint.name, endpoint.scheme + "://", endpoint.path.substr(0, slash),
                  endpoint.path.substr(std::min(slash + 1, endpoint.path.size()))};
  if (address.database.empty() || address.database.find_first_of(". \"$") != std::string::npos ||
      endpoint.path.contains('\0'))
    return endpoint.wrong("names no database: write mongodb://user:password@host/database/collection");
  if (!endpoint.user.empty())
    address.uri += runtime::percent_encode(endpoint.user) +
                   (endpoint.password.empty() ? "" : ":" + runtime::percent_encode(endpoint.password)) + "@";
  for (const auto& host : endpoint.hosts) address.uri += host + (&host == &endpoint.hosts.back() ? "" : ",");
  address.uri += (endpoint.hosts.empty() ? "localhost/" : "/") + runtime::percent_encode(address.database) + query;
  auto hosts = endpoint.hosts_or("localhost", 27017);
  std::ranges::sort(hosts);
  for (const auto& host : hosts) address.hosts.append(address.hosts.empty() ? "" : ",").append(host);
  return address;
}

}  // namespace flexi::connectors::mongodb
