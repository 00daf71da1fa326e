// SPDX-License-Identifier: Apache-2.0
#include "connectors/opensearch/rollover.hpp"

#include <chrono>
#include <iterator>

#include "drivers/changes/event_json.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::connectors::opensearch {

namespace {

constexpr std::chrono::minutes kMaxClockSkew{10};

bool is_lasting_refusal(const core::Error& error) {
  return error.status / 100 == 4 && error.status != 401 && error.status != 408 && error.status != 429;
}

/// Unlike a search, _mget sees documents before a refresh.
core::Result<void> find_in_index(Server& server, const std::string& index, std::span<const std::string_view> ids,
                                 RolledDocuments& found) {
  using drivers::changes::JsonNode;
  runtime::JsonWriter json;
  json.begin_object().key("ids").begin_array();
  for (const auto id : ids) json.value(id);
  const auto response =
      server.post(runtime::percent_encode(index) + "/_mget?_source=false", json.end_array().end_object().take());
  if (!response && !is_lasting_refusal(response.error())) return response.error();
  const auto root = JsonNode::parse(response ? response.value() : "{}").value_or(JsonNode());
  found.is_complete &= root["docs"].children.size() == ids.size();
  for (const auto& document : root["docs"].children) {
    if (document["found"].text == "true") found.ids.insert(document["_id"].text);
    found.is_complete &= document["error"].is_null();
  }
  return core::ok();
}

}  // namespace

core::Result<RolledDocuments> find_rolled_documents(Server& server, std::string_view name,
                                                    std::span<const std::string_view> ids, core::Timestamp since) {
  RolledDocuments found;
  const auto settings = server.get(runtime::percent_encode(name) + "/_settings/index.creation_date");
  if (!settings && !is_lasting_refusal(settings.error())) return settings.error();
  const auto indexes = parse_creation_times(settings ? settings.value() : "{}");
  const auto first_new = indexes.lower_bound(core::to_unix_micros(since - kMaxClockSkew) / 1000);
  if (indexes.size() < 2 || first_new == indexes.end()) return found;
  for (auto index = first_new == indexes.begin() ? first_new : std::prev(first_new); index != indexes.end(); ++index) {
    FLEXI_TRY(find_in_index(server, index->second, ids, found));
  }
  return found;
}

}  // namespace flexi::connectors::opensearch
