// SPDX-License-Identifier: Apache-2.0
#include "drivers/postgres/options.hpp"

#include "drivers/postgres/conninfo.hpp"

namespace flexi::drivers::postgres {

using namespace std::chrono_literals;

void PostgresOptions::describe(runtime::OptionVisitor& v) {
  v.field("dsn", dsn, "PostgreSQL: postgresql://user:password@host/users, or \"host=… user=… password=… dbname=users sslmode=…\"; empty: none",
          {.secret = true, .also_env = "DSN", .audience = runtime::kEveryday});
  v.field("connections", connections, "Maximum connections of this process; half of them are for writes", {.least = 2, .most = 1'000});
  v.field("pipeline_depth", pipeline_depth, "Statements in flight per connection", {.least = 1, .most = 10'000, .audience = runtime::kInternal});
  v.field("queue_limit", queue_limit, "Pending reads, and as many pending writes; one more is refused with 429", {.least = 1, .most = 10'000'000});
  v.field("connect_timeout", connect_timeout, "Time to connect to one address, with TLS and login", {.least = 20ms, .most = 1min});
  v.field("statement_timeout", statement_timeout, "Time after which PostgreSQL cancels a statement; without a reply 2 s later, the connection is closed", {.least = 10ms, .most = 1h});
  v.field("reconnect_delay", reconnect_delay, "First delay before reconnecting", {.least = 1ms, .most = 1min});
  v.field("max_reconnect_delay", max_reconnect_delay, "Longest delay before reconnecting", {.least = {reconnect_delay, "reconnect_delay"}, .most = 1h});
}

runtime::Problems PostgresOptions::validate() const {
  if (dsn.empty()) return {};
  auto problems = runtime::check_fields(*this);
  if (auto parsed = Conninfo::parse(dsn); !parsed) problems.push_back({"dsn", parsed.error().message});
  return problems;
}

}  // namespace flexi::drivers::postgres
