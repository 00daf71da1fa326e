// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/bulk_write.hpp"

#include <algorithm>
#include <map>

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

Document bulk_entry(const Operation& operation, std::int32_t collection) {
  const auto entry = operation.entry.view();
  Document result;
  if (operation.kind == Operation::Kind::remove) {
    result.int32("delete", collection).boolean("multi", entry["limit"].integer() == 0);
  } else {
    result.int32("update", collection).copy("updateMods", entry["u"]).boolean("upsert", entry["upsert"].integer() != 0);
  }
  result.copy("filter", entry["q"]);
  return result;
}

}  // namespace

bool takes_bulk_writes(const ServerInfo& server) {
  constexpr std::int64_t kFirstWireVersion = 25;
  return server.wire_version >= kFirstWireVersion && !server.is_router;
}

bool is_unknown_command(const Connection& connection) {
  // CommandNotFound, CommandNotSupported and NotImplemented. Hosted servers refuse a command as they do a user.
  constexpr int kCodes[] = {59, 115, 238};
  return connection.is_denied() || std::ranges::count(kCodes, connection.code()) > 0;
}

Result<WriteResult> bulk_write(Connection& connection, const std::string& database,
                               std::span<const Operation> operations) {
  Document entries, collections, command;
  std::map<std::string_view, std::int32_t> indexes;
  for (const auto& operation : operations) {
    const auto& name = operation.table->collection;
    const auto [index, is_new] = indexes.try_emplace(name, static_cast<std::int32_t>(indexes.size()));
    if (is_new) collections.document(collections.next_index(), Document().text("ns", database + "." + name));
    entries.document(entries.next_index(), bulk_entry(operation, index->second));
  }
  command.int32("bulkWrite", 1).array("ops", entries).array("nsInfo", collections).boolean("errorsOnly", true);
  FLEXI_TRY(const auto reply, connection.write_on("admin", std::move(command), false));
  if (reply.view()["nErrors"].integer() == 0) return WriteResult{.count = operations.size()};
  const auto failure = reply.view()["cursor"]["firstBatch"]["0"].view();
  if (!failure) return core::unavailable("the server has refused a change without naming it");
  return WriteResult{.count = std::min(static_cast<std::size_t>(failure["idx"].integer()), operations.size() - 1),
                     .failure = Document(failure)};
}

}  // namespace flexi::connectors::mongodb
