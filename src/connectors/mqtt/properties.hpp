// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <memory>

#include "connectors/driver_names.hpp"
#include "connectors/mqtt/libmosquitto.hpp"
#include "core/result.hpp"
#include "drivers/wire/content.hpp"

namespace flexi::connectors::mqtt {

struct FreeProperties {
  void operator()(mosquitto_property* properties) const { mosquitto_property_free_all(&properties); }
};
using Properties = std::unique_ptr<mosquitto_property, FreeProperties>;

/// A message's type as its content type, its headers as user properties, its key as the first user property `key`.
/// @return invalid_argument where one is no text, which MQTT wants
core::Result<Properties> properties_of(const Content& content);
/// The other way round.
void read_properties(const mosquitto_property* properties, Content& content);

}  // namespace flexi::connectors::mqtt
