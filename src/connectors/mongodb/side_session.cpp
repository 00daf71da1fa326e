// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/side_session.hpp"

#include <chrono>
#include <memory>
#include <utility>

#include "runtime/async/slow_call.hpp"
#include "runtime/url/query.hpp"

namespace flexi::connectors::mongodb {

namespace {

constexpr std::chrono::milliseconds kSideTimeout{2'000};

core::Result<std::unique_ptr<Connection>> open_side_connection(Address server) {
  server.uri = runtime::with_parameter(server.uri, "sockettimeoutms", std::to_string(kSideTimeout.count()));
  FLEXI_TRY(auto connection, Connection::open(server, kSideTimeout));
  connection->stop_watching();
  return connection;
}

/// @return the reply, whose first batch has a few fields of each
core::Result<Document> list_operations(Connection& connection, const Document& filter, bool of_all_users) {
  Document fields, stages;
  for (const auto* name : {"ns", "opid", "desc", "appName", "locks", "waitingForLock", "writeConflicts"})
    fields.int32(name, 1);
  stages.document("0", Document().document("$currentOp", Document().boolean("allUsers", of_all_users)));
  stages.document("1", Document().document("$match", filter));
  stages.document("2", Document().document("$project", fields));
  return connection.run_on("admin", Document().int32("aggregate", 1).array("pipeline", stages).document("cursor", {}));
}

std::vector<View> operations_in(const Document& reply) {
  return reply.view()["cursor"]["firstBatch"].view().documents();
}

/// Lower-case modes are intents, which exclude only these.
bool excludes_others(View operation, std::string_view name) {
  const auto is_strong = [operation](const char* level) {
    const auto mode = operation["locks"][level].bytes();
    return mode == "R" || mode == "W";
  };
  const auto database_of = [](std::string_view full) { return full.substr(0, full.find('.')); };
  if (is_strong("Global") || operation["desc"].bytes() == "fsyncLockWorker") return true;
  return (is_strong("Database") || is_strong("Collection")) &&
         database_of(operation["ns"].bytes()) == database_of(name);
}

/// Empty: the user may not see it.
std::string find_lock_holder(Connection& connection, std::string_view name) {
  const auto reply = list_operations(connection, Document().boolean("waitingForLock", false), /*of_all_users=*/true);
  if (!reply) return {};
  for (const auto operation : operations_in(reply.value())) {
    if (!excludes_others(operation, name)) continue;
    const auto id = operation["opid"];  // a router's is text
    const auto client = operation["appName"] ? operation["appName"] : operation["desc"];
    return "operation " + (id.bytes().empty() ? std::to_string(id.integer()) : std::string(id.bytes())) + " (" +
           std::string(client.bytes()) + ")";
  }
  return {};
}

}  // namespace

void kill_session(const SessionId& session) {
  const auto connection = open_side_connection(session.server);
  if (!connection) return;
  const Document lsid(View{session.lsid});
  (void)connection.value()->run_on("admin", Document().array("killSessions", Document().document("0", lsid)));
}

std::optional<std::string> find_awaited_lock(const SessionId& session) {
  const auto connection = open_side_connection(session.server);
  if (!connection) return std::nullopt;
  return find_awaited_lock(*connection.value(), Document().copy("lsid.id", View{session.lsid}["id"]));
}

std::optional<std::string> find_awaited_lock(Connection& connection, const Document& filter) {
  // A write retries for as long as an open transaction has changed its document.
  constexpr std::int64_t kLastingConflicts = 20;
  const auto reply = list_operations(connection, filter, /*of_all_users=*/false);
  if (!reply) return std::nullopt;
  for (const auto operation : operations_in(reply.value())) {
    const std::string name(operation["ns"].bytes());
    if (operation["waitingForLock"].integer() != 0) {
      const bool is_collection = !name.empty() && !name.ends_with(".$cmd");
      return runtime::lock_wait_text(is_collection ? "the collection " + name : "the database",
                                     find_lock_holder(connection, name));
    }
    if (operation["writeConflicts"].integer() >= kLastingConflicts)
      return runtime::lock_wait_text("a document of " + name, "an open transaction");
  }
  return std::string();
}

}  // namespace flexi::connectors::mongodb
