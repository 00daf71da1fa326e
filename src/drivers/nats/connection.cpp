// SPDX-License-Identifier: Apache-2.0
#include "drivers/nats/connection.hpp"

#include <unistd.h>

#include <algorithm>

#include "runtime/text/text_file.hpp"

namespace flexi::drivers::nats {

using core::Result;

namespace {

constexpr std::int64_t kConnectMilliseconds = 1'500, kAnswerMilliseconds = 1'500, kWriteMilliseconds = 3'000, kPingMilliseconds = 5'000;

using Options = std::unique_ptr<natsOptions, Destroy<natsOptions_Destroy>>;

/// What is wrong with it; empty: nothing. Source: https://docs.nats.io/nats-concepts/subjects
std::string problem_of(std::string_view subject, Server::Subject kind) {
  if (subject.empty()) return "names no subject: write nats://host:4222/orders.new";
  for (std::size_t begin = 0, end = 0; end < subject.size(); begin = end + 1) {
    end = std::min(subject.find('.', begin), subject.size());
    const auto token = subject.substr(begin, end - begin);
    const bool last = end == subject.size();
    if (token.empty() || subject.ends_with('.')) return "has a subject with an empty part between its dots";
    if (std::any_of(token.begin(), token.end(), [](unsigned char c) { return c <= ' ' || c == 0x7f; })) return "has a subject with a blank in it";
    if (token == "*" || token == ">") {
      if (kind == Server::Subject::one) return "is a pattern: messages go to one subject, without * and >";
      if (token == ">" && !last) return "has a subject with > before its end";
    }
  }
  return {};
}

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
  for (auto& url : server.urls) urls.push_back(url.c_str());
  const auto& own = server.options;
  const auto& tls = own.files;
  natsStatus status = NATS_OK;
  const auto set = [&status](auto& function, auto... arguments) {
    if (status == NATS_OK) status = function(arguments...);
  };
  set(natsOptions_SetServers, made, urls.data(), static_cast<int>(urls.size()));
  set(natsOptions_SetName, made, "flexiconnect");
  set(natsOptions_SetTimeout, made, std::max<std::int64_t>(kConnectMilliseconds / static_cast<std::int64_t>(urls.size()), 250));
  set(natsOptions_SetWriteDeadline, made, kWriteMilliseconds);
  set(natsOptions_SetPingInterval, made, kPingMilliseconds);
  set(natsOptions_SetAllowReconnect, made, false);
  if (!server.password.empty()) set(natsOptions_SetUserInfo, made, server.user.c_str(), server.password.c_str());
  else if (!server.user.empty()) set(natsOptions_SetToken, made, server.user.c_str());
  if (!own.credentials_file.empty()) set(natsOptions_SetUserCredentialsFromFiles, made, own.credentials_file.c_str(), nullptr);
  if (server.secure) {
    set(natsOptions_SetSecure, made, true);
    if (!tls.ca_file.empty()) set(natsOptions_LoadCATrustedCertificates, made, tls.ca_file.c_str());
    if (!tls.certificate_file.empty()) set(natsOptions_LoadCertificatesChain, made, tls.certificate_file.c_str(), tls.key_file.c_str());
    if (!tls.verify) set(natsOptions_SkipServerVerification, made, true);
  }
  if (status != NATS_OK) return core::invalid_argument(server.name + ": " + last_error(status));
  return options;
}

}  // namespace

Result<Server> Server::of(const Endpoint& endpoint, CommonOptions options, Subject subject) {
  if (!libnats.is_there()) return endpoint.wrong("needs a library that is not installed: apt install libnats3.4");
  if (auto problem = problem_of(endpoint.path, subject); !problem.empty()) return endpoint.wrong(problem);
  Server server{.name = endpoint.name, .user = endpoint.user, .password = endpoint.password, .secure = endpoint.scheme == "natss", .subject = endpoint.path};
  for (auto& host : endpoint.hosts_or("localhost", 4222)) server.urls.push_back("nats://" + host);
  if (auto problem = options.problem(server.secure); !problem.empty()) return endpoint.wrong(problem);
  if (auto& file = options.credentials_file; !file.empty()) {
    file = runtime::expand_home(file);
    if (::access(file.c_str(), R_OK) != 0) return endpoint.wrong("credentials_file " + file + " can't be read");
  }
  server.options = std::move(options);
  return server;
}

Result<Connection> Connection::open(const Server& server) {
  FLEXI_TRY(auto options, options_of(server));
  Connection connection(server, nullptr, nullptr);
  natsConnection* client = nullptr;
  if (const auto status = natsConnection_Connect(&client, options.get()); status != NATS_OK) return connection.error_of(status);
  connection.client_.reset(client);
  jsOptions patience;
  jsOptions_Init(&patience);
  patience.Wait = kAnswerMilliseconds;
  jsCtx* jetstream = nullptr;
  if (const auto status = natsConnection_JetStream(&jetstream, client, &patience); status != NATS_OK) return connection.error_of(status);
  connection.jetstream_.reset(jetstream);
  return connection;
}

Result<std::string> Connection::find_stream(const std::string& known) const {
  const auto& wanted = server_->options.stream;
  if (server_->options.is_core()) return std::string();
  if (!wanted.empty()) return wanted;
  jsOptions filter;
  jsOptions_Init(&filter);
  filter.Stream.Info.SubjectsFilter = server_->subject.c_str();
  jsStreamNamesList* made = nullptr;
  jsErrCode code{};
  const auto status = js_StreamNames(&made, jetstream(), &filter, &code);
  const std::unique_ptr<jsStreamNamesList, Destroy<jsStreamNamesList_Destroy>> names(made);
  if (status == NATS_OK && names->Count > 1)
    return core::invalid_argument(server_->name + " has subjects of several streams: name one of them, ?stream=" + names->List[0]);
  if (status == NATS_OK) return std::string(names->List[0]);
  const bool none = status == NATS_NOT_FOUND || status == NATS_NO_RESPONDERS || code == JSNotEnabledForAccountErr || code == JSNotEnabledErr;
  if (!none) return error_of(status);
  if (!known.empty()) return core::not_found(server_->name + " was a subject of the stream " + known + ", which is gone: make it anew, or write ?stream=none");
  return std::string();
}

Result<std::string> Connection::look(const Server& server) {
  FLEXI_TRY(const auto connection, open(server));
  FLEXI_TRY(const auto stream, connection.find_stream({}));
  if (stream.empty()) return std::string("core NATS: who is away misses messages");
  FLEXI_TRY(connection.info_of(stream));
  return "stream " + stream;
}

Result<StreamInfo> Connection::info_of(const std::string& stream) const {
  jsStreamInfo* made = nullptr;
  const auto status = js_GetStreamInfo(&made, jetstream(), stream.c_str(), nullptr, nullptr);
  if (status == NATS_NOT_FOUND) return core::not_found(server_->name + ": there is no stream " + stream);
  if (status != NATS_OK) return error_of(status);
  return StreamInfo(made);
}

Result<MessageData> Connection::data_of(natsMsg& message) const {
  jsMsgMetaData* made = nullptr;
  if (const auto status = natsMsg_GetMetaData(&made, &message); status != NATS_OK) return error_of(status);
  return MessageData(made);
}

Result<void> Connection::flush(std::chrono::milliseconds patience) const {
  const auto status = natsConnection_FlushTimeout(client(), std::max<std::int64_t>(patience.count(), 1));
  if (status != NATS_OK) return error_of(status);
  const char* refusal = nullptr;
  if (natsConnection_GetLastError(client(), &refusal) != NATS_NOT_PERMITTED) return core::ok();
  return core::permission_denied(server_->name + " does not let this login do that: " + refusal);
}

core::Error Connection::error_of(natsStatus status) const {
  const char* refusal = nullptr;
  if (client_ && natsConnection_GetLastError(client(), &refusal) == NATS_NOT_PERMITTED)
    return core::permission_denied(server_->name + " does not let this login do that: " + refusal);
  const auto because = last_error(status);
  switch (status) {
    case NATS_CONNECTION_AUTH_FAILED: return core::permission_denied(server_->name + " refuses the login: " + because);
    case NATS_MAX_PAYLOAD: return core::invalid_argument(server_->name + " takes no message as large as this: " + because);
    case NATS_NO_SERVER_SUPPORT: return core::invalid_argument(server_->name + " takes no headers: " + because);
    case NATS_NO_SERVER: return core::unavailable(server_->name + " can't be reached: " + because);
    default: return core::unavailable(server_->name + ": " + because);
  }
}

}  // namespace flexi::drivers::nats
