// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/topic_set.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <utility>

#include "drivers/endpoint/suggestion.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::kafka {

namespace {

/// The internal topics of Kafka and of schema registries begin with an underscore.
bool matches_topic(const std::string& topic, const std::string& pattern) {
  if (topic.starts_with('_') && !pattern.starts_with('_')) return false;
  return ::fnmatch(pattern.c_str(), topic.c_str(), 0) == 0;
}

}  // namespace

TopicSet::TopicSet(std::string_view list) : patterns_(runtime::parse_list(list)) {}

core::Result<void> TopicSet::select(const std::map<std::string, std::int32_t>& existing) {
  std::set<std::string> selected, others;
  for (const auto& [topic, count] : existing) {
    const bool is_selected = std::ranges::any_of(patterns_, std::bind_front(matches_topic, topic));
    (is_selected ? selected : others).insert(topic);
    for (std::int32_t partition = 0; is_selected && partition < count; ++partition) slot_of(topic, partition);
  }
  for (const auto& name : patterns_)
    if (!name.contains('*') && !selected.contains(name))
      return core::not_found("this login sees no topic " + name + drivers::suggestion(name, others));
  if (selected.empty()) return core::not_found("this login sees no topic that matches");
  names_ = std::move(selected);
  return core::ok();
}

std::int32_t TopicSet::slot_of(std::string_view topic, std::int32_t partition) {
  auto known = slots_.find(topic);
  if (known == slots_.end()) known = slots_.try_emplace(std::string(topic)).first;
  const auto [slot, is_new] = known->second.try_emplace(partition, slot_count());
  if (is_new) partitions_.push_back({known->first, partition});
  return slot->second;
}

}  // namespace flexi::connectors::kafka
