// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/registry_client.hpp"

#include <chrono>
#include <utility>

#include "formats/avro/numbers.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/percent_coding.hpp"
#include "runtime/url/url_login.hpp"

namespace flexi::formats::avro {

using core::Result;

namespace {

constexpr std::chrono::seconds kRegistryTimeout{4};
constexpr std::size_t kMaxReferences = 256;

std::string subject_path(std::string_view subject) { return "/subjects/" + runtime::percent_encode(subject); }

}  // namespace

std::optional<RegistryAddress> RegistryAddress::parse(std::string_view url, runtime::net::TlsFiles tls) {
  const auto [prefix, has_login, user, password, rest] = runtime::split_at_login(url);
  if (prefix != "http://" && prefix != "https://") return std::nullopt;
  if (rest.empty() || rest.starts_with('/') || rest.find_first_of("?#, ") != rest.npos) return std::nullopt;
  RegistryAddress address{.url = std::string(prefix).append(rest.substr(0, rest.find_last_not_of('/') + 1)),
                          .tls = std::move(tls)};
  if (has_login) address.authorization = drivers::http::basic_authorization(std::string(user), std::string(password));
  return address;
}

std::string registration_of(const Schema& schema) {
  runtime::JsonWriter json;
  json.begin_object().field("schema", schema.text());
  if (schema.has_references()) json.key("references").raw(schema.listed_references());
  return json.end_object().take();
}

RegistryClient::RegistryClient(RegistryAddress address, std::function<bool()> cancelled)
    : address_(std::move(address)), name_("the schema registry " + address_.url), cancelled_(std::move(cancelled)),
      http_({.tls = address_.tls, .idle_timeout = kRegistryTimeout}) {}

core::Error RegistryClient::unexpected_answer() const {
  return core::unavailable(
      name_ + " does not answer like Confluent's: check its address (Apicurio's ends with /apis/ccompat/v6 or v7)");
}

core::Error RegistryClient::missing(const std::string& subject) const {
  return core::not_found(name_ + " has no subject \"" + subject +
                         "\": register a schema there, or name another with ?subject=");
}

Result<std::unique_ptr<RegistryClient::Answer>> RegistryClient::request(const std::string& path,
                                                                        std::string_view body) {
  drivers::http::Headers headers{{"Accept", "application/vnd.schemaregistry.v1+json, application/json"}};
  if (!body.empty()) headers.emplace_back("Content-Type", "application/vnd.schemaregistry.v1+json");
  if (!address_.authorization.empty()) headers.emplace_back("Authorization", address_.authorization);
  auto sent = http_.send({.method = body.empty() ? "GET" : "POST",
                          .url = address_.url + path,
                          .headers = std::move(headers),
                          .body = body,
                          .cancelled = cancelled_});
  if (!sent) return core::unavailable(name_ + ": " + sent.error().message, sent.error().detail);
  const auto& response = sent.value();
  auto answer = std::make_unique<Answer>();
  answer->json = answer->tree.parse(answer->body = response.body);
  if (response.ok() && answer->json) return answer;
  // The status alone may be a proxy's, or that of a wrong path.
  const auto code = answer->json ? parse_long((*answer->json)["error_code"].text).value_or(-1) : -1;
  if (response.status == 404 && code >= 40401 && code <= 40403) return std::unique_ptr<Answer>();
  if (response.status == 404 || response.ok()) return unexpected_answer();
  const auto problem =
      name_ + ": " + response.error(answer->json ? (*answer->json)["message"].text.substr(0, 500) : "").message;
  if (response.status == 401)
    return core::unauthenticated(problem + " (write the login as ?registry=https://user:password@host)");
  if (response.status == 403)
    return core::permission_denied(problem +
                                   (body.empty() ? " (grant this login the subject)"
                                                 : " (to write without registering a schema, add ?schema=latest)"));
  // Apicurio's code may be 0. Confluent's higher ones concern the registry, such as its read-only mode.
  if (!body.empty() && code >= 0 && (response.status == 409 || (response.status == 422 && code <= 42201)))
    return core::invalid_argument("the message's schema is refused by " + problem);
  auto error = core::unavailable(problem);
  if (const auto delay = response.retry_after()) error.retry_after = *delay;
  return error;
}

Result<void> RegistryClient::fetch_references(const JsonValue& answer, References& references) {
  for (const auto& reference : answer["references"]) {
    const auto path =
        subject_path(reference["subject"].text) + "/versions/" + runtime::percent_encode(reference["version"].text);
    if (!references.paths.insert(path).second) continue;
    FLEXI_TRY(const auto found, request(path));
    if (!found) return core::invalid_argument(name_ + " lacks the referenced schema " + path);
    references.bytes += found->body.size();
    if (references.paths.size() > kMaxReferences || references.bytes > kMaxSchemaBytes)
      return core::invalid_argument("the Avro schema refers to more than 256 others, or 4 MiB");
    FLEXI_TRY(fetch_references(*found->json, references));
    references.texts.emplace_back((*found->json)["schema"].text);
  }
  return core::ok();
}

Result<SchemaPtr> RegistryClient::schema_in(const JsonValue& answer) {
  if (answer["schema"].kind != JsonValue::Kind::string) return unexpected_answer();
  if (const auto& type = answer["schemaType"]; type.kind == JsonValue::Kind::string && type.text != "AVRO")
    return core::invalid_argument("the schema in " + name_ + " is " + std::string(type.text.substr(0, 40)) +
                                  ", not Avro");
  References references;
  FLEXI_TRY(fetch_references(answer, references));
  return Schema::parse(answer["schema"].text, references.texts, answer["references"].json);
}

Result<std::uint32_t> RegistryClient::id_in(const JsonValue& answer) const {
  const auto id = parse_long(answer["id"].text).value_or(-1);
  if (!std::in_range<std::uint32_t>(id)) return unexpected_answer();
  return static_cast<std::uint32_t>(id);
}

Result<SchemaPtr> RegistryClient::by_id(std::uint32_t id) {
  // Registries take a larger id for a wrong path.
  FLEXI_TRY(const auto answer, std::in_range<std::int32_t>(id) ? request("/schemas/ids/" + std::to_string(id))
                                                               : std::unique_ptr<Answer>());
  if (!answer)
    return core::invalid_argument(name_ + " has no schema with the id " + std::to_string(id) +
                                  ": check that the producer uses this registry");
  return schema_in(*answer->json);
}

Result<RegisteredSchema> RegistryClient::latest(const std::string& subject) {
  FLEXI_TRY(const auto answer, request(subject_path(subject) + "/versions/latest"));
  if (!answer) return RegisteredSchema();
  FLEXI_TRY(const auto id, id_in(*answer->json));
  auto schema = schema_in(*answer->json);
  // No record is at fault.
  if (!schema) return core::unavailable("subject \"" + subject + "\": " + schema.error().message);
  return RegisteredSchema{.id = id, .schema = std::move(schema).value()};
}

Result<SchemaPtr> RegistryClient::resolve(std::string_view registration) {
  JsonTree tree;
  const auto* json = tree.parse(registration);
  if (!json) return core::invalid_argument("the message's Avro schema is damaged");
  return schema_in(*json);
}

Result<RegisteredSchema> RegistryClient::add(const std::string& subject, SchemaPtr schema) {
  const auto body = registration_of(*schema);
  FLEXI_TRY(auto answer, request(subject_path(subject), body));  // looking it up needs no permission to write
  if (!answer) {
    FLEXI_TRY(answer, request(subject_path(subject) + "/versions", body));
  }
  if (!answer) return unexpected_answer();
  FLEXI_TRY(const auto id, id_in(*answer->json));
  return RegisteredSchema{.id = id, .schema = std::move(schema)};
}

}  // namespace flexi::formats::avro
