// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/earlier_writes.hpp"

#include <algorithm>
#include <set>
#include <thread>

#include "connectors/mongodb/side_session.hpp"
#include "connectors/mongodb/write/write_options.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

Document current_operations(const Document& filter, bool includes_idle) {
  Document command, stages, fields, options;
  options.boolean("localOps", true);
  if (includes_idle) options.boolean("idleConnections", true);
  for (const auto* name :
       {"active", "appName", "desc", "opid", "op", "ns", "command.update", "command.delete", "command.bulkWrite"})
    fields.int32(name, 1);
  stages.document("0", Document().document("$currentOp", options));
  stages.document("1", Document().document("$match", filter));
  stages.document("2", Document().document("$project", fields));
  command.int32("aggregate", 1).array("pipeline", stages).document("cursor", Document().int32("batchSize", 1 << 16));
  return command;
}

/// Matches the appName, and each pipeline_application() of it.
Document application_filter(const std::string& application) {
  Document names;
  names.document("0", Document().text("appName", application));
  names.document("1", Document().document("appName",
                                          Document().text("$gt", application + "/").text("$lt", application + "/~")));
  return std::move(Document().array("$or", names));
}

core::Error earlier_write_is_running(Connection& connection, const Address& address) {
  const auto lock = find_awaited_lock(connection, application_filter(connection.application())).value_or("");
  return core::unavailable(address.name + ": an earlier write is still running on the server" +
                           (lock.empty() ? "" : ": " + lock));
}

/// The server shows a write command's current entry, or else the command itself.
bool is_write_at(const Address& address, View operation) {
  const auto kind = operation["op"].bytes(), name = operation["ns"].bytes();
  // It runs on the database admin, and may write any collection.
  if (kind == "bulkWrite" || operation["command"]["bulkWrite"]) return true;
  if (kind != "update" && kind != "remove" && !operation["command"]["update"] && !operation["command"]["delete"])
    return false;
  if (!name.starts_with(address.database + ".")) return false;
  const auto collection = name.substr(address.database.size() + 1);
  return address.collection.empty() || collection == address.collection || collection == "$cmd";
}

/// @return their operation ids; for a pipeline, which continues with other operations, its connection's name
Result<std::set<std::string>> running_writes(Connection& connection, const Address& address) {
  std::set<std::string> ids;
  const auto reply =
      connection.run_on("admin",
                        current_operations(application_filter(connection.application()), /*includes_idle=*/false));
  // Hosted and compatible servers refuse it with codes of their own. A server that is failing also refuses the next
  // write.
  if (!reply && connection.code() != 0) return ids;
  if (!reply) return reply.error();
  for (const auto operation : reply.value().view()["cursor"]["firstBatch"].view().documents()) {
    const bool is_pipeline = operation["appName"].bytes() != connection.application();
    if (is_write_at(address, operation)) ids.insert(id_bytes(operation[is_pipeline ? "desc" : "opid"]));
  }
  return ids;
}

}  // namespace

Result<std::unique_ptr<Connection>> open_after_earlier_writes(const Address& address) {
  const auto deadline = std::chrono::steady_clock::now() + kWriteTimeout;
  FLEXI_TRY(auto connection, Connection::open(address, kWriteTimeout));
  FLEXI_TRY(auto earlier, running_writes(*connection, address));
  while (!earlier.empty()) {
    if (std::chrono::steady_clock::now() > deadline) return earlier_write_is_running(*connection, address);
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    FLEXI_TRY(const auto running, running_writes(*connection, address));
    std::erase_if(earlier, [&running](auto& id) { return !running.contains(id); });
  }
  return connection;
}

std::string pipeline_application(const Connection& connection, std::string_view writer) {
  return connection.application() + "/" + std::to_string(runtime::murmur64(writer, 1));
}

Result<bool> wait_for_earlier_pipelines(Connection& connection, const Address& address,
                                        const std::string& application) {
  constexpr int kIdleSamples = 20;
  constexpr std::chrono::milliseconds kSampleInterval{100};
  const auto deadline = std::chrono::steady_clock::now() + kWriteTimeout;
  const auto search = current_operations(Document().text("appName", application), /*includes_idle=*/true);
  bool has_answered = false;
  for (int idle_samples = 0; idle_samples < kIdleSamples;) {
    const auto reply = connection.run_on("admin", search);
    if (!reply && connection.code() != 0 && !has_answered) return false;
    if (!reply) return reply.error();
    has_answered = true;
    const auto found = reply.value().view()["cursor"]["firstBatch"].view().documents();
    if (found.empty()) break;
    const bool is_active = std::ranges::any_of(found, [](View each) { return each["active"].integer() != 0; });
    if (is_active && std::chrono::steady_clock::now() > deadline) return earlier_write_is_running(connection, address);
    idle_samples = is_active ? 0 : idle_samples + 1;
    std::this_thread::sleep_for(kSampleInterval);
  }
  return true;
}

}  // namespace flexi::connectors::mongodb
