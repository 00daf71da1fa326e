// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::connectors::mysql {

extern const Connector kConnector;

core::Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from);
core::Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to);
core::Result<std::unique_ptr<tables::Database>> open_database(const drivers::Endpoint& endpoint);

}  // namespace flexi::connectors::mysql
