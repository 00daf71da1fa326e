// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "connectors/cron/schedule.hpp"
#include "connectors/endpoint_kind.hpp"

namespace flexi::connectors::cron {

/// "cron:0 7 * * 1-5?zone=Europe/Berlin": a message at each of these times.
extern const EndpointKind kKind;

core::Result<std::unique_ptr<Source>> make_source(const Endpoint& from);
/// @param now the clock: tests have one of their own
std::unique_ptr<Source> make_source(Schedule schedule, std::function<core::Timestamp()> now);

}  // namespace flexi::connectors::cron
