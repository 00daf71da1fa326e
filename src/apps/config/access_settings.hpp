// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "apps/config/settings.hpp"
#include "services/access/policy.hpp"

// Who may call what, according to the settings. `actions` is a parameter because a reload replaces it.

namespace flexi::apps {

services::access::Policy policy_of(const Settings& settings, const services::broker::CustomActions& actions);

/// Whether a service that runs in this process refuses anonymous callers.
bool restricts_own_services(const Settings& settings);

/// What other machines can use without a credential, apart from logins and probes: "mail", "/hooks/form",
/// "syslog://0.0.0.0:514".
std::vector<std::string> open_to_other_machines(const Settings& settings,
                                                const services::broker::CustomActions& actions);
/// The same as a sentence, with the remedy. Empty: nothing is open.
std::string exposure_notice(const Settings& settings);

/// @param origins the keys that were given
runtime::Problems access_problems(const Settings& settings, const std::map<std::string, std::string>& origins);
/// A separate service does not start without the token by which the others recognise it, unless `production` is false.
runtime::Problems check_shared_token(const Settings& settings);
runtime::Problems access_warnings(const Settings& settings);

}  // namespace flexi::apps
