// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/destination.hpp"
#include "core/source.hpp"
#include "drivers/endpoint/endpoint.hpp"

namespace flexi::drivers {
struct TemplateSupport;
}

namespace flexi::tables {
class Database;
}

namespace flexi::connectors {

/// What one folder offers, as its `kConnector`. src/apps/flows/endpoints.cpp lists them all.
struct Connector {
  std::vector<std::string_view> schemes;  ///< "redis", "rediss"; the first names the kind
  /// The factories validate the whole address and connect to nothing. Null: there is no such source or destination.
  core::Result<std::unique_ptr<core::Source>> (*source)(const drivers::Endpoint& from) = nullptr;
  core::Result<std::unique_ptr<core::Destination>> (*destination)(const drivers::Endpoint& to) = nullptr;
  /// A warning about a valid address, such as "may lose …". Null or empty: there is none.
  std::string (*warning)(const drivers::Endpoint& endpoint) = nullptr;

  /// Where a source's position is kept, which decides whether `copy --restart` can reset it.
  enum class Position { checkpoint, reader_group, none };
  Position position = Position::none;
  /// A checkpoint for people: "orders.csv: line 17". Null: the server keeps the position.
  std::string (*describe_checkpoint)(const std::string& checkpoint) = nullptr;
  /// Where it runs in a cluster: in any one process, as a source in every process because its server divides the records, or on its own host.
  enum class Placement { any, group, host };
  Placement placement = Placement::any;
  bool can_peek = false;  ///< its source honours Endpoint::peek, or changes nothing anyway
  /// Whether this valid source reads a database's changes. Null: none does.
  bool (*reads_changes)(const drivers::Endpoint& from) = nullptr;
  /// Whether this valid source listens for other machines and asks them for no credential. Null: none does.
  bool (*is_open)(const drivers::Endpoint& from) = nullptr;
  const drivers::TemplateSupport* templates = nullptr;  ///< null: its destination's address can have no template
  /// Connects for `verify`. Null: it has no tables, and cannot be mirrored.
  core::Result<std::unique_ptr<tables::Database>> (*open_database)(const drivers::Endpoint& endpoint) = nullptr;
  /// A checkpoint from which a change source takes a new snapshot of one table. @return not_found if it has read no such table
  core::Result<std::string> (*reset_table)(const std::string& checkpoint, const std::string& table) = nullptr;
  /// Whether a plain path means this connector rather than a file of records. Null: none does.
  bool (*claims_path)(const std::string& path) = nullptr;
  /// Whether this valid source ends by itself although it has no `follow=no`. Null: none does.
  bool (*is_finite)(const drivers::Endpoint& from) = nullptr;

  // For `flexiconnect connectors` and the reference, beside the options that the factories describe.
  std::string_view summary{}, example{}, guarantees{};
};

}  // namespace flexi::connectors
