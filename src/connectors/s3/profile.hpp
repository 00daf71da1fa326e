// SPDX-License-Identifier: Apache-2.0
#pragma once

// Amazon's shared configuration: environment variables, ~/.aws/config and ~/.aws/credentials.

#include <map>
#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::connectors::s3 {

using Profile = std::map<std::string, std::string>;

/// @return `otherwise` if it is unset or empty
std::string variable(const char* name, std::string otherwise = {});
/// Adds the settings of one section of an INI text, without nested ones.
void read_section(std::string_view text, std::string_view section, Profile& profile);
/// @param name empty: AWS_PROFILE, or else the default one, which need not exist
core::Result<Profile> load_profile(std::string name);

}  // namespace flexi::connectors::s3
