// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "drivers/endpoint/endpoint.hpp"

namespace flexi::connectors::mongodb {

struct Address {
  std::string name;  ///< Endpoint::name
  std::string uri;   ///< for the driver
  std::string database, collection;
  std::string hosts{};  ///< sorted, with their ports

  /// For messages about one of its collections.
  std::string name_of(const std::string& member) const {
    return collection.empty() ? name + (name.ends_with('/') ? "" : "/") + member : name;
  }

  /// Reads our options, and passes those of a MongoDB connection string on to the driver. The collection may be empty.
  /// @param describe null: our options are ignored
  static core::Result<Address> of(drivers::Endpoint endpoint, const runtime::Describe& describe);
};

}  // namespace flexi::connectors::mongodb
