// SPDX-License-Identifier: Apache-2.0
#include "transports/nats/calls.hpp"

#include <openssl/sha.h>

#include <array>

#include "core/random.hpp"
#include "runtime/text/hex.hpp"
#include "transports/nats/inbox.hpp"

namespace flexi::transports::nats {

using namespace std::chrono_literals;
using core::Result;

namespace {

std::string inbox_of(std::span<const std::uint8_t> bytes) {
  return "_INBOX.flexiconnect-" + runtime::to_hex(bytes.first(16));
}

}  // namespace

std::string new_inbox() {
  std::array<std::uint8_t, 16> random{};
  core::fill_random(random);
  return inbox_of(random);
}

std::string inbox_of_process(std::string_view process_key) {
  std::array<std::uint8_t, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(process_key.data()), process_key.size(), digest.data());
  return inbox_of(digest);
}

Result<Server> server_of(std::string_view url) {
  FLEXI_TRY(const auto endpoint, Endpoint::parse(url));
  if (endpoint.scheme != "nats" && endpoint.scheme != "natss")
    return core::invalid_argument("an endpoint must be nats://host:port/subject, not \"" + endpoint.name + "\"");
  if (endpoint.hosts.empty()) return endpoint.wrong("names no server: write nats://host:4222/flexi.logger");
  if (!drivers::nats::libnats.is_there())
    return endpoint.wrong("needs a library that is not installed: apt install libnats" FLEXI_LIBNATS_VERSION);
  CommonOptions options;
  FLEXI_TRY(endpoint.read_options([&options](runtime::OptionVisitor& v) { options.LoginOptions::describe(v); }));
  return Server::of(endpoint, std::move(options), Server::Subject::one);
}

Result<void> check_calls_address(std::string_view url) {
  FLEXI_TRY(server_of(url));
  return core::ok();
}

void NatsServerOptions::describe(runtime::OptionVisitor& v) {
  v.field("listen", listen,
          "Subject to receive calls on, e.g. nats://host:4222/flexi.logger; processes with the same subject share its "
          "calls; empty: none",
          {.audience = runtime::kEveryday});
  v.field("max_payload_bytes", max_payload_bytes, "Largest payload; a larger one is refused",
          {.least = 1, .most = 1 << 28});
  v.field("max_calls", max_calls, "Calls that may run at once, per core; one more is refused with 429",
          {.least = 1, .most = 1'000'000});
  v.field("default_timeout", default_timeout, "Time-out of a call that has no timeout_ms", {.least = 1ms, .most = 24h});
  v.field("max_timeout", max_timeout, "Longest time-out that timeout_ms may ask for", {.least = 1ms, .most = 24h});
}

runtime::Problems NatsServerOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (auto address = check_calls_address(listen); !address) problems.push_back({"listen", address.error().message});
  return problems;
}

void NatsClientOptions::describe(runtime::OptionVisitor& v) {
  v.field("max_calls", max_calls, "Pending calls to one service; one more is refused with 429",
          {.least = 1, .most = 1'000'000});
}

}  // namespace flexi::transports::nats
