// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/table.hpp"

#include <algorithm>
#include <cstdlib>

#include "connectors/postgres/driver_options.hpp"
#include "connectors/postgres/postgres.hpp"
#include "connectors/postgres/suggestions.hpp"
#include "drivers/postgres/errors.hpp"
#include "runtime/url/url_parts.hpp"
#include "tables/schema.hpp"
#include "tables/similar_name.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using drivers::postgres::BlockingConnection;
using drivers::postgres::quoted_name;

namespace {

constexpr std::chrono::milliseconds kConnect{3'000}, kLookUp{1'500};

/// Libpq before 16 does not find them by itself.
const char* system_certificates() {
  const char* file = std::getenv("SSL_CERT_FILE");
  return file && *file ? file : "/etc/ssl/certs/ca-certificates.crt";
}

/// Follows domains down to their base types. The collation 100 is the database's.
constexpr const char* kDescribeColumns = R"(
WITH RECURSIVE resolved(relation, name, declared, generated, is_identity, type, modifier) AS (
  SELECT attrelid, attname::text, format_type(atttypid, atttypmod),
         to_jsonb(a) ->> 'attidentity' = 'a' OR to_jsonb(a) ->> 'attgenerated' <> '', to_jsonb(a) ->> 'attidentity' <> '', atttypid, atttypmod
  FROM pg_attribute a WHERE attrelid = to_regclass($1::text) AND attnum > 0 AND NOT attisdropped
  UNION ALL
  SELECT relation, name, declared, generated, is_identity, typbasetype, typtypmod FROM resolved JOIN pg_type t ON t.oid = type WHERE typtype = 'd')
SELECT relation::bigint, relkind::text, relrowsecurity, name, declared, format_type(type, -1),
       CASE WHEN typcategory = 'S' AND modifier > 4 THEN modifier - 4 END, typcategory::text, generated, is_identity,
       (SELECT nspname::text FROM pg_namespace n WHERE n.oid = relnamespace), relkind = 'r' AND relhassubclass,
       (SELECT col_description(attrelid, attnum) FROM pg_attribute WHERE attrelid = relation AND attname = resolved.name::name),
    (SELECT atthasdef OR typdefaultbin IS NOT NULL FROM pg_attribute JOIN pg_type own ON own.oid = atttypid
     WHERE attrelid = relation AND attname = resolved.name::name),
       (SELECT attcollation NOT IN (0, 100) FROM pg_attribute WHERE attrelid = relation AND attname = resolved.name::name)
FROM resolved JOIN pg_type t ON t.oid = type JOIN pg_class c ON c.oid = relation WHERE typtype <> 'd')";

/// Explains why the server refused a connection.
std::string meaning_of(const std::string& state, const std::map<std::string, std::string>& keywords) {
  if (state == "3D000") return "there is no database \"" + keywords.at("dbname") + "\"";
  if (keywords.contains("replication") && (state == "42501" || state == "28000"))
    return "the server refuses a replication connection (on Amazon RDS, grant the role rds_replication instead). To "
           "fix it: ALTER ROLE " +
           (keywords.contains("user") ? quoted_name(keywords.at("user")) : "CURRENT_USER") + " REPLICATION";
  if (state == "42501") return "the user may not connect to this database";
  if (state.starts_with("28")) return "the server refuses the login: check the user and password";
  return {};
}

std::string environment_variable(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

/// PGSSLMODE applies to an address without the option, unless it would weaken the default: it may be meant for another
/// server.
std::string sslmode_of(const drivers::Endpoint& endpoint, const TableAddress::Tls& tls) {
  const auto inherited = environment_variable("PGSSLMODE");
  const bool is_given = std::ranges::any_of(endpoint.options, [](auto& option) { return option.first == "sslmode"; });
  if (!is_given && tls.sslrootcert == "system") return "verify-full";
  // As libpq reads it.
  if (!is_given && endpoint.option("ssl") == "true") return inherited.starts_with("verify") ? inherited : "require";
  if (!is_given && endpoint.option("ssl") == "false") return "disable";
  return is_given || inherited.empty() || inherited == "disable" || inherited == "allow" ? tls.sslmode : inherited;
}

Result<void> check_provider_options(const drivers::Endpoint& endpoint, const std::string& sslmode) {
  const auto ssl = endpoint.option("ssl"), encoding = runtime::folded(endpoint.option("client_encoding"));
  if (!ssl.empty() && ssl != "true" && ssl != "false")
    return endpoint.wrong("option ssl must be true or false; sslmode has further choices");
  if (ssl == "true" && sslmode != "require" && !sslmode.starts_with("verify"))
    return endpoint.wrong("ssl=true contradicts sslmode=" + sslmode + ": remove one");
  if (!encoding.empty() && encoding != "utf8" && encoding != "utf-8" && encoding != "unicode")
    return endpoint.wrong("option client_encoding must be utf8; the server converts from the database's encoding");
  constexpr std::size_t kMaxNameBytes = 63;
  if (const auto schema = endpoint.option("schema"); schema.size() > kMaxNameBytes || schema.contains('.'))
    return endpoint.wrong("option schema must be one name of up to 63 bytes, without a dot");
  return check_source_schema(endpoint);
}

Result<std::map<std::string, std::string>> driver_keywords(const drivers::Endpoint& endpoint) {
  constexpr std::string_view kSessionKinds[] = {"any",     "read-write", "read-only",
                                                "primary", "standby",    "prefer-standby"};
  std::map<std::string, std::string> keywords;
  if (endpoint.hosts.size() > 1) keywords["target_session_attrs"] = "read-write";  // selects the primary
  for (const auto& [name, value] : endpoint.options) {
    if (!is_driver_option(name) || value.empty()) continue;
    if (name == "connect_timeout" && value.find_first_not_of("0123456789") != value.npos)
      return endpoint.wrong("option connect_timeout must be a number of seconds");
    if (name == "target_session_attrs" && std::ranges::count(kSessionKinds, value) == 0)
      return endpoint
          .wrong("option target_session_attrs must be any, read-write, read-only, primary, standby or prefer-standby");
    keywords[name] = value;
  }
  return keywords;
}

/// libpq ignores connect_timeout when it connects without blocking. It is limited, because a stop may have to wait for
/// it.
std::chrono::milliseconds connect_timeout_of(const std::map<std::string, std::string>& keywords) {
  constexpr long kMaxSeconds = 10;
  const auto given = keywords.find("connect_timeout");
  if (given == keywords.end()) return kConnect;
  const auto seconds = std::strtol(given->second.c_str(), nullptr, 10);
  return std::chrono::seconds(seconds == 0 ? kMaxSeconds : std::min(seconds, kMaxSeconds));
}

}  // namespace

void TableAddress::Tls::describe(runtime::OptionVisitor& v) {
  v.field("sslmode", sslmode, "As in libpq; verify-full checks the server's certificate",
          {.one_of = "disable, allow, prefer, require, verify-ca, verify-full"});
  v.field("sslrootcert", sslrootcert,
          "CA certificates that verify the server; by default PGSSLROOTCERT, or the system's");
  v.field("sslcert", sslcert, "The client certificate's file");
  v.field("sslkey", sslkey, "The file of the client's private key");
  v.field("channel_binding", channel_binding, "require: bind the SCRAM login to the TLS connection");
}

Result<TableAddress> TableAddress::of(const drivers::Endpoint& endpoint, const Tls& tls) {
  const auto slash = endpoint.path.find('/');
  const auto table = slash == endpoint.path.npos ? std::string() : endpoint.path.substr(slash + 1);
  if (slash == 0 || table.empty() || table.contains('/'))
    return endpoint.wrong("names no table: write postgres://user:password@host/database/table, or schema.table (in "
                          "copy, you can add --table NAME instead)");
  FLEXI_TRY(auto address, of_database(endpoint, tls));
  const auto schema = endpoint.option("schema");
  address.set_table(schema.empty() || table.contains('.') ? table : schema + "." + table);
  return address;
}

void TableAddress::set_table(std::string_view written) {
  const auto dot = written.find('.');
  plain = written.substr(dot + 1);  // npos + 1 is 0
  table = dot == written.npos ? quoted_name(written) : quoted_name(written.substr(0, dot)) + "." + quoted_name(plain);
}

std::pair<std::string, std::string> TableAddress::mirror_name(std::string_view source_schema,
                                                              std::string_view source_table) const {
  if (!schema.empty()) return {schema, tables::display_name(source_schema, source_table)};
  return {std::string(source_schema.empty() ? "public" : source_schema), std::string(source_table)};
}

Result<void> check_source_schema(const drivers::Endpoint& endpoint) {
  const auto schema = endpoint.option("schema");
  if (schema.empty() || schema == "public" || endpoint.option("changes").empty()) return core::ok();
  return endpoint.wrong("option schema does not choose the tables of a change source: remove it, and name them as " +
                        schema + ".TABLE or '" + schema + ".*'");
}

Result<TableAddress> TableAddress::of_database(const drivers::Endpoint& endpoint, const Tls& tls) {
  const auto slash = endpoint.path.find('/');
  if (slash == 0 || endpoint.path.empty())
    return endpoint.wrong("names no database: write postgres://user:password@host/database");
  if (const auto& binding = tls.channel_binding;
      !binding.empty() && binding != "disable" && binding != "prefer" && binding != "require")
    return endpoint.wrong("option channel_binding must be disable, prefer or require");
  const auto sslmode = sslmode_of(endpoint, tls);
  const auto sslrootcert = tls.sslrootcert.empty() ? environment_variable("PGSSLROOTCERT") : tls.sslrootcert;
  if (tls.sslrootcert == "system" && sslmode != "verify-full")
    return endpoint.wrong("sslrootcert=system requires sslmode=verify-full");
  FLEXI_TRY(check_provider_options(endpoint, sslmode));
  FLEXI_TRY(const auto passed, driver_keywords(endpoint));
  TableAddress address{.name = endpoint.name};
  if (endpoint.option("schema") != "public") address.schema = endpoint.option("schema");
  for (auto& host : endpoint.hosts_or("localhost", kConnector.addressing.default_ports.front())) {
    const auto parts = runtime::split_host_port(host);
    const std::string name(parts.host), port(parts.port.value_or(""));
    std::map<std::string, std::string> keywords{
        {"host", name}, {"port", port}, {"dbname", endpoint.path.substr(0, slash)}};
    if (!endpoint.user.empty()) keywords["user"] = endpoint.user;
    if (!endpoint.password.empty()) keywords["password"] = endpoint.password;
    keywords["sslmode"] = sslmode;
    if (!sslrootcert.empty() && sslrootcert != "system") keywords["sslrootcert"] = sslrootcert;
    else if (sslmode.starts_with("verify")) keywords["sslrootcert"] = system_certificates();
    if (!tls.sslcert.empty()) keywords["sslcert"] = tls.sslcert;
    if (!tls.sslkey.empty()) keywords["sslkey"] = tls.sslkey;
    if (!tls.channel_binding.empty()) keywords["channel_binding"] = tls.channel_binding;
    keywords.insert(passed.begin(), passed.end());
    address.hosts.push_back(std::move(keywords));
  }
  if (endpoint.option("target_session_attrs") == "prefer-standby") {  // libpq sees one host at a time
    auto standbys = address.hosts;
    for (auto& keywords : standbys) keywords["target_session_attrs"] = "standby";
    address.hosts.insert(address.hosts.begin(), standbys.begin(), standbys.end());
  }
  return address;
}

core::Error about(const TableAddress& address, core::Error error) {
  if (!address.name.empty()) error.message = address.name + ": " + error.message;
  return error;
}

Result<std::unique_ptr<BlockingConnection>> connect(const TableAddress& address,
                                                    const std::function<bool()>& interrupted,
                                                    const std::map<std::string, std::string>& extra) {
  core::Error failure;
  for (auto keywords : address.hosts) {
    keywords.insert(extra.begin(), extra.end());
    std::string state;
    auto opened = BlockingConnection::open(keywords, connect_timeout_of(keywords), state, interrupted);
    if (opened) return opened;
    if (const auto meaning = meaning_of(state, keywords); !meaning.empty()) {
      opened.error().kind = core::ErrorKind::permission_denied;
      opened.error().message = meaning + (state == "3D000" ? suggest_database(keywords, interrupted) : "");
    }
    failure = about(address, std::move(opened).error());
  }
  failure.code = kNotConnected;
  return failure;
}

Result<void> Table::describe(const TableAddress& address, BlockingConnection& over) {
  auto found = over.ask(kDescribeColumns, {pg::text(address.table)}, kLookUp);
  if (!found) return describe_error(address, over, std::move(found).error());
  if (found.value().size() == 0) return about(address, core::not_found("there is no such table"));
  read(found.value());
  return core::ok();
}

std::string missing_table_message(const TableAddress& address) {
  return "there is no such table. To fix it: CREATE TABLE " + address.table +
         " (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, message_id text UNIQUE, payload json)";
}

pg::BoundStatement Table::describe_statement(const TableAddress& address) {
  return {kDescribeColumns, {pg::text(address.table)}};
}

core::Error Table::describe_error(const TableAddress& address, const BlockingConnection& over, core::Error error) {
  if (over.state() == "42501")
    error = core::permission_denied("the role lacks a privilege: it needs USAGE on the table's schema", error.detail);
  error.sent = core::Sent::no;
  return about(address, std::move(error));
}

void Table::read(const pg::Rows& rows) {
  oid = 0;
  columns.clear();
  if (rows.size() == 0) return;
  oid = rows.integer(0, 0);
  kind = rows.text(0, 1).front();
  has_row_security = rows.integer(0, 2) != 0;
  schema = rows.text(0, 10);
  has_children = rows.integer(0, 11) != 0;
  for (int row = 0; row < rows.size(); ++row)
    columns[std::string(rows.text(row, 3))] = {
        .name = std::string(rows.text(row, 3)),
        .declared_type = std::string(rows.text(row, 4)),
        .base_type = std::string(rows.text(row, 5)),
        .max_length = static_cast<std::size_t>(rows.integer(row, 6)),
        .category = rows.text(row, 7).front(),
        .is_generated = rows.integer(row, 8) != 0,
        .is_identity = rows.integer(row, 9) != 0,
        .comment = std::string(rows.text(row, 12)),
        .has_default = rows.integer(row, 13) != 0,
        .has_own_collation = rows.integer(row, 14) != 0};
}

const Column* Table::find(std::string_view name) const {
  const auto found = columns.find(name);
  return found == columns.end() ? nullptr : &found->second;
}

const Column* Table::find_similar(std::string_view name) const {
  if (const auto* exact = find(name)) return exact;
  const auto* similar = tables::find_similar_name(columns, name, [](auto& entry) { return entry.first; });
  return similar ? &similar->second : nullptr;
}

}  // namespace flexi::connectors::postgres
