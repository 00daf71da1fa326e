// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/opensearch/operation.hpp"
#include "connectors/opensearch/responses.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "drivers/http/client.hpp"

namespace flexi::connectors::opensearch {

inline constexpr std::string_view kIndexNotFound = "index_not_found_exception";  ///< as Error::code

/// The REST API of a cluster. After a failure, the next request goes to the next host.
/// Lifetime/threads: one thread at a time
class Server {
 public:
  Server(const drivers::Endpoint& endpoint, const Options& options);

  /// Checks the address and the login.
  /// @return "version 2.19.6", if the login may ask
  core::Result<std::string> probe();
  core::Result<std::vector<ItemResult>> bulk(std::string_view body, std::size_t operations);
  /// The stored document of each operation, as parse_sources().
  core::Result<std::vector<std::string>> read_documents(std::span<Operation* const> operations);
  /// Some documents of an index, including the latest writes. Empty: it has none, or does not exist.
  core::Result<std::vector<Hit>> list_some(std::string_view index);
  core::Result<std::string> get(const std::string& target) { return call("GET", target); }
  core::Result<std::string> post(const std::string& target, std::string_view body) {
    return call("POST", target, body);
  }
  core::Result<std::string> put(const std::string& target, std::string_view body) { return call("PUT", target, body); }
  /// Creates a missing index or data stream if a first document would, with the same rights and templates.
  core::Result<void> auto_create(std::string_view index);
  void disconnect() { client_.reset(); }

 private:
  core::Result<std::string> call(const char* method, const std::string& target, std::string_view body = {},
                                 const char* type = "application/json");

  std::vector<std::string> urls_;
  std::string authorization_, bulk_target_;
  const drivers::http::ClientOptions client_options_;
  std::optional<drivers::http::Client> client_;
};

}  // namespace flexi::connectors::opensearch
