// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "drivers/endpoint/endpoint.hpp"
#include "formats/avro/registry_client.hpp"
#include "formats/avro/schema_choice.hpp"

namespace flexi::connectors::kafka {

/// Whether values and keys are Avro, and where their schemas are.
struct RecordFormat {
  struct Options {
    std::string format = "bytes", key_format = "bytes", registry{}, subject{}, schema = "auto";
    runtime::net::TlsFiles tls{};
    void describe(runtime::OptionVisitor& v);
  };

  std::string name{};  ///< Endpoint::name
  bool has_avro_values = false, has_avro_keys = false;
  formats::avro::RegistryAddress registry{};
  formats::avro::SchemaChoice values{};  ///< its subject may be empty

  /// @return invalid_argument
  static core::Result<RecordFormat> of(const drivers::Endpoint& endpoint, const Options& options);

  bool is_plain() const { return !has_avro_values && !has_avro_keys; }
  formats::avro::SchemaChoice value_schema(const std::string& topic) const;
  /// Checks the registry, if there is one.
  /// @param topic empty: it depends on the messages
  core::Result<void> probe(const std::string& topic) const;
  /// Begins the message with `name`.
  core::Error named(core::Error error) const;
};

}  // namespace flexi::connectors::kafka
