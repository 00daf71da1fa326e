// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::connectors::sqlite {

extern const Connector kConnector;

core::Result<std::unique_ptr<tables::Database>> open_database(const drivers::Endpoint& endpoint);

}  // namespace flexi::connectors::sqlite
