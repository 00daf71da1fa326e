// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/diagnostics.hpp"
#include "runtime/config/options.hpp"

namespace flexi::apps {

/// Warns of text that other tools would fill in, such as %Y or %{host} in a name, and {{ … }} in a header.
void diagnose_placeholders(const runtime::NamedAddress& entry, const core::Diagnostics& diagnostics);

}  // namespace flexi::apps
