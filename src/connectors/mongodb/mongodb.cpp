// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/mongodb.hpp"

#include "connectors/mongodb/address.hpp"
#include "connectors/mongodb/read/position.hpp"

namespace flexi::connectors::mongodb {

namespace {

std::string describe_position(const std::string& checkpoint) {
  const auto position = Position::parse(checkpoint);
  if (position.run.empty()) return "the beginning";
  return (position.in_snapshot ? "in the snapshot, after " : "in the change stream, after ") +
         std::to_string(position.count) + " records";
}

core::Result<std::string> reset_collection(const std::string& checkpoint, const std::string& name) {
  auto position = Position::parse(checkpoint);
  if (!position.collections.contains(name))
    return core::not_found("the source has read no collection \"" + name + "\"");
  position.request_snapshot(name, CollectionPosition::State::stale);
  return position.str();
}

bool names_collections(const drivers::Endpoint& from) {
  const auto address = Address::of(from, nullptr);
  return !address || !address.value().collection.empty() || !from.option("changes").empty();
}

std::string_view after_restore(const drivers::Endpoint&) {
  return "reads the changes since the backup again if the oplog still has them; otherwise it stops until `flexiconnect "
         "sources reset`";
}

const Guarantee kSourceGuarantee{
    .delivery = "each change once; a resumed or long snapshot overlaps with the changes after it",
    .conditions = {
        "On MongoDB 5.0 and later, a collection's snapshot that ends within five minutes "
        "(`minSnapshotHistoryWindowInSeconds`) shows exactly one moment.",
        "Otherwise, the stream repeats changes that some documents already show. An outbox then warns of duplicates, "
        "which `id=` drops.",
        "The oplog must reach back to the source's position, and outlast each snapshot. If it does not, the source "
        "stops until it is reset.",
    }};

const Guarantee kDestinationGuarantee{.delivery = "once, by `_id` or the upsert key",
                                      .conditions = {
                                          "`apply=changes` keeps its position in `flexiconnect_cursors`. It detects a "
                                          "restored or dropped database, and a replaced collection.",
                                      }};

}  // namespace

const Connector kConnector{
    .schemes = {"mongodb", "mongodb+srv"},
    .addressing = {.default_ports = {27017}, .selectors = {{.option = "changes"}}},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .describe_checkpoint = describe_position,
    .can_peek = true,
    .reads_changes = names_collections,
    .open_database = open_database,
    .reset_table = reset_collection,
    .after_restore = after_restore,
    .summary = "Documents and changes of a MongoDB collection or database",
    .example = "mongodb://user:password@host/database/collection",
    .order = "kept",
    .as_source = kSourceGuarantee,
    .as_destination = kDestinationGuarantee};

}  // namespace flexi::connectors::mongodb
