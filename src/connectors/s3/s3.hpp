// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "connectors/connector.hpp"

namespace flexi::connectors::s3 {

core::Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from);
core::Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to);

extern const Connector kConnector;

}  // namespace flexi::connectors::s3
