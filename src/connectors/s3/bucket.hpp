// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "connectors/s3/address.hpp"
#include "connectors/s3/signature.hpp"
#include "drivers/http/client.hpp"

namespace flexi::connectors::s3 {

using Cancelled = std::function<bool()>;

struct Call {
  std::string method = "GET";
  std::string key{};  ///< empty: the bucket
  Fields query{}, headers{};
  drivers::http::BodyReader body{};
  bool streams = false;   ///< as Client::open()
  Cancelled cancelled{};  ///< null: it gets five seconds
};

/// Signs and sends requests. Errors begin with the address.
/// Lifetime/threads: any thread; each has its own client
class Bucket {
 public:
  explicit Bucket(Address address) : address_(std::move(address)) {}

  const Address& address() const { return address_; }
  std::unique_ptr<drivers::http::Client> make_client() const;
  /// Any status is a Response.
  core::Result<drivers::http::Response> send(drivers::http::Client& client, Call call);
  /// Asks for an object's first byte, because the answer to HEAD has no error code. An empty object gives 416.
  core::Result<drivers::http::Response> inspect(drivers::http::Client& client, const std::string& key,
                                                Cancelled cancelled = {});
  /// @param permission that the request needed: "s3:GetObject"
  /// @param name of the object; empty: the address
  core::Error error_of(const drivers::http::Response& response, const std::string& permission,
                       const std::string& name = {}) const;

 private:
  core::Result<Credentials> credentials(const Cancelled& cancelled);
  core::Result<drivers::http::Response> send_signed(drivers::http::Client& client, Call call);

  const Address address_;
  std::mutex mutex_;  ///< the members below
  Credentials credentials_;
  std::chrono::steady_clock::time_point reload_at_{};
};

/// "NoSuchKey"; empty after a success.
std::string error_code(const drivers::http::Response& response);

}  // namespace flexi::connectors::s3
