// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/destination.hpp"
#include "core/diagnostics.hpp"
#include "core/source.hpp"
#include "drivers/endpoint/endpoint.hpp"

namespace flexi::drivers {
struct TemplateSupport;
}

namespace flexi::tables {
class Database;
}

namespace flexi::connectors {

/// What the canonical form of an address depends on. State is stored under that form, so it must never change for a
/// released address.
struct Addressing {
  /// An option that selects other data, or gives a checkpoint another meaning.
  struct Selector {
    std::string_view option, default_value{};
  };

  std::vector<std::uint16_t> default_ports{};  ///< in the order of the schemes; further schemes have none
  bool path_is_file = false;
  std::string_view default_path{};  ///< means the same as no path
  std::vector<Selector> selectors{};
  /// A last "name=value" that is only part of an option. Null or empty: there is none.
  std::string (*nested_selector)(const drivers::Endpoint& endpoint) = nullptr;
};

/// What can happen to messages after a crash or a lost connection. The texts are Markdown without links.
struct Guarantee {
  std::string_view delivery{};                 ///< "at least once"; empty: the connector does not have this role
  std::vector<std::string_view> conditions{};  ///< exceptions, bounds, and the server settings that it relies on
};

// The usual results of Connector::after_restore.
inline constexpr std::string_view kResumesAtBackup =
    "resumes at the position in the backup, so later messages may be read again";
inline constexpr std::string_view kResumesAtServer =
    "its server tracks the position, so messages acknowledged since the backup are not read again";
inline constexpr std::string_view kCannotReadAgain =
    "has no position, so messages received since the backup are not read again";

/// What one folder offers, as its `kConnector`. src/apps/flows/endpoints.cpp lists them all.
struct Connector {
  std::vector<std::string_view> schemes;  ///< "redis", "rediss"; the first names the kind
  Addressing addressing{};
  /// The factories validate the whole address and connect to nothing. Null: there is no such source or destination.
  core::Result<std::unique_ptr<core::Source>> (*source)(const drivers::Endpoint& from) = nullptr;
  core::Result<std::unique_ptr<core::Destination>> (*destination)(const drivers::Endpoint& to) = nullptr;
  /// Reports what may be a mistake in a valid address. Null: nothing can be.
  void (*diagnose)(const drivers::Endpoint& endpoint, const core::Diagnostics& diagnostics) = nullptr;

  /// Where a source's position is kept, which decides whether `copy --restart` can reset it.
  enum class Position { checkpoint, reader_group, none };
  Position position = Position::none;
  /// A checkpoint for people: "orders.csv: line 17". Null: the server keeps the position.
  std::string (*describe_checkpoint)(const std::string& checkpoint) = nullptr;
  /// Where it runs in a cluster: in any one process, as a source in every process because its server divides the
  /// records, or on its own host.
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
  /// What remains of a checkpoint when its source starts again from the beginning. Null: nothing.
  std::string (*reset_checkpoint)(const drivers::Endpoint& from, const std::string& checkpoint) = nullptr;
  /// A checkpoint from which a change source takes a new snapshot of one table.
  /// @return not_found if it has read no such table
  core::Result<std::string> (*reset_table)(const std::string& checkpoint, const std::string& table) = nullptr;
  /// Whether a plain path means this connector rather than a file of records. Null: none does.
  bool (*claims_path)(const std::string& path) = nullptr;
  /// Whether this valid source ends by itself although it has no `follow=no`; a followed file counts too. Null: none
  /// does.
  bool (*is_finite)(const drivers::Endpoint& from) = nullptr;
  /// Whether this source is a pipe, which has no position and cannot be peeked. Null: none is.
  bool (*is_pipe)(const drivers::Endpoint& from) = nullptr;
  bool generates_messages = false;  ///< so a source with a changed address has nothing to read again
  /// Whether this destination applies all changes to one table. Null: it does if its path is DATABASE/TABLE.
  bool (*names_one_table)(const drivers::Endpoint& to) = nullptr;
  /// What a source does after its journal is restored from a backup. Null: what `position` implies.
  /// @param from has only the path and the selectors
  std::string_view (*after_restore)(const drivers::Endpoint& from) = nullptr;

  // For `flexiconnect connectors` and the reference, beside the options that the factories describe.
  std::string_view summary{}, example{};
  std::string_view order{};  ///< "kept", "per key"
  Guarantee as_source{}, as_destination{};

  bool reads_pipe(const drivers::Endpoint& from) const { return is_pipe && is_pipe(from); }
  /// 0: its scheme has none.
  std::uint16_t default_port(const drivers::Endpoint& endpoint) const {
    const auto index = static_cast<std::size_t>(std::ranges::find(schemes, endpoint.scheme) - schemes.begin());
    return index < addressing.default_ports.size() ? addressing.default_ports[index] : 0;
  }
};

}  // namespace flexi::connectors
