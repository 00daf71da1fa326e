// SPDX-License-Identifier: Apache-2.0
#include "tables/control_event.hpp"

#include <algorithm>
#include <array>

#include "core/destination.hpp"
#include "runtime/text/json.hpp"

namespace flexi::tables {

namespace {

constexpr std::array<std::string_view, 3> kControlKinds{"snapshot", "alter", "settled"};

}  // namespace

std::string ControlEvent::value() const {
  runtime::JsonWriter writer;
  writer.begin_object().field("control", kControlKinds.at(static_cast<std::size_t>(kind)));
  return writer.field("table", display_name(definition.schema, definition.table)).end_object().take();
}

core::Result<ControlEvent> ControlEvent::of(const core::Outgoing& outgoing) {
  FLEXI_TRY(const auto value, runtime::JsonObject::parse(outgoing.record.value_bytes()));
  FLEXI_TRY(const auto name, value.required_string("control"));
  const auto* kind = std::ranges::find(kControlKinds, name);
  if (kind == kControlKinds.end()) return core::internal("the control event \"" + name + "\" needs a newer release");
  FLEXI_TRY(auto definition, Schema::parse(outgoing.schema));
  return ControlEvent{.kind = static_cast<Kind>(kind - kControlKinds.begin()), .definition = std::move(definition)};
}

}  // namespace flexi::tables
