// SPDX-License-Identifier: Apache-2.0
#include "services/alerts/alert_options.hpp"

namespace flexi::services::alerts {

using namespace std::chrono_literals;

void AlertOptions::describe(runtime::OptionVisitor& v) {
  v.field("to", to,
          "Recipients of alerts: https://hooks.slack.com/…, mailto:you@example.com, or any destination "
          "(docs/guides/alerts.md)",
          {.never_empty = true, .audience = runtime::kEveryday});
  v.field("form", form, "Format of an alert; auto detects it from the address, and is JSON otherwise",
          {.never_empty = true, .one_of = "auto, slack, teams, discord, ntfy, text, json"});
  v.field("after", after, "How long a problem must last before an alert is sent", {.least = 0, .most = 24h});
  v.field("waiting", waiting, "Age of a queued message at which an alert is sent", {.least = 1s, .most = 24h * 30});
  v.field("queue_percent", queue_percent,
          "Fill level of the embedded queue or an action's quota, in percent, at which an alert is sent",
          {.least = 1, .most = 100});
  v.field("disk_percent", disk_percent, "Fill level of the data folder's disk, in percent, at which an alert is sent",
          {.least = 1, .most = 100});
  v.field("retained_bytes", retained_bytes,
          "Size of the WAL that a source's replication slot retains, at which an alert is sent", {.least = 1});
  v.field("interval", interval, "Interval between checks", {.least = 10ms, .most = 1h, .audience = runtime::kInternal});
}

}  // namespace flexi::services::alerts
