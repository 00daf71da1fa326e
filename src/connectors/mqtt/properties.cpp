// SPDX-License-Identifier: Apache-2.0
#include "connectors/mqtt/properties.hpp"

#include <cstdlib>
#include <utility>

namespace flexi::connectors::mqtt {

namespace {

constexpr std::string_view kKeyProperty = "key";
constexpr std::size_t kMaxStringBytes = 65'535;

/// A string that the library allocates.
struct LibraryString {
  char* text = nullptr;

  ~LibraryString() { std::free(text); }
  std::string_view view() const { return text ? text : ""; }
};

/// A server may close the connection on a control character or a non-character, and mosquitto does. Source: MQTT 5,
/// section 1.5.4
bool is_mqtt_string(std::string_view text) {
  return text.empty() || (text.size() <= kMaxStringBytes &&
                          mosquitto_validate_utf8(text.data(), static_cast<int>(text.size())) == MOSQ_ERR_SUCCESS);
}

bool needs_key_property(const core::Record& record) {
  for (const auto& header : record.headers)
    if (header.name == kKeyProperty) return true;
  return !record.key_bytes().empty();
}

}  // namespace

core::Result<Properties> properties_of(const core::Record& record) {
  mosquitto_property* list = nullptr;
  std::optional<std::string_view> invalid;
  const auto add = [&](std::string_view name, std::string_view value) {
    if (!is_mqtt_string(name) || !is_mqtt_string(value) ||
        mosquitto_property_add_string_pair(&list, MQTT_PROP_USER_PROPERTY, std::string(name).c_str(),
                                           std::string(value).c_str()) != MOSQ_ERR_SUCCESS)
      invalid = name;
  };
  if (needs_key_property(record)) add(kKeyProperty, record.key_bytes());
  for (const auto& header : record.headers) add(header.name, header.value.value_or(""));
  if (const std::string type(record.content_type); !type.empty())
    if (!is_mqtt_string(type) ||
        mosquitto_property_add_string(&list, MQTT_PROP_CONTENT_TYPE, type.c_str()) != MOSQ_ERR_SUCCESS)
      invalid = "type";
  Properties properties(list);
  if (!invalid) return properties;
  return core::invalid_argument(
      "MQTT cannot carry \"" + std::string(*invalid) +
      "\": headers, keys and types must be UTF-8 without control characters, and shorter than 64 KiB");
}

core::Record PropertyReader::read(const mosquitto_property* properties) {
  for (auto* buffer : {&key_, &content_type_, &headers_}) buffer->clear();
  bool has_key = false;
  for (auto* property = properties; property; property = mosquitto_property_next(property)) {
    LibraryString name, value;
    const auto kind = mosquitto_property_identifier(property);
    if (kind == MQTT_PROP_CONTENT_TYPE && mosquitto_property_read_string(property, kind, &value.text, false)) {
      content_type_ = value.view();
    } else if (kind == MQTT_PROP_USER_PROPERTY &&
               mosquitto_property_read_string_pair(property, kind, &name.text, &value.text, false)) {
      if (name.view() == kKeyProperty && !std::exchange(has_key, true)) key_ = value.view();
      else core::append_header(headers_, {name.view(), value.view()});
    }
  }
  core::Record record{.content_type = content_type_, .headers = {headers_}};
  if (!key_.empty()) record.key = key_;
  return record;
}

}  // namespace flexi::connectors::mqtt
