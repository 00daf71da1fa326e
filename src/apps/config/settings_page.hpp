// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace flexi::apps {

/// The manual's page of all settings, in Markdown: docs/reference/settings.md.
std::string settings_page();

}  // namespace flexi::apps
