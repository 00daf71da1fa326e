// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the program makes of an address. record_addresses.py compiles this with a released version too.

#include <boost/json/object.hpp>
#include <boost/json/value_from.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "apps/copy/copy_folder.hpp"
#include "apps/flows/addresses/service_address.hpp"
#include "apps/flows/endpoints.hpp"

namespace flexi::tests {

/// Sets what the addresses refer to.
/// @param folder is empty, and becomes the working directory
inline void prepare_for_addresses(const std::string& folder) {
  std::filesystem::current_path(folder);
  std::filesystem::create_directory("secrets");
  std::ofstream("secrets/password") << "from/a:file\n";
  ::setenv("HOME", "/nonexistent/home", 1);
  ::setenv("SECRET", "p@ss/w:rd?#&% +", 1);
  ::setenv("SERVER", "Far.test:7000", 1);
  ::setenv("WORD", "orders", 1);
  ::setenv("API", "https://me:pw@api.test/v1", 1);
}

inline std::string without_working_directory(std::string text) {
  const auto folder = std::filesystem::current_path().string();
  if (const auto at = text.find(folder); at != text.npos) text.replace(at, folder.size(), "$PWD");
  return text;
}

/// Ids are derived from `canonical`. Consumer groups, sessions and slots are named after the action or `copy_folder`,
/// `path` and `options`.
/// @return nothing if the address is refused
inline boost::json::object address_facts(const std::string& url) {
  boost::json::object facts;
  if (apps::open_source(url)) facts["source"] = true;
  if (const auto destination = apps::check_destination(url))
    facts["destination"] = destination.value() ? "connector" : "service";
  if (facts.empty()) return facts;

  const auto endpoint = drivers::Endpoint::parse(url).value();
  facts["user"] = endpoint.user;
  facts["password"] = endpoint.password;
  facts["hosts"] = boost::json::value_from(endpoint.hosts_or("localhost", 1));
  facts["path"] = endpoint.path;
  if (facts.contains("destination") && facts["destination"] == "service") {
    const auto service = apps::ServiceAddress::of(url).value();
    facts["dialled"] = service.url;
    facts["secrets"] = boost::json::value_from(service.secrets.values);
  } else {
    facts["options"] = boost::json::value_from(endpoint.options);
  }

  services::broker::CustomActionOptions copy;
  copy.from.push_back({.url = url});
  copy.to.push_back({.url = "-"});
  const auto identity = apps::identities_of("orders", copy.from).front();
  facts["kind"] = identity.kind;
  facts["canonical"] = without_working_directory(identity.address);
  facts["base"] = without_working_directory(identity.base);
  facts["display"] = identity.display;
  facts["plain_display"] = identity.plain_display;
  facts["label"] = identity.label;
  facts["queue"] = apps::identities_of("orders", copy.from, apps::Buffer::rabbitmq).front().label;
  // Claiming one syncs the disk, and its name depends only on `plain_display`.
  constexpr std::size_t kFolderSampling = 8;
  if (facts.contains("source") && url.size() % kFolderSampling == 0) {
    facts["copy_folder"] = apps::claim_copy_folder("data", copy).value();
    std::filesystem::remove_all("data/copies");
  }
  return facts;
}

}  // namespace flexi::tests
