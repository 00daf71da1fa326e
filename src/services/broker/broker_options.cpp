// SPDX-License-Identifier: Apache-2.0
#include "services/broker/broker_options.hpp"

#include <algorithm>

namespace flexi::services::broker {

using core::Via;
using runtime::append_problems;
using runtime::Problems;

std::vector<Via> vias_of(const std::vector<std::string>& names) {
  std::vector<Via> vias;
  for (auto& name : names)
    if (auto via = core::via_from(name); via && *via != Via::automatic) vias.push_back(*via);
  return vias;
}

namespace {

void check_names(Problems& problems, const char* path, const std::vector<std::string>& names) {
  for (auto it = names.begin(); it != names.end(); ++it) {
    const auto via = core::via_from(*it);
    if (!via || *via == Via::automatic) problems.push_back({path, "\"" + *it + "\" is not one of " + core::list_vias()});
    else if (std::find(names.begin(), it, *it) != it) problems.push_back({path, "\"" + *it + "\" is listed twice"});
  }
}

}  // namespace

void RouteOptions::describe(runtime::OptionVisitor& v) {
  if (kind != Kind::authentication) {
    v.field("ack", ack, "Default acknowledgement: respond once the request is accepted into the queue, or once it is stored", {.never_empty = true, .one_of = "accepted, stored"});
    v.field("accepted_order", accepted_order, "Transports to try, in order, for ack: accepted", {.never_empty = true});
  }
  v.field("stored_order", stored_order, "Transports to try, in order, for ack: stored", {.never_empty = true});
  v.field("forbidden", forbidden, "Transports that the broker does not use, even if a request asks for them; the listener still may");
  if (kind == Kind::effect) v.field("idempotent", idempotent, "Handling a request twice is harmless, so it may be retried after an unknown outcome");
}

Problems RouteOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (kind == Kind::authentication && ack != "stored") problems.push_back({"ack", "must be stored"});
  check_names(problems, "accepted_order", accepted_order);
  check_names(problems, "stored_order", stored_order);
  check_names(problems, "forbidden", forbidden);
  auto all_forbidden = [this](const std::vector<std::string>& order) {
    return std::all_of(order.begin(), order.end(), [this](auto& name) { return std::find(forbidden.begin(), forbidden.end(), name) != forbidden.end(); });
  };
  if (kind != Kind::authentication && all_forbidden(accepted_order)) problems.push_back({"accepted_order", "must name a transport that is not forbidden"});
  if (all_forbidden(stored_order)) problems.push_back({"stored_order", "must name a transport that is not forbidden"});
  return problems;
}

void describe_callers(runtime::OptionVisitor& v, std::vector<std::string>& callers) {
  v.field("callers", callers, "Who may call it: anyone, nobody, or any of users, role:NAME, keys, key:NAME and administrators. The default depends on production (docs/deployment/production.md)",
          {.never_empty = true, .audience = callers.empty() ? runtime::Audience::advanced : runtime::kEveryday, .unset = callers.empty()});
}

void describe_delay_quota(runtime::OptionVisitor& v, std::int64_t& max_delayed_per_user) {
  v.field("max_delayed_per_user", max_delayed_per_user, "Delayed requests that each user may have waiting at a broker; anonymous callers count as one user. 0: only keys and administrators may delay",
          {.least = 0, .most = 1'000'000});
}

void BuiltInOptions::describe(runtime::OptionVisitor& v) {
  describe_callers(v, callers);
  if (kind == Kind::effect) describe_delay_quota(v, max_delayed_per_user);
  RouteOptions::describe(v);
}

void BrokerOptions::describe(runtime::OptionVisitor& v) {
  v.field("attempt_timeout", attempt_timeout, "Time for one transport while another remains to be tried; 0: all of the caller's remaining time", {.least = 0});
  v.field("max_payload_bytes", max_payload_bytes, "Largest payload, as JSON, on any transport; every service must accept this much", {.least = 1024, .most = 1 << 28});
  v.field("keep_answers", keep_answers, "How long a custom service's answer is kept in memory for repeats of its idempotency key; 0: every repeat calls the service",
          {.least_bare = runtime::kForgetsByAge, .least = 0, .most = std::chrono::hours(365 * 24)});
  v.field("max_kept_answer_bytes", max_kept_answer_bytes, "Memory for these answers; the oldest are evicted first", {.least = 1024});
  v.group("auth", "Routing of logins", auth);
  v.group("log", "Routing of log entries", log);
  v.group("mail", "Routing of mails", mail);
  v.group("custom", "Routing of custom actions, unless [actions.NAME] overrides it", custom);
  v.group("rate_limit", "Limits on requests per second", rate_limit);
  v.group("concurrency", "Limit on requests that run at once, for each action", concurrency);
  v.group("retry", "Retries after transient failures", retry);
  v.group("circuit", "Circuit breaker for failing transports", circuit);
}

Problems BrokerOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  append_problems(problems, "auth", auth.validate());
  append_problems(problems, "log", log.validate());
  append_problems(problems, "mail", mail.validate());
  append_problems(problems, "custom", custom.validate());
  append_problems(problems, "rate_limit", rate_limit.validate());
  append_problems(problems, "concurrency", concurrency.validate());
  append_problems(problems, "retry", retry.validate());
  append_problems(problems, "circuit", circuit.validate());
  return problems;
}

}  // namespace flexi::services::broker
