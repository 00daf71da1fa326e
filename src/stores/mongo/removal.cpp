// SPDX-License-Identifier: Apache-2.0
#include "stores/mongo/removal.hpp"

#include "stores/mongo/document.hpp"

namespace flexi::stores::mongo {

using core::Result;

namespace {

constexpr std::int64_t kEntriesAskedForOwners = 1'000;

/// As MongoDB keeps the number itself: it is there at once.
Result<std::uint64_t> count_all(Session& session, const std::string& collection) {
  Bson command;
  command.text("count", collection);
  std::uint64_t all = 0;
  FLEXI_TRY(session.command(command, [&](Fields reply) {
    all = static_cast<std::uint64_t>(reply.integer("n").value_or(0));
  }));
  return all;
}

Result<std::uint64_t> count(Session& session, const MongoOptions& options, const Bson& filter) {
  std::vector<Bson> stages;
  stages.emplace_back().document("$match", filter);
  Bson one, group;
  one.small_integer("$sum", 1);
  group.null("_id").document("count", one);
  stages.emplace_back().document("$group", group);
  std::uint64_t found = 0;
  const auto take = [&](Fields row) {
    found = static_cast<std::uint64_t>(row.integer("count").value_or(0));
    return Next::enough;
  };
  FLEXI_TRY(session.aggregate(options.collection, stages, take, options.socket_timeout / 2));
  return found;
}

}  // namespace

Result<runtime::Removal> removal_before(Session& session, const MongoOptions& options, core::Timestamp oldest) {
  Bson filter, older;
  older.date("$lt", split(core::to_unix_micros(oldest)).milliseconds);
  filter.document("created_at", older);
  runtime::Removal removal;
  FLEXI_TRY(removal.there, count_all(session, options.collection));
  auto going = count(session, options, filter);
  if (!going && going.error().kind != core::ErrorKind::deadline_exceeded) return going.error();
  removal.estimated = !going;
  removal.going = going ? going.value() : removal.there;
  if (!removal.is_most()) return removal;
  FindOptions how;
  how.projection.small_integer("name", 1);
  how.sort.small_integer("created_at", 1);
  how.limit = kEntriesAskedForOwners;
  FLEXI_TRY(session.find(options.collection, filter, how, [&](Fields entry) {
    if (auto name = entry.shown("name"); !name.empty()) removal.owners.insert(std::move(name));
    return Next::more;
  }));
  return removal;
}

}  // namespace flexi::stores::mongo
