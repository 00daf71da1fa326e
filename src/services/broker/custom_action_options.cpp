// SPDX-License-Identifier: Apache-2.0
#include "services/broker/custom_action_options.hpp"

#include <algorithm>
#include <set>

#include "runtime/net/address.hpp"
#include "runtime/net/origin_names.hpp"

namespace flexi::services::broker {

using core::Via;
using runtime::Problems;

namespace {

constexpr std::size_t kMaxNameBytes = 48;  // a queue's name is "flexi.action.<name>.retry.<n>"
constexpr std::string_view kKey = "amqp:action.";

// Beside our own actions: a label of the metrics, and the fields that stand beside an action's payload in a body.
constexpr std::string_view kTaken[] = {"hit", "action", "via", "ack", "id"};

/// A name that is in JSON, in a URL, in a metric's label and in a queue's name without being quoted anywhere.
std::string wrong_spelling(std::string_view name) {
  const bool letters = std::all_of(name.begin(), name.end(), [](unsigned char c) { return std::isalnum(c) || c == '-' || c == '_'; });
  if (!letters || name.empty() || !std::isalpha(static_cast<unsigned char>(name.front())) || name.size() > kMaxNameBytes)
    return "must begin with a letter and have at most " + std::to_string(kMaxNameBytes) + " letters, digits, - and _";
  return {};
}

std::string wrong_name(std::string_view name) {
  if (core::find_action(name) || std::find(std::begin(kTaken), std::end(kTaken), name) != std::end(kTaken)) return "is reserved: choose another name for the action";
  return wrong_spelling(name);
}

void check_entry_names(Problems& problems, const std::string& path, const std::vector<runtime::NamedAddress>& entries) {
  std::set<std::string> claimed;
  for (auto& entry : entries) {
    if (entry.name.empty()) continue;
    if (auto wrong = wrong_spelling(entry.name); !wrong.empty()) problems.push_back({path, "the name \"" + entry.name + "\" " + wrong});
    if (!claimed.insert(entry.name).second) problems.push_back({path, "has two entries named \"" + entry.name + "\": names must be unique"});
  }
  for (auto& entry : entries)
    if (!entry.renamed_from.empty() && !claimed.insert(entry.renamed_from).second)
      problems.push_back({path, "has a renamed_from that is also an entry's name or another renamed_from: stored state can have only one owner"});
}

void check_renames(Problems& problems, const CustomActions& actions) {
  std::set<std::string> claimed;
  for (auto& [name, action] : actions) {
    const auto& former = action.renamed_from;
    if (former.empty()) continue;
    const auto path = name + ".renamed_from";
    if (auto wrong = wrong_name(former); !wrong.empty()) problems.push_back({path, wrong});
    else if (actions.contains(former)) problems.push_back({path, "names the action " + former + ", which is still configured: remove one of the two"});
    else if (!claimed.insert(former).second) problems.push_back({path, "names " + former + ", as another action does: only one can take over its state"});
  }
}

void check_journal(Problems& problems, const std::string& name, CustomActionOptions action) {
  runtime::append_problems(problems, name, runtime::check_described([&action](runtime::OptionVisitor& v) { action.describe_journal(v); }));
  check_entry_names(problems, name + ".from", action.from);
  check_entry_names(problems, name + ".to", action.to);
}

bool contains(const std::vector<Via>& vias, Via via) { return std::find(vias.begin(), vias.end(), via) != vias.end(); }

void check_targets(Problems& problems, const std::string& name, const CustomActionOptions& action) {
  if (action.url.empty() == action.to.empty()) {
    problems.push_back(action.url.empty() ? runtime::Problem{name + ".url", "is required: the address of the action's service, e.g. http://127.0.0.1:9000/" + name + "; or name its destinations with `to`"}
                                          : runtime::Problem{name + ".to", "conflicts with url: url lists the transports to one service, and `to` lists destinations that each receive the message"});
    return;
  }
  std::vector<Via> there;
  for (auto& url : action.url) {
    auto target = parse_action_target(url);
    if (!target) {
      problems.push_back({name + ".url", target.error().message});
    } else if (contains(there, target.value().via)) {
      problems.push_back({name + ".url", "has two addresses for " + std::string(core::to_string(target.value().via)) + ": give one per transport (a host name may resolve to several addresses)"});
    } else if (target.value().via == Via::amqp && target.value().endpoint != "action." + name) {
      problems.push_back({name + ".url", "the routing key of this action must be amqp:action." + name + ", not \"" + url + "\""});
    } else {
      there.push_back(target.value().via);
    }
  }
  if (there.empty()) return;
  const auto forbidden = vias_of(action.route.forbidden);
  if (there == std::vector{Via::amqp} && action.route.ack != "accepted")
    problems.push_back({name + ".ack", "must be accepted: an external consumer sends no response, so a message can't be reported as stored"});
  if (!contains(there, Via::amqp)) there.push_back(Via::amqp);  // our own queue, then on to the service
  const auto order = vias_of(action.route.ack == "accepted" ? action.route.accepted_order : action.route.stored_order);
  const auto goes = [&](Via via) { return contains(there, via) && !contains(forbidden, via); };
  if (std::none_of(order.begin(), order.end(), goes))
    problems.push_back({name + (action.route.ack == "accepted" ? ".accepted_order" : ".stored_order"), "names no transport that its url offers"});
}

void check_webhooks(Problems& problems, const std::string& name, CustomActionOptions action) {
  runtime::append_problems(problems, name, runtime::check_described([&action](runtime::OptionVisitor& v) { action.describe_webhooks(v); }));
  const bool to_web = std::any_of(action.to.begin(), action.to.end(), [](auto& entry) { return entry.url.starts_with("http") || entry.url.starts_with("${"); });
  if (!to_web && !action.secret_file.empty()) problems.push_back({name + ".secret_file", "applies only to https:// and http:// destinations, and `to` has none"});
  const bool from_web = std::any_of(action.from.begin(), action.from.end(), [](auto& entry) { return entry.url.starts_with("http"); });
  if (!to_web && !from_web && action.public_only) problems.push_back({name + ".public_only", "applies only to https:// and http:// destinations and sources, and the action has none"});
  const bool is_signed = !action.hook.empty() && action.hook != "open";
  if (is_signed && action.hook_secret_file.empty()) problems.push_back({name + ".hook_secret_file", "is required: the secret that the sender signs with; or set hook = \"open\" to accept any sender"});
  if (!is_signed && !action.hook_secret_file.empty()) problems.push_back({name + ".hook_secret_file", "requires a signature scheme: hook = \"github\", \"stripe\", \"slack\" or \"standard\""});
  runtime::append_problems(problems, name + ".hook_hmac", runtime::check_fields(action.hook_hmac));
  if ((action.hook == "hmac") == action.hook_hmac.header.empty()) problems.push_back({name + ".hook_hmac.header", "and hook = \"hmac\" require each other"});
  if (action.hook.empty() && action.hook_max_body_bytes > 0) problems.push_back({name + ".hook_max_body_bytes", "requires hook"});
  if (action.hook == "open" && action.is_protected) problems.push_back({name + ".hook", "accepts any sender, but the action is protected"});
  if (!action.hook.empty() && contains(vias_of(action.route.forbidden), Via::amqp)) problems.push_back({name + ".hook", "requires the queue, but amqp is forbidden"});
}

void check_hook_origin(Problems& problems, const std::string& name, const CustomActionOptions& action) {
  namespace net = runtime::net;
  if (action.hook_get && action.hook != "open") problems.push_back({name + ".hook_get", "requires hook = \"open\", because no signature covers a query"});
  if (!action.hook_keep.empty() && (action.hook.empty() || action.to.empty())) problems.push_back({name + ".hook_keep", "requires hook and to"});
  if (action.hook_forward && (action.hook.empty() || action.to.empty())) problems.push_back({name + ".hook_forward", "requires hook and to"});
  if (action.hook.empty()) return;
  const auto signature = net::normalized_origin_name(std::string(net::kHeaderOrigin) + action.hook_hmac.header);
  const auto is_credential = [&signature](const std::string& field) { return net::is_credential_origin(field) || field == signature; };
  for (const auto& given : action.hook_keep) {
    const auto field = net::normalized_origin_name(given);
    const auto has_prefix = [&field](std::string_view prefix) { return field.starts_with(prefix) && field != prefix; };
    if (field != net::kSenderOrigin && !has_prefix(net::kQueryOrigin) && !has_prefix(net::kHeaderOrigin))
      problems.push_back({name + ".hook_keep", "\"" + given + "\" must be sender, query.NAME or header.NAME"});
    else if (is_credential(field)) problems.push_back({name + ".hook_keep", "\"" + given + "\" is a credential, which is never stored: remove it"});
  }
  for (const auto& field : action.origin_names)
    if (is_credential(field)) problems.push_back({name + ".hook", "never stores credentials: remove origin('" + field + "') from the expressions"});
}

}  // namespace

core::Result<ActionTarget> parse_action_target(std::string_view url) {
  if (const auto scheme = core::scheme_of(url)) {
    if (scheme->check) {
      FLEXI_TRY(scheme->check(url));
    } else if (scheme->has_path) {
      FLEXI_TRY(runtime::net::parse_url(url, scheme->name, scheme->port));
    } else {
      FLEXI_TRY(runtime::net::parse_endpoint(url, scheme->name, scheme->port));
    }
    return ActionTarget{scheme->via, std::string(url)};
  }
  if (url.starts_with(kKey) && url.size() > kKey.size()) return ActionTarget{Via::amqp, std::string(url.substr(5))};
  return core::invalid_argument("\"" + std::string(url) + "\" is not a service address such as http://host:port/path: it must begin with " + core::list_schemes() + ", or be amqp:action.<name>");
}

void HookHmacOptions::describe(runtime::OptionVisitor& v) {
  v.field("header", header, "The header that has the signature, e.g. X-Shopify-Hmac-Sha256");
  v.field("algorithm", algorithm, "The hash function", {.one_of = "sha1, sha256, sha512"});
  v.field("encoding", encoding, "How the signature is written", {.one_of = "hex, base64"});
  v.field("prefix", prefix, "The text before the signature, e.g. sha256=");
  v.field("id_header", id_header, "The header that identifies a delivery, so that a repeated one is stored once");
}

void CustomActionOptions::describe(runtime::OptionVisitor& v) {
  v.field("url", url, "Its service: http://host:port/path, grpc://host:port, rpc://host:port or gorpc://host:port, at most one per transport; https://, grpcs://, rpcs:// or gorpcs:// for TLS; or amqp:action.NAME for your own consumer", {.never_empty = true, .audience = runtime::kEveryday});
  v.field("to", to, "Its destinations, instead of url. Each gets every message, and has its own retries and dead letters. An entry is an address or { name, url, … } (docs/guides/flows.md)", {.never_empty = true, .audience = runtime::kEveryday});
  v.field("from", from, "Its sources, in addition to callers of the broker, e.g. nats://host:4222/orders. Entries are as in to (docs/guides/flows.md)", {.never_empty = true, .audience = runtime::kEveryday});
  v.field("steps", steps, "What is done to each message before its destinations get it, e.g. [\"where $.total > 100\", \"remove $.card\"] (docs/guides/steps.md)", {.continues = continues_step});
  v.field("masks", masks, "New values for columns of a mirror, e.g. [\"users.email=fake_email()\"] (docs/guides/masks.md)", {.continues = continues_expression});
  v.field("where", where, "The rows of a table that a mirror keeps, e.g. [\"orders:$.country = 'PT'\"] (docs/guides/masks.md)", {.continues = continues_expression});
  v.field("when", when, "SQL expression that selects the messages to deliver: $.total > 100. The others succeed, and count as filtered (docs/guides/flows.md)");
  v.field("shape", shape, "SQL expression whose value is delivered instead of the message: json_object('id', $.order.id)");
  v.field("protected", is_protected, "Callers need the token of a login, a key that lists the action, or the administrator's token. If omitted for an action with a signed hook or with database changes, this applies to callers on other machines",
          {.audience = runtime::kEveryday, .unset = is_protected_remotely()});
  describe_callers(v, callers);
  describe_delay_quota(v, max_delayed_per_user);
  job.describe(v);
  describe_journal(v);
  v.group("retry", "Retries of its queued messages", retry);
  route.describe(v);
  describe_webhooks(v);
}

void CustomActionOptions::describe_journal(runtime::OptionVisitor& v) {
  v.field("renamed_from", renamed_from, "The action's former name, whose backlogs and source positions it takes over");
  v.field("retention", retention, "How long delivered messages stay in the journal; 0: they are not kept. Undelivered messages are never removed",
          {.least_bare = runtime::kRemovesByAge, .least = 0});
  v.field("retention_max_bytes", retention_max_bytes, "Size of delivered messages beyond which the oldest are removed from the journal",
          {.least_bare = runtime::kRemovesBySize, .least = 0});
  v.field("parallelism", parallelism, "Number of parts among which the partitions of its Kafka source are divided. Each part runs the steps and destinations, in any process of a cluster; 0: the action is not divided",
          {.least = 0, .most = 1024});
}

void CustomActionOptions::describe_webhooks(runtime::OptionVisitor& v) {
  v.field("secret_file", secret_file, "File with the Standard Webhooks secret that signs requests to the webhooks in `to`: whsec_ and base64; two lines during a rotation");
  v.field("public_only", public_only, "Refuse webhooks and HTTP sources that lead to private, loopback or link-local addresses; for addresses that untrusted users may set");
  v.field("hook", hook, "Signature scheme of the webhooks that POST /hooks/<action> accepts; open: any sender. Empty: the path does not exist", {.one_of = "github, stripe, slack, standard, hmac, open"});
  v.field("hook_secret_file", hook_secret_file, "File with the secret that incoming webhooks are signed with; two lines during a rotation");
  v.field("hook_max_body_bytes", hook_max_body_bytes, "Largest body of a webhook; 0: http.max_body_bytes and broker.max_payload_bytes apply",
          {.least = 1024, .most = 64 << 20, .or_zero = true});
  v.field("hook_get", hook_get, "An open hook also accepts GET, whose query becomes the message: a JSON object of strings");
  v.field("hook_keep", hook_keep, "What a hook stores for origin() in addition to what expressions read: sender, query.NAME or header.NAME");
  v.field("hook_forward", hook_forward, "The hook accepts other methods and sub-paths, and stores each request's query and headers, including credentials, so that the webhooks in `to` get them unchanged");
  v.field("hook_refused_retention", hook_refused_retention, "How long requests with a wrong signature are kept for `hooks accept`; 0: they are not kept",
          {.least_bare = runtime::kRemovesByAge, .least = 0, .most = std::chrono::days(90)});
  v.field("hook_refused_max_bytes", hook_refused_max_bytes, "Size of these requests beyond which the oldest are deleted",
          {.least_bare = runtime::kRemovesBySize, .least = 0, .most = 1 << 30});
  v.group("hook_hmac", "How a sender with hook = hmac signs the body", hook_hmac);
}

std::vector<ActionTarget> CustomActionOptions::targets() const {
  std::vector<ActionTarget> all;
  for (auto& text : url)
    if (auto target = parse_action_target(text)) all.push_back(std::move(target).value());
  return all;
}

bool CustomActionOptions::has_own_consumer() const {
  return std::any_of(url.begin(), url.end(), [](auto& text) { return text.starts_with(kKey); });
}

Problems validate(const CustomActions& actions) {
  Problems problems;
  for (auto& [name, action] : actions) {
    if (auto wrong = wrong_name(name); !wrong.empty()) problems.push_back({name, wrong});
    check_targets(problems, name, action);
    check_webhooks(problems, name, action);
    check_hook_origin(problems, name, action);
    check_journal(problems, name, action);
    runtime::append_problems(problems, name, action.route.validate());
    runtime::append_problems(problems, name + ".retry", action.retry.validate());
  }
  check_renames(problems, actions);
  return problems;
}

}  // namespace flexi::services::broker
