// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::connectors::otlp {

/// "otlp://127.0.0.1:4318": listens for OpenTelemetry logs.
extern const Connector kConnector;

}  // namespace flexi::connectors::otlp
