// SPDX-License-Identifier: Apache-2.0
#include "drivers/nats/connection.hpp"

#include <algorithm>

namespace flexi::drivers::nats {

using core::Result;

namespace {

constexpr std::int64_t kConnectMilliseconds = 1'500, kWriteMilliseconds = 3'000, kPingMilliseconds = 5'000;

using Options = std::unique_ptr<natsOptions, Destroy<natsOptions_Destroy>>;

/// What the library says, without the place in its source: "(conn.c:773): Timeout".
std::string last_error(natsStatus status) {
  const char* text = nats_GetLastError(nullptr);
  std::string_view last = text ? text : "";
  if (const auto place = last.find("): "); last.starts_with('(') && place != last.npos) last.remove_prefix(place + 3);
  return std::string(last.empty() ? natsStatus_GetText(status) : last);
}

Result<Options> options_of(const Server& server) {
  natsOptions* made = nullptr;
  if (natsOptions_Create(&made) != NATS_OK) return core::internal("internal error", "natsOptions_Create failed");
  Options options(made);
  std::vector<const char*> urls;
  auto addresses = server.hosts;
  for (auto& address : addresses) urls.push_back(address.insert(0, "nats://").c_str());
  const auto& own = server.options;
  const auto& tls = own.files;
  natsStatus status = NATS_OK;
  const auto set = [&status](auto& function, auto... arguments) {
    if (status == NATS_OK) status = function(arguments...);
  };
  set(natsOptions_SetServers, made, urls.data(), static_cast<int>(urls.size()));
  set(natsOptions_SetName, made, "flexiconnect");
  set(natsOptions_SetTimeout, made,
      std::max<std::int64_t>(kConnectMilliseconds / static_cast<std::int64_t>(urls.size()), 250));
  set(natsOptions_SetWriteDeadline, made, kWriteMilliseconds);
  set(natsOptions_SetPingInterval, made, kPingMilliseconds);
  set(natsOptions_SetAllowReconnect, made, false);
  if (!server.password.empty()) set(natsOptions_SetUserInfo, made, server.user.c_str(), server.password.c_str());
  else if (!server.user.empty()) set(natsOptions_SetToken, made, server.user.c_str());
  if (!own.credentials_file.empty())
    set(natsOptions_SetUserCredentialsFromFiles, made, own.credentials_file.c_str(), nullptr);
  if (server.secure) {
    set(natsOptions_SetSecure, made, true);
    if (!tls.ca_file.empty()) set(natsOptions_LoadCATrustedCertificates, made, tls.ca_file.c_str());
    if (!tls.certificate_file.empty())
      set(natsOptions_LoadCertificatesChain, made, tls.certificate_file.c_str(), tls.key_file.c_str());
    if (!tls.verify) set(natsOptions_SkipServerVerification, made, true);
  }
  if (status != NATS_OK) return core::invalid_argument(server.name + ": " + last_error(status));
  return options;
}

}  // namespace

Result<Connection> Connection::open(const Server& server) {
  FLEXI_TRY(auto options, options_of(server));
  Connection connection(server);
  natsConnection* client = nullptr;
  if (const auto status = natsConnection_Connect(&client, options.get()); status != NATS_OK)
    return connection.error_of(status);
  connection.client_.reset(client);
  return connection;
}

Result<void> Connection::flush(std::chrono::milliseconds patience) const {
  const auto status = natsConnection_FlushTimeout(client(), std::max<std::int64_t>(patience.count(), 1));
  if (status != NATS_OK) return error_of(status);
  const char* refusal = nullptr;
  if (natsConnection_GetLastError(client(), &refusal) != NATS_NOT_PERMITTED) return core::ok();
  return core::permission_denied(server_->name + " denies this login permission: " + refusal);
}

core::Error Connection::error_of(natsStatus status) const {
  const char* refusal = nullptr;
  if (client_ && natsConnection_GetLastError(client(), &refusal) == NATS_NOT_PERMITTED)
    return core::permission_denied(server_->name + " denies this login permission: " + refusal);
  const auto because = last_error(status);
  switch (status) {
    case NATS_CONNECTION_AUTH_FAILED: return core::permission_denied(server_->name + " refuses the login: " + because);
    case NATS_MAX_PAYLOAD:
      return core::invalid_argument(server_->name + " does not accept a message of this size: " + because);
    case NATS_NO_SERVER_SUPPORT: return core::invalid_argument(server_->name + " does not support headers: " + because);
    case NATS_NO_SERVER: return core::unavailable(server_->name + " can't be reached: " + because);
    default: return core::unavailable(server_->name + ": " + because);
  }
}

}  // namespace flexi::drivers::nats
