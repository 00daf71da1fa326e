// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "connectors/destination.hpp"
#include "connectors/driver_names.hpp"
#include "connectors/source.hpp"
#include "drivers/endpoint/endpoint.hpp"

namespace flexi::connectors {

/// What a folder here offers to messages of others; src/apps/server/endpoints.cpp has a row for each. docs/endpoints.md says what each guarantees.
struct EndpointKind {
  std::vector<std::string_view> schemes;  ///< "redis", "rediss"
  /// Checks the whole address, connects to nothing. Null: there is no such source, or destination.
  core::Result<std::unique_ptr<Source>> (*source)(const Endpoint& from) = nullptr;
  core::Result<std::unique_ptr<Destination>> (*destination)(const Endpoint& to) = nullptr;
  /// What to be warned of at a right address: "may lose …". Empty, or null: nothing.
  std::string (*doubt)(const Endpoint& endpoint) = nullptr;
};

}  // namespace flexi::connectors
