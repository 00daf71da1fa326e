// SPDX-License-Identifier: Apache-2.0
#pragma once

// What is meant to hide data must work before a flow reads anything. These checks also run when a flow resumes.

#include <string>

#include "pipeline/spec.hpp"
#include "services/broker/custom_action_options.hpp"

namespace flexi::apps {

/// Blocks, and changes nothing.
/// @param is_new it also reads the first rows of tables that have no masked column
/// @return invalid_argument if an exclusion or a hiding step names what the source lacks, or if the first rows show
///         masked values in another column. Any other error: the source could not be asked
core::Result<void> check_hidden_data(const services::broker::CustomActionOptions& action,
                                     const runtime::NamedAddress& source, bool is_new);

/// Makes opening the source fail until that has passed.
void add_start_check(pipeline::SourceSpec& spec, const services::broker::CustomActionOptions& action,
                     const runtime::NamedAddress& source, bool is_new);

}  // namespace flexi::apps
