// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "runtime/config/options.hpp"

namespace flexi::drivers::changes {

/// The option `events` of a change source.
struct WrittenFormat {
  std::string name = "plain";

  bool is_debezium() const { return name == "debezium"; }
  void describe(runtime::OptionVisitor& v) {
    v.field("events", name, "The format of change events; debezium has Kafka Connect schemas and tombstones",
            {.one_of = "plain, debezium"});
  }
};

/// The option `events` of a destination.
struct AppliedFormat {
  std::string name = "auto";

  void describe(runtime::OptionVisitor& v) {
    v.field(
        "events", name,
        "With apply=changes, the format of events without a schema; plain takes ambiguous values as they are written",
        {.one_of = "auto, plain, debezium"});
  }
};

}  // namespace flexi::drivers::changes
