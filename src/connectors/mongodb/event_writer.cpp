// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/event_writer.hpp"

#include "connectors/mongodb/extended_json.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::mongodb {

namespace {

constexpr std::string_view kInvalidText = "Extended JSON cannot express the document: a string is not UTF-8, or a field has a name such as $oid";

}  // namespace

EventWriter::EventWriter(core::Intake& intake, Position& position, const Address& address, std::string payload_field)
    : intake_(intake), position_(position), payload_field_(std::move(payload_field)),
      source_(runtime::JsonWriter().begin_object().field("connector", "mongodb").field("db", address.database).field("collection", address.collection).take()) {
}

bool EventWriter::add(const DocumentEvent& event) {
  if (!payload_field_.empty()) return (event.op != 'r' && event.op != 'c') || add_payload(event.after);
  bool is_valid = append_extended_json(key_.assign("{\"_id\":"), event.id);
  key_ += '}';
  value_.assign("{\"op\":\"").append(1, event.op).append("\",\"key\":").append(event.id ? key_ : "null").append(",\"before\":");
  if (event.op == 'd' && !event.before) value_ += key_;
  else is_valid &= append_extended_json(value_, event.before);
  is_valid &= append_extended_json(value_.append(",\"after\":"), event.after);
  if (event.update) is_valid &= append_extended_json(value_.append(",\"updateDescription\":"), event.update);
  value_.append(",\"source\":").append(source_).append(event.op == 'r' ? ",\"snapshot\":true" : ",\"snapshot\":false");
  value_.append(",\"ts_ms\":")
      .append(std::to_string((event.cluster_time >> 32) * 1000))
      .append(",\"ord\":")
      .append(std::to_string(event.cluster_time & 0xffff'ffff));
  value_ += event.is_looked_up ? ",\"lookup\":true}}" : "}}";
  return add_record({.value = value_, .key = event.id ? std::optional<std::string_view>(key_) : std::nullopt}, is_valid ? "" : kInvalidText);
}

bool EventWriter::add_payload(View document) {
  const auto field = document[payload_field_.c_str()];
  if (!field) {
    append_extended_json(value_.erase(), document);
    return add_record({.value = value_}, "the document has no field \"" + payload_field_ + "\"");
  }
  if (field.type() == BSON_TYPE_BINARY) return add_record({.value = field.bytes()}, {});
  const bool is_valid = field.type() == BSON_TYPE_UTF8 || append_extended_json(value_.erase(), field);
  const auto text = field.type() == BSON_TYPE_UTF8 ? field.bytes() : value_;
  if (text.find("$message") != text.npos)
    if (const auto content = drivers::wire::content_of(core::Json{std::string(text)})) return add_record(drivers::wire::view_of(content.value(), headers_), {});
  return add_record({.value = text}, is_valid ? "" : kInvalidText);
}

bool EventWriter::add_record(const core::Record& record, std::string_view defect) {
  core::Origin origin{.partition = position_.run, .sequence = ++position_.count, .defect = defect};
  if (intake_.needs_dedup_keys()) origin.dedup_key = dedup_key_.assign(position_.run).append(" ").append(std::to_string(position_.count));
  return intake_.add(record, origin);
}

}  // namespace flexi::connectors::mongodb
