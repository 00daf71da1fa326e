// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::mysql {

/// Translates the options that hosting providers print for other clients, and removes those that ask for what we do
/// anyway.
inline drivers::Endpoint with_own_option_names(drivers::Endpoint endpoint) {
  constexpr std::pair<std::string_view, std::string_view> kModes[] = {
      {"ssl-mode=disabled", "disable"},
      {"ssl-mode=preferred", "prefer"},
      {"ssl-mode=required", "require"},
      {"ssl-mode=verify_identity", "verify-full"},
      {"sslaccept=strict", "verify-full"}};
  std::erase_if(endpoint.options, [](const auto& option) {
    return option.first == "reconnect" || (option.first == "charset" && option.second == "utf8mb4");
  });
  for (auto& option : endpoint.options) {
    const auto written = option.first + "=" + runtime::in_lower_case(option.second);
    for (const auto& [foreign, mode] : kModes)
      if (written == foreign) option = {"sslmode", std::string(mode)};
    if (option.first == "ssl-ca") option.first = "sslrootcert";
  }
  return endpoint;
}

}  // namespace flexi::connectors::mysql
