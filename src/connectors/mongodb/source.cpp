// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/capture.hpp"
#include "connectors/mongodb/mongodb.hpp"
#include "runtime/text/hex.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

constexpr std::chrono::seconds kReadTimeout{10};

struct ReadOptions {
  bool snapshot = true, follow = true;
  std::string payload{};

  void describe(runtime::OptionVisitor& v) {
    v.field("snapshot", snapshot, "Begin with the documents that the collection has");
    v.field("follow", follow, "Continue with its change stream, which requires a replica set; with no, the source ends after the snapshot");
    v.field("payload", payload, "For an outbox: this field of each new document is the message, instead of a change event");
  }
};

class CollectionSource final : public core::Source {
 public:
  CollectionSource(Address address, ReadOptions options) : address_(std::move(address)), options_(std::move(options)) {}

  Result<void> run(core::Intake& intake) override {
    auto result = capture(intake);
    return intake.stopping() ? core::ok() : std::move(result);
  }

  bool redelivers() const override { return false; }

  Result<std::string> probe() override {
    FLEXI_TRY(const auto connection, Connection::open(address_, std::chrono::seconds(2)));
    FLEXI_TRY(check_server(*connection));
    FLEXI_TRY(connection->run(Document().text("find", address_.collection).int32("limit", 1).document("projection", Document().int32("_id", 1))));
    if (options_.follow) {
      Document command;
      command.text("aggregate", address_.collection).array("pipeline", Document().document("0", Document().document("$changeStream", Document())));
      FLEXI_TRY(Cursor(*connection, address_.collection).open(command.document("cursor", Document().int32("batchSize", 0))));
    }
    FLEXI_TRY(const auto uuid, collection_uuid(*connection));
    return std::string(uuid.empty() ? "it does not exist yet" : "");
  }

 private:
  /// @return its wire version
  Result<std::int64_t> check_server(Connection& connection) const {
    FLEXI_TRY(const auto reply, connection.run(Document().int32("isMaster", 1)));
    if (options_.follow && !reply.view()["setName"] && reply.view()["msg"].bytes() != "isdbgrid")
      return core::invalid_argument(address_.name +
                                    ": a change stream needs a replica set. Start mongod with --replSet rs0 and run rs.initiate(), or add ?follow=no to read "
                                    "the documents once");
    return reply.view()["maxWireVersion"].integer();
  }

  /// Empty: it does not exist. "unknown": the login may not list collections.
  Result<std::string> collection_uuid(Connection& connection) const {
    Cursor cursor(connection, "$cmd.listCollections");
    const auto listed = cursor.open(Document().int32("listCollections", 1).document("filter", Document().text("name", address_.collection)));
    if (!listed && connection.code() == codes::kUnauthorized) return std::string("unknown");
    FLEXI_TRY(listed);
    const auto found = cursor.batch();
    if (found.empty()) return std::string();
    if (const auto type = found.front()["type"].bytes(); type != "collection")
      return core::invalid_argument(address_.name + " is a " + std::string(type) + ", which has no change stream and no index of _id: name a collection");
    return "uuid " + runtime::to_hex(found.front()["info"]["uuid"].bytes());
  }

  Result<void> begin(Capture& capture) const {
    FLEXI_TRY(begin_snapshot(capture));
    FLEXI_TRY(const auto uuid, collection_uuid(capture.connection));
    if (uuid.empty() && !options_.follow) return core::not_found(address_.name + ": there is no such collection");
    if (uuid.empty()) capture.intake.report_notice("warning: " + address_.name + " does not exist yet; waiting for its documents");
    // Without a UUID, the time tells its records from those of another collection with this name.
    capture.position.run = uuid.starts_with("uuid") && options_.snapshot ? uuid : "time " + std::to_string(capture.position.snapshot_time);
    capture.position.in_snapshot = options_.snapshot && !uuid.empty();
    capture.intake.push(capture.position.str());
    return core::ok();
  }

  Result<void> capture(core::Intake& intake) const {
    FLEXI_TRY(const auto connection, Connection::open(address_, kReadTimeout));
    auto position = Position::parse(intake.checkpoint());
    EventWriter writer(intake, position, address_, options_.payload);
    Capture capture{intake, *connection, address_, position, writer};
    FLEXI_TRY(capture.wire_version, check_server(*connection));
    FLEXI_TRY(position.run.empty() ? begin(capture) : core::ok());
    while (!intake.stopping() && (position.in_snapshot || options_.follow)) {
      FLEXI_TRY(position.in_snapshot ? read_snapshot(capture) : read_stream(capture));
    }
    return core::ok();
  }

  const Address address_;
  const ReadOptions options_;
};

}  // namespace

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  ReadOptions options;
  FLEXI_TRY(auto address, Address::of(from, [&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (address.collection.empty()) return from.wrong("names no collection: write mongodb://user:password@host/database/collection");
  if (!options.snapshot && !options.follow) return from.wrong("with snapshot=no and follow=no there is nothing to read");
  return std::unique_ptr<core::Source>(std::make_unique<CollectionSource>(std::move(address), std::move(options)));
}

}  // namespace flexi::connectors::mongodb
