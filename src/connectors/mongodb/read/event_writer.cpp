// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/read/event_writer.hpp"

#include "connectors/mongodb/json/extended_json.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::mongodb {

namespace {

constexpr std::string_view kInvalidText =
    "Extended JSON cannot express the document: a string is not UTF-8, or a field has a name such as $oid";

}  // namespace

EventWriter::EventWriter(core::Intake& intake, Position& position, const Address& address, std::string payload_field,
                         const drivers::changes::WrittenFormat& format)
    : intake_(intake), position_(position), payload_field_(std::move(payload_field)),
      source_(runtime::JsonWriter()
                  .begin_object()
                  .field("connector", "mongodb")
                  .field("db", address.database)
                  .key("collection")
                  .take()),
      is_debezium_(format.is_debezium()), debezium_(format) {}

bool EventWriter::add(const DocumentEvent& event) {
  auto progress = progress_.find(event.collection);
  if (progress == progress_.end()) progress = progress_.try_emplace(std::string(event.collection)).first;
  ++(event.op == 'r' ? progress->second.copied_rows : progress->second.changes);
  position_.is_settled = false;
  if (!payload_field_.empty()) return (event.op != 'r' && event.op != 'c') || add_payload(event.after);
  bool is_valid = append_extended_json(key_.assign("{\"_id\":"), event.id);
  key_ += '}';
  value_.assign("{\"op\":\"")
      .append(1, event.op)
      .append("\",\"key\":")
      .append(event.id ? key_ : "null")
      .append(",\"before\":");
  if (event.op == 'd' && !event.before) value_ += key_;
  else is_valid &= append_extended_json(value_, event.before);
  is_valid &= append_extended_json(value_.append(",\"after\":"), event.after);
  if (event.update) is_valid &= append_extended_json(value_.append(",\"updateDescription\":"), event.update);
  runtime::append_json_string(value_.append(",\"source\":").append(source_), event.collection);
  value_.append(event.op == 'r' ? ",\"snapshot\":true" : ",\"snapshot\":false");
  value_.append(",\"ts_ms\":")
      .append(std::to_string((event.cluster_time >> 32) * 1000))
      .append(",\"ord\":")
      .append(std::to_string(event.cluster_time & 0xffff'ffff));
  value_ += event.is_looked_up ? ",\"lookup\":true}}" : "}}";
  if (is_debezium_ && is_valid) return add_debezium(event.op);
  return add_record({.value = value_, .key = event.id ? std::optional<std::string_view>(key_) : std::nullopt},
                    is_valid ? "" : kInvalidText);
}

/// It has no number, so that the ids of changes do not depend on the destinations.
void EventWriter::add_control(const tables::ControlEvent& event) {
  const auto value = event.value(), schema = event.definition.str();
  position_.is_settled = event.kind == tables::ControlEvent::Kind::settled;
  intake_.add({.value = value}, {.schema = schema, .is_control = true});
}

void EventWriter::add_settled() {
  if (sends_control_events() && !position_.is_settled)
    add_control({.kind = tables::ControlEvent::Kind::settled,
                 .definition = {.engine = "mongodb", .origin = position_.origin}});
}

bool EventWriter::push() {
  using Shown = core::TableProgress::State;
  std::erase_if(progress_, [this](auto& each) { return !position_.collections.contains(each.first); });
  std::vector<core::TableProgress> report;
  for (const auto& [name, collection] : position_.collections) {
    if (collection.state == CollectionPosition::State::absent) continue;
    auto& table = report.emplace_back(progress_[name]);
    table.name = name;
    table.state = collection.state == CollectionPosition::State::copying ? Shown::copying
                  : collection.needs_snapshot()                          ? Shown::waiting
                                                                         : Shown::following;
  }
  if (wants_updates()) intake_.report_tables(report);
  return intake_.push(position_.str());
}

bool EventWriter::add_debezium(char op) {
  const auto* record = debezium_.translate(value_);
  if (!record) return add_record({.value = value_}, "the document is nested too deeply for events=debezium");
  const auto key = record->key.empty() ? std::nullopt : std::optional<std::string_view>(record->key);
  const bool has_room = add_record({.value = record->value, .key = key}, {}, debezium_.topic());
  return (op != 'd' || add_record({.key = key}, {}, debezium_.topic())) && has_room;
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
  if (text.contains("$message"))
    if (const auto content = drivers::wire::content_of(core::Json{std::string(text)}))
      return add_record(drivers::wire::view_of(content.value(), headers_), {});
  return add_record({.value = text}, is_valid ? "" : kInvalidText);
}

bool EventWriter::add_record(const core::Record& record, std::string_view defect, std::string_view topic) {
  core::Origin origin{.partition = position_.run, .sequence = ++position_.count, .defect = defect, .topic = topic};
  if (intake_.needs_dedup_keys())
    origin.dedup_key = dedup_key_.assign(position_.run).append(" ").append(std::to_string(position_.count));
  return intake_.add(record, origin);
}

}  // namespace flexi::connectors::mongodb
