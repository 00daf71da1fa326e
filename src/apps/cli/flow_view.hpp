// SPDX-License-Identifier: Apache-2.0
#pragma once

// The one table in which all commands show sources and destinations.

#include <boost/json/array.hpp>
#include <string>

#include "apps/cli/fitted_table.hpp"

namespace flexi::apps::cli {

/// Those in trouble come first.
/// @param flows of GET /flows
void print_flow_table(const boost::json::array& flows, const TableLayout& layout);
/// The same, cut to the terminal, which it clears first.
std::string flow_screen(const std::string& url, const boost::json::array& flows);
/// For the rows of GET /system, /sources and /backlogs, which have totals instead of rates.
void print_endpoint_table(const boost::json::array& sources, const boost::json::array& destinations);

}  // namespace flexi::apps::cli
