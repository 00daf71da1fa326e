// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "drivers/amqp/options.hpp"
#include "drivers/endpoint/endpoint.hpp"

namespace flexi::connectors::amqp {

/// A queue or an exchange, and how to connect to its broker.
struct Address {
  std::string name{};                              ///< Endpoint::name
  std::vector<drivers::amqp::Endpoint> servers{};  ///< nodes of one cluster
  drivers::amqp::AmqpOptions connection{};
  std::string queue{}, exchange{}, key{};

  /// @param describe the options that only the source or only the destination has
  static core::Result<Address> parse(const drivers::Endpoint& endpoint,
                                     const std::function<void(runtime::OptionVisitor&, Address&)>& describe);
  /// The error for a queue or exchange that does not exist.
  core::Error missing() const;
};

}  // namespace flexi::connectors::amqp
