// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/properties.hpp"

#include <algorithm>
#include <cstdlib>

#include "runtime/text/json.hpp"

namespace flexi::connectors::mqtt {

namespace {

constexpr const char* kKey = "key";

/// Takes a string that the library allocated.
std::string taken(char* text) {
  std::string copy(text ? text : "");
  std::free(text);
  return copy;
}

/// The library itself does not look at values. Source: MQTT 5, section 1.5.4: UTF-8 without U+0000
bool is_text(const std::string& text) { return text.find('\0') == text.npos && runtime::is_utf8(text); }

}  // namespace

core::Result<Properties> properties_of(const Content& content) {
  mosquitto_property* list = nullptr;
  std::string refused;
  const auto add = [&](const std::string& name, const std::string& value) {
    const bool text = is_text(name) && is_text(value);
    if (!text || mosquitto_property_add_string_pair(&list, MQTT_PROP_USER_PROPERTY, name.c_str(), value.c_str()) != MOSQ_ERR_SUCCESS) refused = name;
  };
  const auto& headers = content.headers;
  if (!content.key.empty() || std::any_of(headers.begin(), headers.end(), [](auto& header) { return header.first == kKey; })) add(kKey, content.key);
  for (auto& [name, value] : headers) add(name, value);
  if (!content.type.empty() &&
      (!is_text(content.type) || mosquitto_property_add_string(&list, MQTT_PROP_CONTENT_TYPE, content.type.c_str()) != MOSQ_ERR_SUCCESS))
    refused = "type";
  Properties properties(list);
  if (!refused.empty()) return core::invalid_argument("MQTT takes headers, keys and types that are text, which \"" + refused + "\" is not");
  return properties;
}

void read_properties(const mosquitto_property* properties, Content& content) {
  bool has_key = false;
  for (auto* one = properties; one; one = mosquitto_property_next(one)) {
    char *name = nullptr, *value = nullptr;
    if (mosquitto_property_identifier(one) == MQTT_PROP_CONTENT_TYPE && mosquitto_property_read_string(one, MQTT_PROP_CONTENT_TYPE, &value, false)) {
      content.type = taken(value);
    } else if (mosquitto_property_identifier(one) == MQTT_PROP_USER_PROPERTY &&
               mosquitto_property_read_string_pair(one, MQTT_PROP_USER_PROPERTY, &name, &value, false)) {
      std::pair header(taken(name), taken(value));
      if (header.first == kKey && !std::exchange(has_key, true)) content.key = std::move(header.second);
      else content.headers.push_back(std::move(header));
    }
  }
}

}  // namespace flexi::connectors::mqtt
