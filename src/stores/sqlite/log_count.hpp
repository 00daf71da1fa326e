// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "stores/sqlite/log_search.hpp"

namespace flexi::stores::sqlite {

/// How many entries of `range` pass the query's name, terms and trace.
core::Result<std::uint64_t> count_entries(drivers::sqlite::Connection& connection, const core::LogQuery& query, const LogRange& range,
                                          const core::CallContext& context);

}  // namespace flexi::stores::sqlite
