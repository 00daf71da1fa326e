// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/change_event.hpp"
#include "drivers/changes/foreign_values.hpp"

/// The first line is the value, and the rest is the key.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace flexi::drivers::changes;
  const std::string_view input(reinterpret_cast<const char*>(data), size), value = input.substr(0, input.find('\n'));
  ChangeParser parser(AppliedFormat{.name = size % 2 == 0 ? "auto" : "debezium"});
  const auto parsed = parser.parse_any({.value = value, .key = input.substr(value.size())});
  const auto* event = parsed ? parsed.value().event : nullptr;
  if (!event || !event->foreign) return 0;
  ForeignValues values;
  for (const auto& field : event->after)
    for (const auto* type : {"bytea", "numeric(9,2)", "date", "interval", "json", "json[]", "bit", "hstore"})
      (void)values.fit(*event->foreign, field, {.base = type, .declared = type});
  return 0;
}
