// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "connectors/connector.hpp"
#include "connectors/cron/schedule.hpp"

namespace flexi::connectors::cron {

/// "cron:0 7 * * 1-5?zone=Europe/Berlin": a message at each of these times.
extern const Connector kConnector;

core::Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from);
/// @param now the clock: tests have one of their own
std::unique_ptr<core::Source> make_source(Schedule schedule, std::function<core::Timestamp()> now);

}  // namespace flexi::connectors::cron
