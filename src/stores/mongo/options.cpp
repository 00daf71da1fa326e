// SPDX-License-Identifier: Apache-2.0
#include "stores/mongo/options.hpp"

#include "stores/mongo/server.hpp"

namespace flexi::stores::mongo {

using namespace std::chrono_literals;

namespace {

/// Source: https://www.mongodb.com/docs/manual/reference/limits/#naming-restrictions
bool is_name(const std::string& name, std::size_t longest) {
  return !name.empty() && name.size() <= longest && name.find_first_of(std::string("/\\. \"$*<>:|?\0", 13)) == std::string::npos && !name.starts_with("system");
}

}  // namespace

void MongoOptions::describe(runtime::OptionVisitor& v) {
  v.field("uri", uri, "MongoDB 4.2 or later: mongodb://user:password@host:port, with the usual options for replica sets and TLS; empty: log entries are stored in the data folder",
          {.secret = true, .also_env = "MONGO_URI", .audience = runtime::kEveryday});
  v.field("database", database, "Database of the log entries; the one in the URI is used for authentication", {.never_empty = true});
  v.field("collection", collection, "Collection of the log entries; NAME_ledger and NAME_repeats are created beside it", {.never_empty = true});
  v.field("write_connections", write_connections, "Concurrent bulk inserts, each with a thread and a connection", {.least = 1, .most = 100});
  v.field("read_connections", read_connections, "Concurrent reads, each with a thread and a connection", {.least = 1, .most = 100});
  v.field("batch_entries", batch_entries, "Maximum log entries per bulk insert", {.least = 1, .most = 10'000});
  v.field("queue_limit", queue_limit, "Log entries that may wait for a bulk insert; one more is refused with 429", {.least = 1, .most = 10'000'000});
  v.field("queue_bytes", queue_bytes, "Memory for waiting and in-flight log entries; beyond it they are refused with 429", {.least = 1 << 20, .most = std::int64_t{1} << 40});
  v.field("read_queue_limit", read_queue_limit, "Reads that may wait; one more is refused with 429", {.least = 1, .most = 1'000'000});
  v.field("connect_timeout", connect_timeout, "Time to connect to one address, including MongoDB's handshake", {.least = 10ms, .most = 1min});
  v.field("select_timeout", select_timeout, "Time to find a writable server, for example during an election", {.least = 10ms, .most = 1min});
  v.field("socket_timeout", socket_timeout, "Time for a reply, including to a search, before the connection is closed", {.least = 100ms, .most = 2min});
  v.field("check_interval", check_interval, "Interval between health checks of MongoDB", {.least = 10ms, .most = 1min});
  v.field("retention", retention, "Log entries older than this are removed, whoever wrote them, e.g. 90d; 0 keeps them", {.least_bare = runtime::kRemovesByAge, .least = 0, .audience = runtime::kEveryday});
  v.field("text_index", text_index, "Create a text index if the server supports it; without it, inserts are faster and searches slower");
}

std::string MongoOptions::where() const { return hosts_of(uri) + "/" + database; }

runtime::Problems MongoOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (!uri.empty())
    if (auto usable = check_uri(uri); !usable) problems.push_back({"uri", usable.error().message});
  if (!is_name(database, 63)) problems.push_back({"database", "must be 1 to 63 characters without / \\ . \" $ * < > : | ? and spaces"});
  if (!is_name(collection, 100)) problems.push_back({"collection", "must be 1 to 100 characters without / \\ . \" $ * < > : | ? and spaces"});
  return problems;
}

}  // namespace flexi::stores::mongo
