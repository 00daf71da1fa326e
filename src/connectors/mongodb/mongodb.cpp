// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/mongodb.hpp"

#include "connectors/mongodb/address.hpp"
#include "connectors/mongodb/position.hpp"

namespace flexi::connectors::mongodb {

namespace {

std::string describe_position(const std::string& checkpoint) {
  const auto position = Position::parse(checkpoint);
  if (position.run.empty()) return "the beginning";
  return (position.in_snapshot ? "in the snapshot, after " : "in the change stream, after ") + std::to_string(position.count) + " records";
}

core::Result<std::string> reset_collection(const std::string& checkpoint, const std::string& name) {
  auto position = Position::parse(checkpoint);
  if (!position.collections.contains(name)) return core::not_found("the source has read no collection \"" + name + "\"");
  position.request_snapshot(name, CollectionPosition::State::stale);
  return position.str();
}

bool names_collections(const drivers::Endpoint& from) {
  const auto address = Address::of(from, nullptr);
  return !address || !address.value().collection.empty() || !from.option("changes").empty();
}

}  // namespace

const Connector kConnector{
    .schemes = {"mongodb", "mongodb+srv"},
    .source = make_source,
    .destination = make_destination,
    .position = Connector::Position::checkpoint,
    .describe_checkpoint = describe_position,
    .can_peek = true,
    .reads_changes = names_collections,
    .open_database = open_database,
    .reset_table = reset_collection,
    .summary = "Documents and changes of a MongoDB collection or database",
    .example = "mongodb://user:password@host/database/collection",
    .guarantees = "Order is kept. A snapshot is followed by each change, without a gap. Each message is stored once, by its _id."};

}  // namespace flexi::connectors::mongodb
