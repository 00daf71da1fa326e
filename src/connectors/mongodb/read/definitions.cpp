// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/read/capture.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

std::string definition_digest(const std::string& text) {
  return text.empty() ? "" : std::to_string(runtime::name_hash(text));
}

std::string expiry_digest(const rows::Schema& definition) {
  std::string rules;
  for (const auto& object : definition.objects)
    if (object.definition.contains("\"expireAfterSeconds\":")) rules += object.definition;
  return definition_digest(rules);
}

/// One that has been dropped since has no native objects.
Result<rows::Schema> definition_in(const Collections& listed, Capture& capture, const std::string& name) {
  auto definition = collection_schema(name);
  definition.origin = capture.position.origin;
  if (const auto found = listed.find(name); found != listed.end() && found->second.is_ordinary()) {
    FLEXI_TRY(definition.objects, native_objects(capture.connection, name, found->second));
  }
  return definition;
}

void send_definition(Capture& capture, tables::ControlEvent::Kind kind, const rows::Schema& definition) {
  auto& collection = capture.position.collections[definition.table];
  collection.definition = definition_digest(definition.str());
  collection.expiry = expiry_digest(definition);
  capture.writer.add_control({.kind = kind, .definition = definition});
}

}  // namespace

Result<void> announce_collection(Capture& capture, const std::string& name) {
  if (!capture.writer.sends_control_events()) return core::ok();
  FLEXI_TRY(const auto listed, list_collections(capture.connection, name));
  FLEXI_TRY(const auto definition, definition_in(listed, capture, name));
  send_definition(capture, tables::ControlEvent::Kind::snapshot, definition);
  return core::ok();
}

Result<void> refresh_definitions(Capture& capture) {
  using State = CollectionPosition::State;
  if (!capture.writer.sends_control_events()) return core::ok();
  FLEXI_TRY(const auto listed, capture.scope.list(capture.connection, capture.address));
  for (const auto& [name, info] : listed) {
    if (capture.intake.stopping()) break;
    auto& collection = capture.position.collections[name];
    if (collection.state == State::waiting || collection.state == State::stale) continue;
    FLEXI_TRY(const auto definition, definition_in(listed, capture, name));
    if (collection.state == State::absent) {
      collection.state = State::following;
      send_definition(capture, tables::ControlEvent::Kind::snapshot, definition);
    } else if (!collection.expiry.empty() && collection.expiry != expiry_digest(definition)) {
      // Under the former rule, a mirror may have deleted documents that the source keeps.
      capture.position.request_snapshot(name, State::stale);
    } else if (collection.definition != definition_digest(definition.str())) {
      send_definition(capture, tables::ControlEvent::Kind::alter, definition);
    }
  }
  return core::ok();
}

}  // namespace flexi::connectors::mongodb
