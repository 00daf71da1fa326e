// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::connectors::duckdb {

extern const Connector kConnector;

}  // namespace flexi::connectors::duckdb
