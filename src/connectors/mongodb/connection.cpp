// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/connection.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "connectors/mongodb/side_session.hpp"
#include "drivers/mongo/libmongoc.hpp"
#include "runtime/async/side_requests.hpp"
#include "runtime/async/slow_call.hpp"
#include "runtime/url/query.hpp"

namespace flexi::connectors::mongodb {

using core::Result;
using std::chrono::milliseconds;
using namespace drivers::mongo;

namespace {

constexpr milliseconds kConnectTimeout{3'000}, kMaxServerTimeout{std::numeric_limits<std::int32_t>::max()};
constexpr std::int32_t kBatchDocuments = 4096;

core::Error driver_error(const std::string& name, const bson_error_t& error) {
  const std::string words = error.message;
  if (words.contains("uthentication failed") || error.domain == MONGOC_ERROR_SCRAM)
    return core::permission_denied(
        name + ": the server refuses the login. If the user is defined in the database admin, add ?authSource=admin",
        words);
  if (error.domain == MONGOC_ERROR_SERVER_SELECTION)
    return core::unavailable(name + " can't be reached, or has no primary", words);
  auto failure = error.domain == MONGOC_ERROR_STREAM
                     ? core::unavailable(name + ": the connection broke or timed out", words)
                     : core::unavailable(name + ": " + words);
  if (error.domain == MONGOC_ERROR_SERVER && error.code == codes::kUnauthorized)
    failure.kind = core::ErrorKind::permission_denied;
  failure.sent = core::Sent::maybe;
  return failure;
}

}  // namespace

struct Connection::Impl {
  std::string name, database, application;
  milliseconds timeout;
  std::unique_ptr<mongoc_client_t, Destroy<mongoc_client_destroy>> client{};
  std::unique_ptr<mongoc_client_session_t, Destroy<mongoc_client_session_destroy>> session{};
  Document options{};      ///< the session and the server, which a cursor requires to stay the same
  std::string election{};  ///< the primary's electionId at the last write; empty: unknown, or the server has none
  bool has_unconfirmed = false;
  std::int64_t transaction = 0;
  std::string uri{}, host{};
  std::optional<SessionId> watched{};  ///< none: the server has no sessions, or it is a side connection
  milliseconds socket_timeout{};       ///< 0: there is none

  runtime::LockCheck lock_check() const {
    return [session = *watched] { return find_awaited_lock(session); };
  }
  bool kill() const {
    return runtime::start_side_request(runtime::SideRequest::cancel, [id = *watched] { kill_session(id); });
  }
};

Connection::Connection(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Connection::~Connection() = default;

Result<std::unique_ptr<Connection>> Connection::open(const Address& address, milliseconds timeout) {
  start_driver();
  bson_error_t error{};
  const std::unique_ptr<mongoc_uri_t, Destroy<mongoc_uri_destroy>> uri(mongoc_uri_new_with_error(address.uri.c_str(),
                                                                                                 nullptr));
  // The driver's words may contain the password.
  if (!uri) return core::invalid_argument(address.name + ": a host or a connection option is not valid");
  for (const auto& [option, time] : {std::pair(MONGOC_URI_SOCKETTIMEOUTMS, timeout),
                                     {MONGOC_URI_CONNECTTIMEOUTMS, kConnectTimeout},
                                     {MONGOC_URI_SERVERSELECTIONTIMEOUTMS, kConnectTimeout}})
    if (!mongoc_uri_has_option(uri.get(), option))
      mongoc_uri_set_option_as_int32(uri.get(), option, static_cast<std::int32_t>(time.count()));
  if (!mongoc_uri_has_option(uri.get(), MONGOC_URI_APPNAME)) mongoc_uri_set_appname(uri.get(), "flexiconnect");

  auto impl = std::make_unique<Impl>(Impl{address.name, address.database, mongoc_uri_get_appname(uri.get()), timeout});
  impl->client.reset(mongoc_client_new_from_uri_with_error(uri.get(), &error));
  if (!impl->client) return driver_error(address.name, error);
  mongoc_client_set_error_api(impl->client.get(), MONGOC_ERROR_API_VERSION_2);
  const std::unique_ptr<mongoc_server_description_t, Destroy<mongoc_server_description_destroy>>
      server(mongoc_client_select_server(impl->client.get(), /*for_writes=*/true, nullptr, &error));
  if (!server) return driver_error(address.name, error);
  impl->options.int32("serverId", static_cast<std::int32_t>(mongoc_server_description_id(server.get())));
  impl->uri = address.uri;
  impl->host = mongoc_server_description_host(server.get())->host_and_port;
  impl->session.reset(mongoc_client_start_session(impl->client.get(), nullptr, nullptr));
  if (impl->session) mongoc_client_session_append(impl->session.get(), impl->options.get(), nullptr);
  impl->socket_timeout = milliseconds(mongoc_uri_get_option_as_int32(uri.get(), MONGOC_URI_SOCKETTIMEOUTMS, 0));
  std::unique_ptr<Connection> connection(new Connection(std::move(impl)));
  connection->start_watching(address);
  return connection;
}

void Connection::start_watching(const Address& address) {
  if (!impl_->session) return;
  const void* unaligned = mongoc_client_session_get_lsid(impl_->session.get());  // see Document::get()
  const auto* lsid = static_cast<const bson_t*>(unaligned);
  impl_->watched = {.server = address, .lsid = {reinterpret_cast<const char*>(bson_get_data(lsid)), lsid->len}};
  impl_->watched->server.uri = direct_uri();
}

void Connection::stop_watching() { impl_->watched.reset(); }

std::string Connection::application() const { return impl_->application; }

std::string Connection::direct_uri() const {
  const auto given = std::string_view(impl_->uri).substr(impl_->uri.find("://") + 3);
  const auto login = given.substr(0, given.find('@') + 1);
  auto direct = "mongodb://" + std::string(login) + impl_->host + "/";
  auto query = given.substr(std::min(given.find('?'), given.size() - 1) + 1);
  for (char separator = '?'; const auto option = runtime::take_parameter(query);)
    if (!option->name.starts_with("srv") && option->name != "ssl")
      direct.append(1, std::exchange(separator, '&')).append(option->text);
  const auto set = [&direct](auto name, auto value) { direct = runtime::with_parameter(direct, name, value); };
  // This one has our defaults, and the options that mongodb+srv:// has found in DNS.
  const auto* resolved = mongoc_client_get_uri(impl_->client.get());
  const bool is_balanced = mongoc_uri_get_option_as_bool(resolved, MONGOC_URI_LOADBALANCED, false);
  set(is_balanced ? MONGOC_URI_LOADBALANCED : MONGOC_URI_DIRECTCONNECTION, "true");
  set(MONGOC_URI_TLS, mongoc_uri_get_tls(resolved) ? "true" : "false");
  set(MONGOC_URI_APPNAME, impl_->application);
  if (!login.empty()) set(MONGOC_URI_AUTHSOURCE, mongoc_uri_get_auth_source(resolved));
  for (const auto* name :
       {MONGOC_URI_SOCKETTIMEOUTMS, MONGOC_URI_CONNECTTIMEOUTMS, MONGOC_URI_SERVERSELECTIONTIMEOUTMS})
    set(name, std::to_string(mongoc_uri_get_option_as_int32(resolved, name, 0)));
  return direct;
}

Result<Document> Connection::run(const Document& command) { return run_on(impl_->database.c_str(), command); }

Result<Document> Connection::run_on(const char* database, const Document& command) {
  bson_t reply;
  bson_error_t error{};
  // Killing an index build would undo it, whereas the next attempt finds the index.
  const bool is_watched = impl_->watched && command.view().first().name() != "createIndexes";
  bool is_killed = false;
  const auto kill = [this, &is_killed] { is_killed = is_killed || impl_->kill(); };
  std::optional<runtime::BlockedCall> call;
  if (is_watched) call.emplace([this] { return impl_->lock_check(); }, kill);
  const bool done = mongoc_client_command_with_opts(impl_->client.get(), database, command.get(), nullptr,
                                                    impl_->options.get(), &reply, &error);
  const auto lock = call ? call->end() : std::string();
  Document copy(View{{reinterpret_cast<const char*>(bson_get_data(&reply)), reply.len}});
  bson_destroy(&reply);
  code_ = !done && error.domain == MONGOC_ERROR_SERVER ? static_cast<int>(error.code) : 0;
  if (done) return copy;
  auto failure = driver_error(impl_->name, error);
  if (is_watched && error.domain == MONGOC_ERROR_STREAM) kill();
  if (!lock.empty()) failure.message += ": " + lock;
  return failure;
}

Result<Document> Connection::write(Document command, bool durable) {
  return write_on(impl_->database.c_str(), std::move(command), durable);
}

Result<Document> Connection::write_on(const char* database, Document command, bool durable) {
  // The driver reconnects silently, and mongos hides a failover. Only an unchanged electionId shows that earlier writes
  // were not rolled back.
  durable = durable || impl_->election.empty();
  const auto concern = durable ? majority_concern(impl_->timeout) : std::move(Document().int32("w", 1));
  // The server continues a write whose client was killed.
  const auto name = command.view().first().name();
  const bool writes_documents = name == "insert" || name == "update" || name == "delete";
  if (writes_documents && impl_->socket_timeout.count() > 0)
    command.int64("maxTimeMS", std::min(2 * impl_->socket_timeout, kMaxServerTimeout).count());
  FLEXI_TRY(auto reply, run_on(database, command.document("writeConcern", concern)));
  const auto id = reply.view()["electionId"];
  const auto election = id ? id_bytes(id) : std::string();
  const bool is_new_primary = std::exchange(impl_->election, election) != election;
  const bool may_have_lost = std::exchange(impl_->has_unconfirmed, !durable) && is_new_primary;
  if (!may_have_lost && !reply.view()["writeConcernError"]) return reply;
  auto error = core::unavailable(impl_->name + (may_have_lost ? ": an election may have rolled back the last writes"
                                                              : ": the majority has not confirmed the write in time"));
  error.sent = core::Sent::maybe;
  return error;
}

Result<Document> Connection::write_all(Document command) {
  FLEXI_TRY(auto reply, write(std::move(command), true));
  const auto failure = reply.view()["writeErrors"]["0"];
  if (!failure) return reply;
  code_ = static_cast<int>(failure["code"].integer());
  return core::unavailable(impl_->name + ": " + std::string(failure["errmsg"].bytes()));
}

Result<Document> Connection::write_atomically(std::span<Document> commands) {
  const auto in_transaction = [number = ++impl_->transaction](Document& command) -> Document& {
    return command.int64("txnNumber", number).boolean("autocommit", false);
  };
  commands.front().boolean("startTransaction", true);
  for (auto& command : commands) {
    FLEXI_TRY(auto reply, run(in_transaction(command)));
    if (reply.view()["writeErrors"]) return reply;  // the server has aborted the transaction
  }
  Document commit;
  commit.int32("commitTransaction", 1).document("writeConcern", Document().text("w", "majority").boolean("j", true));
  FLEXI_TRY(auto reply, run_on("admin", in_transaction(commit)));
  if (reply.view()["writeConcernError"])
    return core::unavailable(impl_->name + ": the majority has not confirmed the transaction");
  return reply;
}

bool Connection::has_unconfirmed_writes() const { return impl_->has_unconfirmed; }

Document Connection::own_writes_concern() const {
  Document concern;
  concern.text("level", "local");
  // With any afterClusterTime, a read waits for the prepared transactions that have written its documents.
  if (awaits_commits_) concern.timestamp("afterClusterTime", std::uint64_t{1} << 32);
  return concern;
}

Cursor::~Cursor() {
  if (id_ != 0)
    (void)connection_.run(Document().text("killCursors", collection_).array("cursors", Document().int64("0", id_)));
}

Result<void> Cursor::take(const Document& command) {
  id_ = 0;
  FLEXI_TRY(reply_, connection_.run(command));
  id_ = state()["id"].integer();
  const auto place = state()["ns"].bytes();
  collection_ = place.substr(place.find('.') + 1);
  return core::ok();
}

Result<void> Cursor::open(const Document& command) { return take(command); }

Result<void> Cursor::fetch(milliseconds wait) {
  Document command;
  command.int64("getMore", id_).text("collection", collection_).int32("batchSize", kBatchDocuments);
  if (wait.count() > 0) command.int64("maxTimeMS", wait.count());
  return take(command);
}

std::vector<View> Cursor::batch() const {
  return (state()["nextBatch"] ? state()["nextBatch"] : state()["firstBatch"]).view().documents();
}

Result<ServerInfo> describe_server(Connection& connection) {
  FLEXI_TRY(const auto reply, connection.run(Document().int32("isMaster", 1)));
  const auto hello = reply.view();
  return ServerInfo{.wire_version = hello["maxWireVersion"].integer(),
                    .is_replica = static_cast<bool>(hello["setName"]),
                    .is_router = hello["msg"].bytes() == "isdbgrid",
                    .has_cluster_time = static_cast<bool>(hello["$clusterTime"]),
                    .majority_time = hello["lastWrite"]["majorityOpTime"]["ts"].timestamp(),
                    .process = hello["topologyVersion"] ? id_bytes(hello["topologyVersion"]["processId"]) : ""};
}

Result<std::uint64_t> cluster_time(Connection& connection) {
  FLEXI_TRY(const auto reply, connection.run(Document().int32("ping", 1)));
  return reply.view()["operationTime"].timestamp();
}

Result<void> read_all(Connection& connection, const Document& command,
                      const std::function<void(View document)>& on_document) {
  Cursor cursor(connection);
  FLEXI_TRY(cursor.open(command));
  for (;;) {
    for (const auto document : cursor.batch()) on_document(document);
    if (!cursor.has_more()) return core::ok();
    FLEXI_TRY(cursor.fetch());
  }
}

Result<Document> find_one(Connection& connection, const std::string& collection, const Document& filter,
                          const Document& projection) {
  Document command;
  command.text("find", collection)
      .document("filter", filter)
      .document("projection", projection)
      .int32("limit", 1)
      .boolean("singleBatch", true);
  FLEXI_TRY(const auto reply, connection.run(command.document("readConcern", connection.own_writes_concern())));
  return Document(reply.view()["cursor"]["firstBatch"]["0"].view());
}

Result<std::optional<Document>> find_id(Connection& connection, const std::string& collection, const Document& filter) {
  FLEXI_TRY(auto found, find_one(connection, collection, filter, Document().int32("_id", 1)));
  return found.view().first() ? std::optional(std::move(found)) : std::nullopt;
}

Document majority_concern(milliseconds timeout) {
  return std::move(Document().text("w", "majority").boolean("j", true).int64("wtimeout", timeout.count() * 3 / 4));
}

Document update_command(const std::string& collection, const Document& entry) {
  return std::move(Document().text("update", collection).array("updates", Document().document("0", entry)));
}

Document delete_command(const std::string& collection, const Document& filter) {
  return std::move(Document()
                       .text("delete", collection)
                       .array("deletes", Document().document("0", Document().document("q", filter).int32("limit", 0))));
}

Result<void> find_by_ids(Connection& connection, const std::string& collection, const Document& ids,
                         std::uint64_t after_time,
                         const std::function<void(std::string id, View document)>& on_document) {
  if (ids.count() == 0) return core::ok();
  Document command;
  command.text("find", collection)
      .document("filter", Document().document("_id", Document().array("$in", ids)))
      .int32("batchSize", kBatchDocuments);
  if (after_time != 0)
    command.document("readConcern", Document().text("level", "majority").timestamp("afterClusterTime", after_time));
  else command.document("readConcern", connection.own_writes_concern());
  return read_all(connection, command,
                  [&on_document](View document) { on_document(id_bytes(document["_id"]), document); });
}

core::Error write_error(const Address& address, View entry) {
  // Bad values and names, validation, an immutable or invalid _id, duplicate or unindexable keys, and sizes.
  constexpr int kDocumentCodes[] = {2,  9,  14, 15,  22,  28,    40,    52,    53,    54,    56,
                                    57, 61, 66, 121, 171, 10334, 11000, 16755, 17280, 17419, 17420};
  const std::string words(entry["errmsg"].bytes());
  if (std::ranges::count(kDocumentCodes, entry["code"].integer()) > 0)
    return core::invalid_argument("the collection refuses the document: " + words);
  return core::unavailable(address.name + ": " + words);
}

}  // namespace flexi::connectors::mongodb
