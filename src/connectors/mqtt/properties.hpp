// SPDX-License-Identifier: Apache-2.0
#pragma once

// A record's metadata as MQTT 5 properties: headers are user properties, and the first user property named `key` is the
// key.

#include <memory>
#include <string>

#include "connectors/mqtt/libmosquitto.hpp"
#include "core/record.hpp"
#include "core/result.hpp"

namespace flexi::connectors::mqtt {

struct FreeProperties {
  void operator()(mosquitto_property* properties) const { mosquitto_property_free_all(&properties); }
};
using Properties = std::unique_ptr<mosquitto_property, FreeProperties>;

/// @return invalid_argument if the key, the content type or a header is not a valid MQTT string
core::Result<Properties> properties_of(const core::Record& record);

class PropertyReader {
 public:
  /// @return a record without a value, valid until the next call
  core::Record read(const mosquitto_property* properties);

 private:
  std::string key_, content_type_, headers_;
};

}  // namespace flexi::connectors::mqtt
