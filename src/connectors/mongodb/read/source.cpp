// SPDX-License-Identifier: Apache-2.0
#include <set>

#include "connectors/mongodb/mongodb.hpp"
#include "connectors/mongodb/read/capture.hpp"
#include "connectors/mongodb/read/change_stream.hpp"
#include "connectors/mongodb/read/history.hpp"
#include "core/diagnostics.hpp"
#include "core/error_codes.hpp"
#include "drivers/endpoint/first_run.hpp"
#include "drivers/endpoint/suggestion.hpp"
#include "tables/read/single_snapshot.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

constexpr std::chrono::seconds kReadTimeout{10};

struct ReadOptions {
  bool snapshot = true, follow = true;
  std::string payload{}, changes{}, exclude{};
  drivers::changes::WrittenFormat events{};

  void describe(runtime::OptionVisitor& v) {
    v.field("changes", changes,
            "If the address ends with the database: its collections to read, separated by commas; * matches any "
            "characters");
    v.field("exclude", exclude, "With changes: the collections to leave out, written likewise");
    v.field("snapshot", snapshot, "Begin with the documents that the collection has");
    v.field(
        "follow", follow,
        "Continue with its change stream, which requires a replica set; with no, the source ends after the snapshot");
    v.field("payload", payload,
            "For an outbox: this field of each new document is the message, instead of a change event");
    events.describe(v);
  }
};

class ChangeSource final : public core::Source, public drivers::FirstRunProbe {
 public:
  ChangeSource(Address address, ReadOptions options)
      : address_(std::move(address)), options_(std::move(options)),
        scope_{.collection = address_.collection, .selection = {options_.changes, options_.exclude}} {}

  Result<void> run(core::Intake& intake) override {
    auto result = capture(intake);
    return intake.stopping() ? core::ok() : std::move(result);
  }

  bool redelivers() const override { return false; }

  Result<std::string> probe() override {
    FLEXI_TRY(const auto connection, Connection::open(address_, std::chrono::seconds(2)));
    return check_access(*connection);
  }

  Result<std::string> probe_first_run() override {
    FLEXI_TRY(const auto connection, Connection::open(address_, std::chrono::seconds(2)));
    FLEXI_TRY(const auto listed, scope_.list(*connection, address_));
    for (const auto& name : scope_.names())
      if (!listed.contains(name)) return missing_collection(*connection, name);
    return check_access(*connection);
  }

  Result<core::SourcePlan> plan() override {
    FLEXI_TRY(const auto connection, Connection::open(address_, kReadTimeout));
    FLEXI_TRY(const auto server, describe_server(*connection));
    FLEXI_TRY(auto plan, scope_.plan(*connection));
    plan.not_copied.emplace_back(server.is_router ? "users, roles, search indexes and shard keys"
                                                  : "users, roles and search indexes");
    if (const auto checked = check_access(*connection); !checked) plan.problems.push_back(checked.error().message);
    return plan;
  }

 private:
  using State = CollectionPosition::State;

  Result<ServerInfo> check_server(Connection& connection) const {
    FLEXI_TRY(auto server, describe_server(connection));
    if (options_.follow && !server.is_replica && !server.is_router)
      return core::with_code(
          tables::kCannotFollow,
          core::invalid_argument(address_.name +
                                 ": a change stream needs a replica set. Start mongod with --replSet rs0 and run "
                                 "rs.initiate(), or add ?follow=no to read the documents once"));
    return server;
  }

  Result<std::string> check_access(Connection& connection) const {
    FLEXI_TRY(check_server(connection));
    for (const auto& name : scope_.names()) {
      FLEXI_TRY(find_id(connection, name, {}));
    }
    FLEXI_TRY(const auto listed, scope_.list(connection, address_));
    FLEXI_TRY(options_.follow ? Cursor(connection).open(watch_command(address_, {})) : core::ok());
    if (address_.collection.empty()) return "collections: " + std::to_string(listed.size());
    return std::string(listed.empty() ? "it does not exist yet" : "");
  }

  /// A database without collections does not exist, so then its own name may be the mistake.
  std::string suggest_name(Connection& connection, const std::string& collection) const {
    std::set<std::string> names;
    if (const auto all = list_collections(connection, ""))
      for (const auto& [name, info] : all.value()) names.insert(name);
    if (!names.empty()) return drivers::suggestion(collection, std::move(names));
    if (const auto reply = connection.run_on("admin", Document().int32("listDatabases", 1).boolean("nameOnly", true)))
      for (const auto database : reply.value().view()["databases"].view().documents())
        names.emplace(database["name"].bytes());
    return drivers::suggestion(address_.database, std::move(names));
  }

  core::Error missing_collection(Connection& connection, const std::string& name) const {
    return core::not_found(address_.name_of(name) + ": there is no such collection" + suggest_name(connection, name));
  }

  Result<void> report_missing(Connection& connection, core::Intake& intake, const Collections& listed) const {
    for (const auto& name : scope_.names()) {
      if (listed.contains(name)) continue;
      if (!options_.follow) return missing_collection(connection, name);
      intake.diagnostics().about("").report("source-missing"_code,
                                            address_.name_of(name) + " does not exist yet; waiting for its documents" +
                                                suggest_name(connection, name));
    }
    if (!listed.empty() || !scope_.names().empty()) return core::ok();
    const auto text = address_.name + " has no collection that matches changes=" + options_.changes +
                      suggest_name(connection, options_.changes);
    if (!options_.follow) return core::not_found(text);
    intake.diagnostics().about("").report("source-missing"_code, text + "; waiting for one");
    return core::ok();
  }

  Result<void> begin(Capture& capture) const {
    auto& position = capture.position;
    if (capture.is_single_snapshot && capture.server.is_router) {
      FLEXI_TRY(scope_.plan(capture.connection));  // its counts make the router learn the shards' times
    }
    FLEXI_TRY(position.snapshot_time, cluster_time(capture.connection));
    FLEXI_TRY(const auto listed, scope_.list(capture.connection, address_));
    FLEXI_TRY(report_missing(capture.connection, capture.intake, listed));
    // Without a UUID, the time tells its records from those of another collection with this name.
    const auto named = listed.find(address_.collection);
    const bool has_uuid = named != listed.end() && named->second.has_details && options_.snapshot;
    position.run = has_uuid ? "uuid " + named->second.uuid : "time " + std::to_string(position.snapshot_time);
    for (const auto& [name, info] : listed) add_collection(position, name, State::waiting);
    return core::ok();
  }

  /// The events of a collection that was not selected have been skipped, so it needs a snapshot.
  Result<void> resume(Capture& capture) const {
    auto& position = capture.position;
    if (position.origin.empty())
      position.collections[address_.collection] = {.state = position.in_snapshot ? State::copying : State::following,
                                                   .time = position.snapshot_time};
    FLEXI_TRY(options_.follow ? check_history(capture) : core::ok());
    std::erase_if(position.collections, [this](auto& each) { return !scope_.contains(each.first); });
    if (position.changes == options_.changes && position.exclude == options_.exclude) return core::ok();
    const tables::Selection former(position.changes, position.exclude);
    FLEXI_TRY(const auto listed, scope_.list(capture.connection, address_));
    for (const auto& [name, info] : listed)
      if (!former.contains("", name)) add_collection(position, name, State::stale);
    return core::ok();
  }

  void add_collection(Position& position, const std::string& name, State state) const {
    if (options_.snapshot) position.request_snapshot(name, state);
    else position.collections[name].state = State::following;
  }

  Result<void> prepare(Capture& capture) const {
    auto& position = capture.position;
    FLEXI_TRY(position.run.empty() ? begin(capture) : resume(capture));
    if (position.origin.empty()) position.origin = address_.hosts + "/" + address_.database;
    position.changes = options_.changes;
    position.exclude = options_.exclude;
    FLEXI_TRY(const auto plan, scope_.plan(capture.connection));
    for (const auto& table : plan.tables) capture.writer.set_estimate(table.name, table.estimated_rows);
    if (address_.collection.empty() && position.count == 0)
      for (const auto& line : plan.not_copied) capture.intake.report_notice("not copied: " + line);
    FLEXI_TRY(options_.follow ? refresh_definitions(capture) : core::ok());
    capture.writer.push();
    return core::ok();
  }

  Result<void> capture(core::Intake& intake) const {
    FLEXI_TRY(const auto connection, Connection::open(address_, kReadTimeout));
    FLEXI_TRY(const auto server, check_server(*connection));
    auto position = Position::parse(intake.checkpoint());
    EventWriter writer(intake, position, address_, options_.payload, options_.events);
    Capture capture{.intake = intake,
                    .connection = *connection,
                    .address = address_,
                    .scope = scope_,
                    .position = position,
                    .writer = writer,
                    .server = server,
                    .is_single_snapshot = !options_.follow && writer.sends_control_events()};
    FLEXI_TRY(prepare(capture));
    while (!intake.stopping() && (position.in_snapshot || options_.follow)) {
      FLEXI_TRY(position.in_snapshot ? read_snapshot(capture) : read_stream(capture));
    }
    if (intake.stopping()) return core::ok();
    writer.add_settled();
    writer.push();
    return core::ok();
  }

  const Address address_;
  const ReadOptions options_;
  const Scope scope_;
};

}  // namespace

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  ReadOptions options;
  FLEXI_TRY(auto address, Address::of(from, [&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (address.collection.empty() && options.changes.empty())
    return from.wrong(
        "names no collection: write mongodb://user:password@host/database/collection, or add ?changes=* for all");
  if (!address.collection.empty() && !(options.changes.empty() && options.exclude.empty()))
    return from.wrong("with the options changes and exclude, the address must end with the database");
  if (const auto problem = options.events.problem(); !problem.empty()) return from.wrong(problem);
  if (!options.payload.empty() && options.events.is_debezium())
    return from.wrong("option payload excludes events=debezium");
  if (!options.snapshot && !options.follow)
    return from.wrong("with snapshot=no and follow=no there is nothing to read");
  return std::unique_ptr<core::Source>(std::make_unique<ChangeSource>(std::move(address), std::move(options)));
}

}  // namespace flexi::connectors::mongodb
