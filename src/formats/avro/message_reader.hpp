// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/result.hpp"
#include "formats/avro/decoder.hpp"
#include "formats/avro/registry_client.hpp"
#include "formats/avro/schema_choice.hpp"

namespace flexi::formats::avro {

/// Decodes messages that name their schema by its id in a registry.
/// Lifetime/threads: one thread at a time; the registry outlives it
class MessageReader {
 public:
  MessageReader(RegistryClient& registry, SchemaChoice choice) : registry_(registry), choice_(std::move(choice)) {}

  /// @return valid until the next call, and without a defect; errors as RegistryClient's
  core::Result<ContainerRecord> read(std::string_view message);

 private:
  core::Result<Decoder*> decoder_for(std::uint32_t id);

  RegistryClient& registry_;
  const SchemaChoice choice_;
  RegisteredSchema latest_;
  std::map<std::uint32_t, Decoder> decoders_;
  std::size_t cached_bytes_ = 0;
  std::string json_;
};

}  // namespace flexi::formats::avro
