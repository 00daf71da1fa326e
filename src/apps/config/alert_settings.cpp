// SPDX-License-Identifier: Apache-2.0
#include "apps/config/alert_settings.hpp"

#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/endpoints.hpp"

namespace flexi::apps {

runtime::Problems check_alerts(const services::alerts::AlertOptions& options) {
  runtime::Problems problems;
  for (auto& url : options.to) {
    if (url.starts_with(kMailto)) {
      if (!url.contains('@'))
        problems.push_back({"to", "\"" + url + "\" has no e-mail address: write mailto:you@example.com"});
    } else if (is_own_service(url)) {
      problems.push_back({"to", "action:, log: and mail: are destinations of actions: write mailto:you@example.com, or "
                                "give an action the source events:"});
    } else if (auto plain = refuse_template(url); !plain) {
      problems.push_back({"to", plain.error().message});
    } else if (auto checked = check_destination(url); !checked) {
      problems.push_back({"to", checked.error().message});
    }
  }
  return problems;
}

}  // namespace flexi::apps
