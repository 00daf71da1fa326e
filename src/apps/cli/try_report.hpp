// SPDX-License-Identifier: Apache-2.0
#pragma once

// What `try` makes of a FlowPreview (schemas/openapi.yaml). Each function returns an ExitCode.

#include <boost/json/object.hpp>
#include <string>

namespace flexi::apps::cli {

/// Prints each step and each destination. If there is only one result and no step, it prints just that result.
int print_preview(const boost::json::object& preview);
/// exit_refused if a message has failed, or if none would be delivered.
int judge_preview(const boost::json::object& preview);
/// Prints the first difference.
/// @param file the delivered messages, one on each line, or the output of `try --json`
int compare_preview(const boost::json::object& preview, const std::string& file);

}  // namespace flexi::apps::cli
