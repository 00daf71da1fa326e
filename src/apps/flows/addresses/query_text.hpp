// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "core/diagnostics.hpp"
#include "core/result.hpp"
#include "services/broker/job_options.hpp"

namespace flexi::apps {

/// The SQL of `query` or `query_file`, without a last semicolon and the comments after it. Empty: neither is set.
core::Result<std::string> query_of(const services::broker::JobOptions& job);

/// Warns if the address has a `query` that was evidently not encoded, and that decoding changes.
void diagnose_query(const std::string& url, const core::Diagnostics& diagnostics);

}  // namespace flexi::apps
