// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>

#include "pipeline/cluster/assignment.hpp"

namespace flexi::pipeline {

namespace {

using NodeList = std::vector<const core::NodeRow*>;

NodeList nodes_offering(const core::Members& members, core::RowId endpoint) {
  NodeList nodes;
  for (const auto& node : members.nodes)
    if (!node.expired && std::ranges::binary_search(node.offered, endpoint)) nodes.push_back(&node);
  return nodes;
}

/// Spreads the parts of one endpoint by the rule of assign().
/// @return the owner of each
NodeList spread_parts(const core::Members& members, const NodeList& nodes, core::RowId root, std::size_t count,
                      std::chrono::milliseconds max_silence) {
  std::map<std::string_view, std::size_t> index_of;
  for (const auto* node : nodes) index_of.emplace(node->id, index_of.size());
  std::vector<std::optional<std::size_t>> owners(count);
  std::vector<std::size_t> load(nodes.size());
  for (std::size_t part = 0; part < count; ++part) {
    const auto holder = index_of.find(find_lease(members, in_part(root, part), 0).node);
    if (holder == index_of.end()) continue;
    owners[part] = holder->second;
    ++load[holder->second];
  }
  const auto is_silent = [&](std::size_t node) { return nodes[node]->silent_for > max_silence; };
  const auto move_if_better = [&](std::optional<std::size_t>& owner) {
    std::size_t best = 0;
    for (std::size_t node = 1; node < nodes.size(); ++node)
      if (std::pair(is_silent(node), load[node]) < std::pair(is_silent(best), load[best])) best = node;
    if (owner && (is_silent(best) || load[*owner] <= load[best] + 1)) return;
    if (owner) --load[*owner];
    owner = best;
    ++load[best];
  };
  for (auto& owner : owners)
    if (!owner) move_if_better(owner);
  NodeList result;
  for (auto& owner : owners) {
    if (load[*owner] > 1) move_if_better(owner);
    result.push_back(nodes[*owner]);
  }
  return result;
}

core::Members without_divided(core::Members members, const Layout& layout) {
  std::set<core::RowId> divided;
  for (const auto& [id, flow] : layout.flows) {
    divided.insert(flow.cursors.begin(), flow.cursors.end());
    divided.insert(flow.sources.begin(), flow.sources.end());
  }
  for (auto& node : members.nodes) std::erase_if(node.offered, [&divided](auto id) { return divided.contains(id); });
  return members;
}

}  // namespace

std::map<core::RowId, std::string> assign(const core::Members& members, std::chrono::milliseconds max_silence,
                                          const Layout& layout) {
  if (layout.flows.empty()) return assign(members, max_silence);
  auto result = assign(without_divided(members, layout), max_silence);
  std::size_t earlier_parts = 0;
  for (const auto& entry : layout.flows) {
    const auto& flow = entry.second;
    NodeList owners;  // of the first endpoint that is offered, which the others follow
    const auto place = [&](core::RowId root, std::size_t parts) {
      auto nodes = nodes_offering(members, root);
      if (nodes.empty()) return;
      // Otherwise, actions with few parts would all begin at the first process.
      std::ranges::rotate(nodes, nodes.begin() + static_cast<std::ptrdiff_t>(earlier_parts % nodes.size()));
      if (owners.empty()) owners = spread_parts(members, nodes, root, flow.active_parts, max_silence);
      for (std::size_t part = 0; part < parts; ++part) {
        const auto* owner = owners[part % owners.size()];
        if (!std::ranges::binary_search(owner->offered, root)) owner = nodes[part % nodes.size()];
        result[in_part(root, part)] = owner->id;
      }
    };
    for (const auto cursor : flow.cursors) place(cursor, flow.stored_parts);
    for (const auto source : flow.sources) place(source, layout.source_parts(source));
    earlier_parts += flow.active_parts;
  }
  return result;
}

}  // namespace flexi::pipeline
