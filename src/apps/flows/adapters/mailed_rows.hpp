// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "pipeline/spec.hpp"
#include "runtime/config/options.hpp"

namespace flexi::apps {

/// For a source whose action sends mails. If it follows a table, it then warns when it begins with rows that are
/// already there.
void detect_mailed_rows(pipeline::SourceSpec& spec, const runtime::NamedAddress& entry);

}  // namespace flexi::apps
