// SPDX-License-Identifier: Apache-2.0
#include "tables/sync_state.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "runtime/text/json.hpp"

namespace flexi::tables {

using core::Result;

namespace {

constexpr std::int64_t kSyncStateVersion = 1;

auto texts_of_state(auto& state) {
  return std::array{std::pair{"source", &state.origin.name},    std::pair{"job", &state.origin.job},
                    std::pair{"table", &state.origin.table},    std::pair{"settings", &state.settings},
                    std::pair{"definition", &state.definition}, std::pair{"position", &state.position},
                    std::pair{"part", &state.origin.part},      std::pair{"rules", &state.rules},
                    std::pair{"synced_at", &state.synced_at},   std::pair{"partition_column", &state.partition_column},
                    std::pair{"pending", &state.pending}};
}

auto lists_of_state(auto& state) {
  return std::array{std::pair{"digests", &state.origin.digests},
                    std::pair{"key", &state.key},
                    std::pair{"columns", &state.columns},
                    std::pair{"missing", &state.missing},
                    std::pair{"masks", &state.masks},
                    std::pair{"files", &state.files},
                    std::pair{"spellings", &state.spellings},
                    std::pair{"items", &state.items},
                    std::pair{"made_text", &state.made_text},
                    std::pair{"excluded", &state.excluded},
                    std::pair{"numeric_key", &state.numeric_key},
                    std::pair{"key_types", &state.key_types}};
}

Result<SyncState> read_state_members(std::string_view text) {
  FLEXI_TRY(const auto object, runtime::JsonObject::parse(text));
  FLEXI_TRY(const auto version, object.integer("version"));
  if (version != kSyncStateVersion) return core::invalid_argument("a newer version of FlexiConnect has written it");
  FLEXI_TRY(const auto run, object.integer("run"));
  FLEXI_TRY(const auto rows, object.integer("rows"));
  FLEXI_TRY(const auto has_other_rows, object.boolean("has_other_rows"));
  SyncState state{.run = run.value_or(0), .rows = rows.value_or(0), .has_other_rows = has_other_rows.value_or(false)};
  for (const auto& [name, member] : texts_of_state(state)) {
    FLEXI_TRY(const auto value, object.string(name));
    *member = value.value_or("");
  }
  for (const auto& [name, member] : lists_of_state(state)) {
    FLEXI_TRY(const auto values, object.strings(name));
    *member = values.value_or(Names());
  }
  FLEXI_TRY(const auto is_followed, object.boolean("is_followed"));
  state.is_followed = is_followed.value_or(!state.position.empty() && !state.key.empty());
  FLEXI_TRY(const auto shared_run, object.integer("shared_run"));
  state.shared_run = shared_run.value_or(0);
  FLEXI_TRY(const auto adds_partition, object.boolean("adds_partition"));
  state.adds_partition = adds_partition.value_or(false);
  FLEXI_TRY(const auto overlap_ms, object.integer("overlap_ms"));
  state.overlap_ms = overlap_ms.value_or(0);
  return state;
}

}  // namespace

std::string comma_separated(const Names& names) {
  std::string list;
  for (const auto& name : names) list.append(&name == names.data() ? "" : ", ").append(name);
  return list;
}

bool has_name(const Names& names, std::string_view name) { return std::ranges::find(names, name) != names.end(); }

bool SyncOrigin::is_same(const SyncOrigin& other) const {
  return std::ranges::find_first_of(digests, other.digests) != digests.end();
}

std::string SyncState::str() const {
  runtime::JsonWriter json;
  json.begin_object().field("version", kSyncStateVersion).field("run", run).field("rows", rows);
  json.field("has_other_rows", has_other_rows).field("is_followed", is_followed);
  json.field("shared_run", shared_run).field("adds_partition", adds_partition).field("overlap_ms", overlap_ms);
  for (const auto& [name, text] : texts_of_state(*this)) json.field(name, *text);
  for (const auto& [name, list] : lists_of_state(*this)) {
    json.key(name).begin_array();
    for (const auto& item : *list) json.value(item);
    json.end_array();
  }
  return json.end_object().take();
}

Result<SyncState> SyncState::parse(std::string_view text) {
  auto state = read_state_members(text);
  if (!state) state.error().message.insert(0, "the state of its last sync cannot be read: ");
  return state;
}

std::string SyncChanges::drift() const {
  std::string text;
  for (const auto& [verb, names] : {std::pair{"added ", &added}, {"widened ", &widened}, {"missing ", &missing}})
    if (!names->empty()) text.append(text.empty() ? "" : "; ").append(verb).append(comma_separated(*names));
  return text;
}

}  // namespace flexi::tables
