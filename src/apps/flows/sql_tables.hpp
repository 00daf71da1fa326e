// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "tables/table_sink.hpp"
#include "tables/write/replacement.hpp"

namespace flexi::apps {

/// @return unimplemented unless the table engine writes it
core::Result<std::unique_ptr<tables::ReplaceableTable>> open_sql_table(const std::string& url);
/// For an address that has been checked.
core::Result<std::unique_ptr<tables::ReplaceableTable>> open_sql_table(const drivers::Endpoint& to);
/// @param urls of such tables in one database
core::Result<std::unique_ptr<tables::TableSink>> open_sql_sink(const std::vector<std::string>& urls);

}  // namespace flexi::apps
