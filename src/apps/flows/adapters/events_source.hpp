// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/connector.hpp"

namespace flexi::apps {

/// "events:", "events://host:8080": the alerts of a running server, each as a message.
core::Result<std::unique_ptr<core::Source>> make_events_source(const drivers::Endpoint& from);

}  // namespace flexi::apps
