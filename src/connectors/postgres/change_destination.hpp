// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/postgres/row_converter.hpp"

namespace flexi::connectors::postgres {

/// For `apply=changes`.
core::Result<std::unique_ptr<core::Destination>> make_change_destination(const drivers::Endpoint& to,
                                                                         const WriteOptions& options);

}  // namespace flexi::connectors::postgres
