// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::connectors::syslog {

/// "syslog://127.0.0.1:5514": listens for messages.
extern const Connector kConnector;

}  // namespace flexi::connectors::syslog
