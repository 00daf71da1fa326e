// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/service_links.hpp"

#include <regex>

namespace flexi::runtime {

std::vector<std::string> drop_service_links(std::map<std::string, std::string>& environment) {
  static const std::regex kOfAService("(FLEXI|MAIL)(_[A-Z0-9_]+)?_(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9_]+)?|PORT_[0-9]+_"
                                      "(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)");
  static const std::regex kPort("(FLEXI|MAIL)(_[A-Z0-9_]+)?_PORT");
  const auto is_address = [](const std::string& value) {
    return value.starts_with("tcp://") || value.starts_with("udp://") || value.starts_with("sctp://");
  };
  std::vector<std::string> names;
  for (auto& [name, value] : environment)
    if (std::regex_match(name, kOfAService) || (is_address(value) && std::regex_match(name, kPort)))
      names.push_back(name);
  for (auto& name : names) environment.erase(name);
  return names;
}

}  // namespace flexi::runtime
