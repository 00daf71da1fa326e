// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "drivers/endpoint/endpoint.hpp"

namespace flexi::connectors::mongodb {

struct Address {
  std::string name;  ///< Endpoint::name
  std::string uri;   ///< for the driver
  std::string database, collection;

  /// Reads our options, and passes those of a MongoDB connection string on to the driver. The collection may be empty.
  static core::Result<Address> of(drivers::Endpoint endpoint, const runtime::Describe& describe);
};

}  // namespace flexi::connectors::mongodb
