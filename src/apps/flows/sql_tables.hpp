// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "tables/sync/triggers.hpp"
#include "tables/table_sink.hpp"
#include "tables/write/replacement.hpp"

namespace flexi::apps {

/// @return unimplemented unless the table engine writes it
core::Result<std::unique_ptr<tables::ReplaceableTable>> open_sql_table(const std::string& url);
/// For an address that has been checked.
core::Result<std::unique_ptr<tables::ReplaceableTable>> open_sql_table(const drivers::Endpoint& to);
/// @param urls of such tables in one database
core::Result<std::unique_ptr<tables::TableSink>> open_sql_sink(const std::vector<std::string>& urls,
                                                               tables::TriggerMode triggers = tables::TriggerMode::all);

/// Removes the option `triggers` from the destination of a sync, because a connector takes it only for a mirror. It
/// stays where the database has no triggers, and is refused there like any unknown option.
core::Result<tables::TriggerMode> take_trigger_mode(std::string& url);

}  // namespace flexi::apps
