// SPDX-License-Identifier: Apache-2.0
#pragma once

// Source: Confluent Schema Registry API reference, and "Wire format"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "drivers/http/client.hpp"
#include "formats/avro/schema.hpp"

namespace flexi::formats::avro {

/// A message is a zero byte, the schema's id in four big-endian bytes, and one record. If the whole schema is "bytes",
/// their length is omitted.
inline constexpr std::size_t kPrefixBytes = 5;

struct RegistryAddress {
  std::string url;  ///< without a login and a final slash
  std::string authorization{};
  runtime::net::TlsFiles tls{};

  /// @param url whose login is not percent-encoded. None: it is not an HTTP address
  static std::optional<RegistryAddress> parse(std::string_view url, runtime::net::TlsFiles tls);
};

struct RegisteredSchema {
  std::uint32_t id = 0;
  SchemaPtr schema{};  ///< null: there is none
};

/// The schema and its list of references, as a registry takes them.
std::string registration_of(const Schema& schema);

/// Its errors are invalid_argument only if they concern one schema. All others concern the registry, and records must
/// wait.
/// Lifetime/threads: one thread at a time, which it blocks
class RegistryClient {
 public:
  explicit RegistryClient(RegistryAddress address, std::function<bool()> cancelled = {});

  core::Result<SchemaPtr> by_id(std::uint32_t id);
  core::Result<RegisteredSchema> latest(const std::string& subject);
  /// What a registration_of() means with this registry's subjects.
  core::Result<SchemaPtr> resolve(std::string_view registration);
  /// Adds a version, unless the subject has the schema already.
  core::Result<RegisteredSchema> add(const std::string& subject, SchemaPtr schema);
  /// For a subject that must exist.
  core::Error missing(const std::string& subject) const;

 private:
  struct Answer {
    std::string body;
    JsonTree tree;
    const JsonValue* json = nullptr;
  };
  struct References {
    std::set<std::string> paths;
    std::vector<std::string> texts;
    std::size_t bytes = 0;
  };
  /// @param body empty: it is a GET
  /// @return null: the registry has no such subject, version or schema
  core::Result<std::unique_ptr<Answer>> request(const std::string& path, std::string_view body = {});
  core::Result<SchemaPtr> schema_in(const JsonValue& answer);
  core::Result<std::uint32_t> id_in(const JsonValue& answer) const;
  core::Result<void> fetch_references(const JsonValue& answer, References& references);
  core::Error unexpected_answer() const;

  const RegistryAddress address_;
  const std::string name_;
  const std::function<bool()> cancelled_;
  drivers::http::Client http_;
};

}  // namespace flexi::formats::avro
