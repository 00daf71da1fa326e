// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include "drivers/postgres/conninfo.hpp"
#include "stores/journal/postgres_journal.hpp"

namespace flexi::stores::journal {

void JournalOptions::describe(runtime::OptionVisitor& v) {
  v.field("url", url,
          "The PostgreSQL database in which several processes share their flows: "
          "postgres://user:password@host/database; empty: the data folder",
          {.secret = true, .audience = runtime::kEveryday});
  v.field("lease", lease, "How long a process may be silent before others take over its sources and destinations",
          {.least = std::chrono::seconds(2), .most = std::chrono::minutes(10)});
  v.field("connections", connections, "Maximum connections per process, besides the one for its heartbeat",
          {.least = 1, .most = 64});
  v.field("host", host, "The machine that this process's files and listening sources belong to; empty: its host name");
}

runtime::Problems JournalOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (url.empty()) return problems;
  if (const auto info = drivers::postgres::Conninfo::parse(url); !info)
    problems.push_back({"url", info.error().message});
  return problems;
}

std::string JournalOptions::host_name() const {
  char name[256] = {};
  return !host.empty() ? host : ::gethostname(name, sizeof name - 1) == 0 && name[0] != 0 ? name : "localhost";
}

}  // namespace flexi::stores::journal
