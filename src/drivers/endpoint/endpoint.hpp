// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/result.hpp"
#include "runtime/config/options.hpp"

namespace flexi::drivers {

/// The address of a source or a destination that is no service of ours: "kafka://one:9092,two:9092/orders?group=erp".
/// Each scheme reads what follows the hosts itself: '#' is no fragment, a blank may stand in it.
struct Endpoint {
  std::string scheme;                ///< "kafka"
  std::string user{}, password{};    ///< decoded
  std::vector<std::string> hosts{};  ///< "one:9092", as written; empty: the scheme has none, or its default is meant
  std::string path{};                ///< what follows them without its slash, decoded: a topic, a file, a schedule
  std::vector<std::pair<std::string, std::string>> options{};  ///< of "?group=erp", decoded
  std::string name{};  ///< what people are shown: no login, options, tokens or values of references
  /// The same with its tokens: what its messages are known by in RabbitMQ, and were before the journal.
  std::string plain_name{};
  /// What a system that remembers its readers (a consumer group, a durable consumer) is to know this one by, unless an
  /// option says it: two actions that read one topic each get all of it. Letters, digits, '-' and '_'.
  std::string reader = "flexiconnect";
  bool peek = false;  ///< the source must leave the server's state as it is; set only if Connector::can_peek
  /// If set, read_options() passes it the description of the options, and fails.
  std::function<void(const runtime::Describe&)> inspect{};

  /// Expands references (runtime/config/references.hpp).
  /// @return invalid_argument that says what is wrong, without the login
  static core::Result<Endpoint> parse(std::string_view url);
  /// Fills an Options struct from the options, as settings are read: with units and bounds, and an unknown one names
  /// the nearest.
  core::Result<void> read_options(const runtime::Describe& describe) const;
  /// The value of an option as written; empty if it is not given. If it is repeated, the last value counts, except that
  /// the values of `null` add up, one on each line.
  std::string option(std::string_view key) const;
  /// The hosts with a port each.
  std::vector<std::string> hosts_or(std::string_view host, std::uint16_t port) const;
  /// As an error about it begins: "kafka://one:9092/orders: "
  core::Error wrong(std::string_view what) const { return core::invalid_argument(name + ": " + std::string(what)); }
};

}  // namespace flexi::drivers
