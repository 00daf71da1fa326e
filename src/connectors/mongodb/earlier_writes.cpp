// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/earlier_writes.hpp"

#include <set>
#include <thread>

#include "connectors/mongodb/write_options.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

Document current_operations(const std::string& application) {
  Document command, stages, fields;
  for (const auto* name : {"opid", "op", "ns", "command.update", "command.delete", "command.bulkWrite"})
    fields.int32(name, 1);
  stages.document("0", Document().document("$currentOp", Document().boolean("localOps", true)));
  stages.document("1", Document().document("$match", Document().text("appName", application)));
  stages.document("2", Document().document("$project", fields));
  command.int32("aggregate", 1).array("pipeline", stages).document("cursor", Document().int32("batchSize", 1 << 16));
  return command;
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

/// @return their operation ids
Result<std::set<std::string>> running_writes(Connection& connection, const Address& address) {
  std::set<std::string> ids;
  const auto reply = connection.run_on("admin", current_operations(connection.application()));
  // Hosted and compatible servers refuse it with codes of their own. A server that is failing also refuses the next
  // write.
  if (!reply && connection.code() != 0) return ids;
  if (!reply) return reply.error();
  for (const auto operation : reply.value().view()["cursor"]["firstBatch"].view().documents())
    if (is_write_at(address, operation)) ids.insert(id_bytes(operation["opid"]));
  return ids;
}

}  // namespace

Result<std::unique_ptr<Connection>> open_after_earlier_writes(const Address& address) {
  const auto deadline = std::chrono::steady_clock::now() + kWriteTimeout;
  FLEXI_TRY(auto connection, Connection::open(address, kWriteTimeout));
  FLEXI_TRY(auto earlier, running_writes(*connection, address));
  while (!earlier.empty()) {
    if (std::chrono::steady_clock::now() > deadline)
      return core::unavailable(address.name + ": an earlier write is still running on the server");
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    FLEXI_TRY(const auto running, running_writes(*connection, address));
    std::erase_if(earlier, [&running](auto& id) { return !running.contains(id); });
  }
  return connection;
}

}  // namespace flexi::connectors::mongodb
