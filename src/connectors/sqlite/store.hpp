// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "core/destination.hpp"
#include "drivers/endpoint/endpoint.hpp"

namespace flexi::connectors::sqlite {

core::Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to);

}  // namespace flexi::connectors::sqlite
