// SPDX-License-Identifier: Apache-2.0
#include "apps/config/settings.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>

#include "apps/config/access_settings.hpp"
#include "apps/config/alert_settings.hpp"
#include "apps/config/as_meant.hpp"
#include "apps/config/service_list.hpp"
#include "apps/config/smtp_port_settings.hpp"
#include "apps/config/warning_codes.hpp"
#include "apps/flows/addresses/endpoint_settings.hpp"
#include "apps/flows/job_settings.hpp"
#include "apps/flows/step_settings.hpp"
#include "core/error_codes.hpp"
#include "runtime/config/service_links.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/net/address.hpp"
#include "runtime/text/text_file.hpp"
#include "runtime/url/url_login.hpp"
#include "runtime/url/url_parts.hpp"
#include "services/authentication/tokens.hpp"
#include "services/broker/destination_options.hpp"
#include "transports/http/hooks.hpp"

namespace flexi::apps {

namespace {

constexpr std::size_t kMaxFileBytes = 4 << 20;
constexpr std::string_view kCertificate = "-----BEGIN CERTIFICATE-----";
constexpr std::pair<std::string_view, runtime::LogLevel> kLevels[] = {
    {"debug", runtime::LogLevel::debug}, {"info", runtime::LogLevel::info}, {"warning", runtime::LogLevel::warning}, {"error", runtime::LogLevel::error}};
constexpr std::pair<std::string_view, runtime::LogFormat> kFormats[] = {
    {"auto", runtime::LogFormat::automatic}, {"json", runtime::LogFormat::json}, {"human", runtime::LogFormat::human}};

template <class Table>
auto find(const Table& table, std::string_view name) {
  return std::find_if(std::begin(table), std::end(table), [&](auto& entry) { return entry.first == name; });
}

bool is_loopback_host(std::string_view host) { return host == "localhost" || host == "::1" || host == "[::1]" || host.starts_with("127."); }

/// Whether mails reach people on other machines, and not a developer's mail catcher.
bool has_remote_recipients(const Settings& settings) {
  if (!traits_of(settings.role).runs("mail")) return settings.production;
  return settings.mails_go_by_smtp() && (settings.production || !is_loopback_host(settings.smtp.host));
}

void diagnose_link_url(const Settings& settings, const core::Diagnostics& diagnostics) {
  const auto host = runtime::split_host_port(runtime::split_url(settings.authentication.link_url).hosts).host;
  const bool is_local = is_loopback_host(host) || host.ends_with(".localhost") || host == "0.0.0.0";
  if (is_local && traits_of(settings.role).runs(kAuthentication) && has_remote_recipients(settings))
    diagnostics.report("link-is-local"_code, "mailed links lead to " + std::string(host) + ", so users cannot sign up or reset a password",
                       "put your public address into authentication.link_url");
}

void append(runtime::Problems& all, const runtime::Problems& more) { all.insert(all.end(), more.begin(), more.end()); }

core::Result<void> check_endpoint(const std::string& endpoint, const core::Scheme& scheme) {
  if (scheme.check) return scheme.check(endpoint);
  FLEXI_TRY(runtime::net::parse_endpoint(endpoint, scheme.name, scheme.port));
  return core::ok();
}

void check_endpoints(runtime::Problems& problems, const std::string& key, const std::vector<std::string>& endpoints) {
  std::set<core::Via> seen;
  for (auto& endpoint : endpoints) {
    const auto scheme = core::scheme_of(endpoint);
    if (!scheme) problems.push_back({key, "\"" + runtime::without_login(endpoint) + "\" is not an endpoint such as http://127.0.0.1:8083"});
    else if (auto checked = check_endpoint(endpoint, *scheme); !checked) problems.push_back({key, checked.error().message});
    else if (!seen.insert(scheme->via).second) problems.push_back({key, "has two endpoints for " + std::string(core::to_string(scheme->via)) + ": use one host name that resolves to several addresses"});
  }
}

/// Two listeners of one process can't have one address, nor one of them all addresses of the other's port.
void check_addresses(runtime::Problems& problems, const Settings& settings) {
  std::vector<std::pair<std::string, boost::asio::ip::tcp::endpoint>> taken;
  settings.each_transport([&](auto& transport) {
    const auto& listen = transport.listen();
    auto parsed = runtime::net::parse_listen(listen, core::default_port(transport.via()));
    if (listen.empty() || !parsed || parsed.value().port() == 0) return;  // what is wrong is told elsewhere; port 0 gets a free one
    const auto& own = parsed.value();
    const auto key = std::string(core::to_string(transport.via())) + ".listen";
    for (auto& [other, endpoint] : taken)
      if (endpoint.port() == own.port() && (endpoint.address() == own.address() || endpoint.address().is_unspecified() || own.address().is_unspecified()))
        problems.push_back({key, listen + " is already used by " + other + ": give each listener its own port"});
    taken.emplace_back(key, own);
  });
}

/// @param marker what the file must hold; empty: a text
void check_file(runtime::Problems& problems, const char* key, const std::string& file, std::string_view marker) {
  if (file.empty()) return;
  std::ifstream in(file, std::ios::binary);
  std::string text;
  if (in) text.assign(std::istreambuf_iterator<char>(in), {});
  if (!in) return problems.push_back({key, "can't read " + file});
  if (marker.empty()) {
    if (runtime::trimmed(text).empty()) problems.push_back({key, file + " is empty"});
    return;
  }
  // What reads such a file skips a first line that does not begin with dashes, and the certificate below it.
  const auto start = runtime::start_of_text(text);
  if (start.encoding != runtime::Encoding::utf8 || (start.mark_bytes > 0 && text.starts_with("\xEF\xBB\xBF-----")))
    problems.push_back({key, file + " begins with a byte-order mark, or is UTF-16: save it as UTF-8 without BOM"});
  else if (text.find(marker) == text.npos)
    problems.push_back({key, file + " is not a PEM file of the required kind: it has no " + std::string(marker)});
}

/// The settings that name the files of one end of TLS.
struct TlsKeys {
  const char *certificate = "", *key = "", *ca = "";
};

void check_tls(runtime::Problems& problems, runtime::net::Tls::End end, const runtime::net::TlsFiles& files, const TlsKeys& keys) {
  const auto before = problems.size();
  check_file(problems, keys.ca, files.ca_file, kCertificate);
  check_file(problems, keys.certificate, files.certificate_file, kCertificate);
  check_file(problems, keys.key, files.key_file, "PRIVATE KEY-----");
  if (problems.size() != before || (files.certificate_file.empty() && (files.ca_file.empty() || end == runtime::net::Tls::End::server))) return;
  // Each can be read: do they belong together, and are they valid?
  for (auto& problem : runtime::net::Tls::check(end, files))
    problems.push_back({problem.path == "ca_file" ? keys.ca : problem.path == "key_file" ? keys.key : keys.certificate, problem.message});
}

/// Source: the contract's host names and credentials of a container network
void find_servers_in_containers(Settings& settings, const RoleTraits& traits) {
  if (traits.broker || traits.listener) settings.amqp.url = "amqp://guest:guest@rabbitmq";
  settings.each_database([&](auto& database) {
    if (traits.keeps & database.kKind.keeps) database.url() = database.kKind.in_containers;
  });
  if (traits.runs("mail")) settings.smtp.host = "mailhog";
}

std::string links_ignored(const std::vector<std::string>& links) {
  std::string text = "is set by Kubernetes for a service of that name, and is ignored";
  if (links.size() > 1) text += "; so are " + std::to_string(links.size() - 1) + " more";
  return text + " (enableServiceLinks: false leaves them out)";
}

}  // namespace

PeerOptions::PeerOptions(Profile profile) {
  for (auto& service : kServices) {
    const auto& role = traits_of({service.name});
    const auto host = std::string(service.name) + "-service";
    if (profile == Profile::host) services[service.name] = {"http://" + role.http, "grpc://" + role.grpc, "rpc://" + role.rpc};
    else services[service.name] = {"http://" + host + ":80", "grpc://" + host + ":50001", "rpc://" + host + ":5001"};
  }
}

void PeerOptions::describe(runtime::OptionVisitor& v) {
  for (auto& [name, endpoints] : services) v.field(name, endpoints, find_service(name)->peers_doc, {.audience = runtime::kEveryday});
  v.field("order", order, "Transports that the listener and read requests use to call these services, in order of preference");
}

runtime::Problems PeerOptions::validate() const {
  runtime::Problems problems;
  for (auto& [name, endpoints] : services) check_endpoints(problems, std::string(name), endpoints);
  for (auto& name : order)
    if (auto via = core::via_from(name); !via || via == core::Via::automatic || via == core::Via::inproc || via == core::Via::amqp)
      problems.push_back({"order", "\"" + name + "\" is not a transport between processes, such as http, grpc or rpc"});
  return problems;
}

Settings Settings::of(Role role, Profile profile) {
  Settings settings;
  const auto& traits = traits_of(role);
  settings.role = role;
  settings.http.listen = traits.http_listen(profile);
  settings.grpc.listen = traits.grpc_listen(profile);
  settings.rpc.listen = traits.rpc_listen(profile);
  if (role == Role::front_end) settings.front_end.broker_url = "http://localhost:8080";  // its own address is no broker's
  if (profile == Profile::container) {
    settings.profile = "container";
    settings.peers = PeerOptions(profile);
  }
  if (role == Role::all_in_one) return settings;
  settings.data_dir += "-" + std::string(traits.command);
  if (profile == Profile::container) find_servers_in_containers(settings, traits);
  return settings;
}


void Settings::describe(runtime::OptionVisitor& v) {
  v.field("profile", profile, "container changes only default addresses: a service listens on 0.0.0.0:80 (gRPC 50001, RPC 5001) and finds the others as authentication-service, logger-service, mail-service, rabbitmq, mongo and mailhog", {.never_empty = true, .one_of = "host, container", .audience = runtime::kEveryday});
  v.field("data_dir", data_dir, "Folder for this process's data; each process needs its own", {.never_empty = true, .audience = runtime::kEveryday});
  v.field("storage", storage, "embedded stores data in the data folder if no database is configured for it; auto does that in a single process, and requires a database for a separate service",
          {.never_empty = true, .one_of = "auto, embedded", .audience = runtime::kEveryday});
  v.field("production", production, "true requires an API key or an administrator for everything but the page's files, probes, logins and hooks. If omitted, a direct caller on this machine needs no key, except to administer. false opens the actions to anyone, and administration to this machine (docs/deployment/production.md)",
          {.audience = runtime::kEveryday, .unset = !production && !production_is_set});
  v.field("admin_token_file", admin_token_file, "File with the administrator's token, for reading and administration. If omitted, a single process generates admin.token in its data folder, unless production is false", {.audience = runtime::kEveryday});
  v.field("admin_token_always", admin_token_always, "Require the administrator's token on loopback even if production is false", {.audience = runtime::kEveryday});
  v.field("example_user", example_user, "Create the user admin@example.com if there are no users; auto: only if the process listens on loopback only. Other machines may use its password only with yes, or if production is false and admin_token_always is not set",
          {.never_empty = true, .one_of = "auto, yes, no", .audience = runtime::kEveryday});
  v.field("threads", threads, "Threads that serve connections; 0: one per core", {.least = 0, .most = 64});
  v.field("log_level", log_level, "Lowest severity of the program's own log", {.never_empty = true, .one_of = "debug, info, warning, error", .audience = runtime::kEveryday});
  v.field("log_format", log_format, "json prints one object per line, human prints text; auto: human on a terminal", {.never_empty = true, .one_of = "auto, json, human"});
  v.field("silence_warnings", silence_warnings, "Codes of warnings that are not shown, and do not fail --strict (docs/reference/warnings.md)");
  v.field("stop_grace", stop_grace, "Time for running requests to finish at shutdown; Docker kills the process after 10 s", {.least = 0, .most = std::chrono::hours(1)});
  v.group("peers", "Services that run in other processes", peers);
  v.group("tls", "Certificates for HTTP, gRPC and RPC; those in grpc, grpc_client and amqp override them", tls);
  each_transport([&v](auto& transport) { transport.describe(v); });
  v.group("amqp", "RabbitMQ", amqp);
  v.group("spool", "Where accepted messages wait while RabbitMQ is down", spool);
  v.group("broker", "Routing and limits of requests", broker);
  v.sections("actions", "Custom action", "url, to", actions, {.route = broker.custom});
  v.group("authentication", "Logins, passwords and tokens", authentication);
  each_database([&v](auto& database) { database.describe(v); });
  v.group("logger", "Readers that follow the log", logger);
  v.group("logs", "Log entries in the data folder", logs);
  v.group("idempotency", "Idempotency keys", idempotency);
  v.group("published", "Tracking of messages in RabbitMQ", published);
  v.group("mail", "Writing and rendering mails", mail);
  v.group("mailbox", "Mails that are caught and not sent", mailbox);
  v.group("smtp", "The SMTP server that mails are sent to", smtp);
  v.group("smtp_server", "The SMTP port that takes an application's mail (docs/guides/smtp-port.md)", smtp_server);
  v.group("sent_mails", "Mails that were sent by SMTP", sent_mails);
  v.group("queue", "The embedded queue, which is used without RabbitMQ", queue);
  v.group("journal", "Sharing the flows among several processes (docs/deployment/cluster.md)", journal);
  v.group("front_end", "The page", front_end);
  v.group("alerts", "Notifications about problems (docs/guides/alerts.md)", alerts);
  v.group("lab", "Comparing the transports (docs/guides/lab.md)", lab);
}

void Settings::diagnose(const core::Diagnostics& diagnostics) const {
  for (const auto& [path, message] : warnings) diagnostics.report("setting-doubtful"_code, path + " " + message);
  for (const auto& [path, message] : access_warnings(*this)) diagnostics.report("setting-access"_code, path + " " + message);
  const bool is_local = smtp.host.empty() || is_loopback_host(smtp.host);
  if (!smtp.password.empty() && smtp.encryption == "none" && !is_local)
    diagnostics.report("setting-access"_code, "smtp.encryption is none, so the password is sent unencrypted",
                       "Set MAIL_ENCRYPTION to tls (port 587) or ssl (465)");
  if (refuses_mail())
    diagnostics.report("mail-not-sent"_code, "production is on without an SMTP server, so mails are refused",
                       "set smtp.host (MAIL_HOST), or mail.delivery = \"mailbox\" to keep them in the built-in mailbox");
  diagnose_link_url(*this, diagnostics);
  diagnose_endpoints(actions, diagnostics);
  diagnose_expressions(actions, diagnostics);
  if (flows_use_rabbitmq() && traits_of(role).broker) diagnose_single_readers(actions, diagnostics);
}

runtime::Problems Settings::validate() const {
  auto problems = runtime::check_fields(*this);
  if (const auto wanted = missing_destination(); storage == "auto" && !wanted.empty())
    problems.push_back({"storage", "the " + std::string(traits_of(role).command) + " service alone has no " + wanted + "; or set \"embedded\" to store its data in data_dir"});
  if (admin_token_always && admin_token_file.empty()) problems.push_back({"admin_token_always", "requires a token: set admin_token_file"});
  for (const auto& code : silence_warnings)
    if (!core::Code::find(code)) problems.push_back({"silence_warnings", unknown_warning_code(code)});
  check_addresses(problems, *this);
  append_problems(problems, "peers", peers.validate());
  append_problems(problems, "tls", tls.validate());
  each_transport([&problems](auto& transport) { append(problems, transport.validate()); });
  if (has_rabbitmq()) append_problems(problems, "amqp", amqp.validate());
  else if (role == Role::listener) problems.push_back({"amqp.url", "is missing: the listener consumes RabbitMQ's queues, amqp://user:password@host:5672"});
  append_problems(problems, "spool", spool.validate());
  append_problems(problems, "broker", broker.validate());
  // What the broker accepts and its own ways on refuse would become a dead letter.
  if (broker.max_payload_bytes > rpc_client.max_request_bytes)
    problems.push_back({"broker.max_payload_bytes", "must be at most rpc_client.max_request_bytes, or RPC could not carry an accepted payload"});
  if (has_rabbitmq() && broker.max_payload_bytes > amqp.max_body_bytes)
    problems.push_back({"broker.max_payload_bytes", "must be at most amqp.max_body_bytes, or RabbitMQ could not carry an accepted payload"});
  append_problems(problems, "actions", services::broker::validate(actions));
  append_problems(problems, "actions", check_endpoints(actions, flows_use_rabbitmq() ? Buffer::rabbitmq : Buffer::journal));
  append_problems(problems, "actions", check_steps(actions, flows_use_rabbitmq() ? Buffer::rabbitmq : Buffer::journal));
  for (auto& [name, action] : actions) {
    const auto path = "actions." + name + ".hook_max_body_bytes";
    if (action.hook_max_body_bytes > http.max_buffered_bytes) problems.push_back({path, "must be at most http.max_buffered_bytes"});
    if (flows_use_rabbitmq() && 2 * action.hook_max_body_bytes > amqp.max_body_bytes) problems.push_back({path, "must be at most half of amqp.max_body_bytes"});
    if (flows_use_rabbitmq() && action.hook_forward) problems.push_back({"actions." + name + ".hook_forward", "is not available with RabbitMQ as the buffer: set journal.url"});
    if (flows_use_rabbitmq() && !action.hook_keep.empty()) problems.push_back({"actions." + name + ".hook_keep", "is not available with RabbitMQ as the buffer: set journal.url"});
  }
  for (auto& name : added_actions())
    if (actions.contains(name)) problems.push_back({"actions." + name, "is reserved: choose another name for the action"});
  if (!has_rabbitmq() && (traits_of(role).broker || traits_of(role).listener))
    for (auto& [name, action] : actions)
      if (action.has_own_consumer()) problems.push_back({"actions." + name + ".url", "an external consumer requires RabbitMQ: set amqp.url"});
  append_problems(problems, "authentication", authentication.validate());
  each_database([&problems](auto& database) { database.validate(problems); });
  if (traits_of(role).runs(kAuthentication) && has_postgres()) append_problems(problems, "authentication", authentication.validate_for_contract_table());
  append_problems(problems, "logger", logger.validate());
  append_problems(problems, "logs", logs.validate());
  append_problems(problems, "idempotency", idempotency.validate());
  append_problems(problems, "published", published.validate());
  append_problems(problems, "mail", mail.validate());
  append_problems(problems, "mailbox", mailbox.validate());
  append_problems(problems, "smtp", smtp.validate());
  append_problems(problems, "smtp_server", check_smtp_port(*this));
  append_problems(problems, "sent_mails", sent_mails.validate());
  if (mail.delivery == "smtp" && !smtp.configured()) problems.push_back({"mail.delivery", "smtp requires a server: set smtp.host (MAIL_HOST)"});
  append_problems(problems, "queue", queue.validate());
  append_problems(problems, "journal", journal.validate());
  append_problems(problems, "front_end", front_end.validate());
  append_problems(problems, "lab", lab.validate());
  append_problems(problems, "alerts", alerts.validate());
  append_problems(problems, "alerts", check_alerts(alerts));
  return problems;
}

runtime::Problems Settings::check_files() const {
  using runtime::net::Tls;
  runtime::Problems problems;
  check_file(problems, "admin_token_file", admin_token_file, "");
  append(problems, check_shared_token(*this));
  check_tls(problems, Tls::End::server, {tls.certificate_file, tls.key_file, tls.client_ca_file}, {"tls.certificate_file", "tls.key_file", "tls.client_ca_file"});
  check_tls(problems, Tls::End::client, {.ca_file = tls.ca_file}, {.ca = "tls.ca_file"});
  if (!grpc.listen.empty()) check_tls(problems, Tls::End::server, {grpc.certificate_file, grpc.key_file}, {"grpc.certificate_file", "grpc.key_file"});
  check_tls(problems, Tls::End::client, {grpc_client.certificate_file, grpc_client.key_file, grpc_client.ca_file},
            {"grpc_client.certificate_file", "grpc_client.key_file", "grpc_client.ca_file"});
  if (has_rabbitmq())
    check_tls(problems, Tls::End::client, {amqp.tls_certificate_file, amqp.tls_key_file, amqp.tls_ca_file},
              {"amqp.tls_certificate_file", "amqp.tls_key_file", "amqp.tls_ca_file"});
  if (serves_smtp(*this)) check_tls(problems, Tls::End::server, {smtp_server.certificate_file, smtp_server.key_file}, {"smtp_server.certificate_file", "smtp_server.key_file"});
  if (smtp.configured()) check_file(problems, "smtp.ca_file", smtp.ca_file, kCertificate);
  if (traits_of(role).broker) append_problems(problems, "actions", check_step_files(actions));
  for (auto& [name, action] : actions) {
    using transports::http::Secrets;
    if (!action.secret_file.empty())
      if (auto secrets = Secrets::open(action.secret_file, Secrets::Form::standard); !secrets) problems.push_back({"actions." + name + ".secret_file", secrets.error().message});
    for (auto& entry : action.to) {
      const auto options = services::broker::DestinationOptions::of(entry, action);
      if (!options || options.value().secret_file.empty() || options.value().secret_file == action.secret_file) continue;
      if (auto secrets = Secrets::open(runtime::expand_home(options.value().secret_file), Secrets::Form::standard); !secrets)
        problems.push_back({"actions." + name + ".to", "secret_file: " + secrets.error().message});
    }
    if (!action.hook_secret_file.empty())
      if (auto usable = transports::http::Hooks::check({name, action.hook, action.hook_secret_file}); !usable) problems.push_back({"actions." + name + ".hook_secret_file", usable.error().message});
  }
  if (const auto& action = authentication.changes_action; traits_of(role).broker && !action.empty() && !actions.contains(action))
    problems.push_back({"authentication.changes_action", "names no custom action: add [actions." + action + "]"});
  if (traits_of(role).runs(kAuthentication)) {
    check_file(problems, "authentication.common_passwords_file", authentication.common_passwords_file, "");
    if (const auto& key = authentication.token_key_file; !key.empty())
      if (auto tokens = services::authentication::Tokens::open(key, authentication.token_options()); !tokens)
        problems.push_back({"authentication.token_key_file", tokens.error().message});
  }
  return problems;
}

runtime::LogLevel Settings::level() const { return find(kLevels, log_level)->second; }
runtime::LogFormat Settings::format() const { return find(kFormats, log_format)->second; }

bool Settings::listens_on_loopback() const {
  bool all = !serves_smtp(*this) || is_loopback_host(runtime::split_host_port(smtp_server.listen).host);
  each_transport([&all](auto& transport) {
    const auto& listen = transport.listen();
    all = all && (listen.empty() || is_loopback_host(runtime::split_host_port(listen).host));
  });
  return all;
}

stores::Kept Settings::elsewhere() const {
  stores::Kept all = 0;
  each_elsewhere([&all](auto&, stores::Kept kept) { all |= kept; });
  return all;
}

std::string Settings::missing_destination() const {
  const auto& traits = traits_of(role);
  if (traits.services.size() != 1) return "";
  if (traits.runs("mail")) return mails_go_by_smtp() ? "" : "SMTP server: name one with smtp.host (MAIL_HOST)";
  std::string missing;
  each_database([&](auto& database) {
    const auto& kind = database.kKind;
    if (traits.keeps & kind.keeps & ~elsewhere()) missing.append(missing.empty() ? "database: name a " : ", or a ").append(kind.product).append(" with ").append(kind.setting);
  });
  return missing;
}

bool Settings::embeds() const {
  const auto& traits = traits_of(role);
  return traits.broker || (traits.keeps & ~elsewhere());
}

std::vector<core::Via> Settings::listening() const {
  std::vector<core::Via> vias;
  each_transport([&vias](auto& transport) {
    if (!transport.listen().empty()) vias.push_back(transport.via());
  });
  return vias;
}

std::string Settings::local_url() const {
  std::string listen = http.listen;
  const auto port = runtime::split_host_port(listen).port.value_or("");
  if (port.empty() || port == "0") listen = traits_of(role).http;
  // "Every address" is for listening; it is reached on loopback.
  if (listen.starts_with("0.0.0.0:")) listen.replace(0, 7, "127.0.0.1");
  if (listen.starts_with("[::]:")) listen.replace(0, 4, "[::1]");
  return (tls.certificate_file.empty() ? "http://" : "https://") + listen;
}

runtime::net::TlsFiles Settings::tls_served(core::Via via) const {
  runtime::net::TlsFiles files{tls.certificate_file, tls.key_file, tls.client_ca_file};
  if (via == core::Via::grpc && !grpc.certificate_file.empty()) files.certificate_file = grpc.certificate_file, files.key_file = grpc.key_file;
  return files;
}

runtime::net::TlsFiles Settings::tls_called(core::Via via) const {
  runtime::net::TlsFiles files{tls.certificate_file, tls.key_file, tls.ca_file, tls.verify};
  const auto prefer = [&files](const std::string& certificate, const std::string& key, const std::string& ca, bool verify) {
    if (!certificate.empty()) files.certificate_file = certificate, files.key_file = key;
    if (!ca.empty()) files.ca_file = ca;
    files.verify = files.verify && verify;
  };
  if (via == core::Via::grpc) prefer(grpc_client.certificate_file, grpc_client.key_file, grpc_client.ca_file, grpc_client.verify_peer);
  if (via == core::Via::amqp) prefer(amqp.tls_certificate_file, amqp.tls_key_file, amqp.tls_ca_file, amqp.tls_verify);
  return files;
}

namespace {

/// The settings file as text; where it can't be had, why.
void read_file(const std::string& file, bool asked_for, runtime::ConfigSources& sources, LoadedSettings& loaded) {
  auto text = runtime::read_text_file(file, kMaxFileBytes);
  if (text) {
    sources.file_name = file;
    sources.toml = std::move(text.value());
    return;
  }
  const auto& error = text.error();
  const std::string why(core::without_subject(core::without_subject(error.message, runtime::expand_home(file)), file));
  // Who named none may stand in a folder where another's lies.
  if (asked_for || error.kind != core::ErrorKind::unavailable) loaded.problems.push_back({file, why});
  else loaded.settings.warnings.push_back({file, why + ". It is ignored"});
}

/// Whether a new data folder would be created in the working directory, although the configuration file is elsewhere.
bool may_miss_positions(const Settings& settings, const std::string& file) {
  namespace fs = std::filesystem;
  const bool has_sources = std::ranges::any_of(settings.actions, [](auto& entry) { return !entry.second.from.empty(); });
  if (!has_sources || !traits_of(settings.role).broker || settings.has_shared_journal()) return false;
  std::error_code ignored;
  const fs::path folder = runtime::expand_home(settings.data_dir);
  return folder.is_relative() && !fs::exists(folder, ignored) && !fs::equivalent(fs::absolute(runtime::expand_home(file), ignored).parent_path(), ".", ignored);
}

}  // namespace

LoadedSettings load_settings(Role role, const std::string& config_file, std::vector<std::pair<std::string, std::string>> flags) {
  LoadedSettings loaded{.settings = Settings::of(role)};
  runtime::ConfigSources sources;
  sources.environment = runtime::process_environment();
  const auto links = runtime::drop_service_links(sources.environment);
  sources.flags = std::move(flags);
  std::string file = config_file;
  if (auto it = sources.environment.find("FLEXI_CONFIG"); file.empty() && it != sources.environment.end()) file = it->second;
  // Settings of the command line's client side, not of the server.
  for (auto* name : {"FLEXI_CONFIG", "FLEXI_URL"}) sources.environment.erase(name);
  sources.environment.erase("FLEXI_MASK_KEY");  // expressions read it, and nothing may print it
  const bool asked_for = !file.empty();
  if (!asked_for) file = "flexiconnect.toml";
  if (asked_for || std::filesystem::exists(file)) read_file(file, asked_for, sources, loaded);
  auto warnings = std::exchange(loaded.settings.warnings, {});
  if (!links.empty()) warnings.push_back({links.front(), links_ignored(links)});
  runtime::Problems doubts;
  std::map<std::string, std::string> origins;
  const auto read = [&] { return runtime::read_config([&](runtime::OptionVisitor& v) { loaded.settings.describe(v); }, sources, &doubts, &origins); };
  auto problems = read();
  const auto profile = loaded.settings.profile == "container" ? Profile::container : Profile::host;
  if (profile == Profile::container) {
    // Known only now: which defaults the rest stands on.
    loaded.settings = Settings::of(role, profile);
    problems = read();
  }
  for (auto& problem : problems)
    if (problem.path.ends_with(".production") || problem.path.ends_with(".admin_token_file")) problem.message += "; move it above the file's first [table]";
  append(loaded.problems, problems);
  loaded.settings.production_is_set = origins.contains("production");
  read_as_meant(loaded.settings, Settings::of(role, profile));
  append_problems(loaded.problems, "actions", resolve_jobs(loaded.settings.actions, loaded.settings.flows_use_rabbitmq() ? Buffer::rabbitmq : Buffer::journal));
  for (auto& [name, action] : loaded.settings.actions) {
    action.protected_is_set = origins.contains("actions." + name + ".protected");
    action.carries_changes = carries_changes(action);
  }
  derive_flow_settings(loaded.settings.actions);
  append(warnings, doubts);
  if (!runtime::split_url(loaded.settings.amqp.url).query.empty())
    warnings.push_back({"amqp.url", "has a query, which is ignored: use settings such as amqp.heartbeat"});
  if (may_miss_positions(loaded.settings, file))
    warnings.push_back({"data_dir", "is relative to the working directory, where it does not exist yet, so sources start without positions: set an absolute path"});
  loaded.settings.warnings = std::move(warnings);
  // Values that could not be read keep their defaults, so the rest can be judged in the same run.
  auto invalid = loaded.settings.validate();
  append(invalid, access_problems(loaded.settings, origins));
  for (auto& problem : invalid) {
    const auto origin = origins.find(problem.path);
    if (origin != origins.end()) problem.message.insert(std::min(problem.message.find("\n    "), problem.message.size()), " (" + origin->second + ")");
    loaded.problems.push_back(std::move(problem));
  }
  return loaded;
}

}  // namespace flexi::apps
