// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/assignment.hpp"

#include <algorithm>

namespace flexi::pipeline {

core::LeaseRow find_lease(const core::Members& members, core::RowId endpoint, std::int64_t slot) {
  const auto found = std::ranges::lower_bound(members.leases, std::pair(endpoint, slot), {}, [](auto& row) {
    return std::pair(row.endpoint, row.slot);
  });
  return found != members.leases.end() && found->endpoint == endpoint && found->slot == slot
             ? *found
             : core::LeaseRow{endpoint, slot};
}

const core::NodeRow* holder_of(const core::Members& members, const core::LeaseRow& lease) {
  const auto found = std::ranges::find(members.nodes, lease.node, &core::NodeRow::id);
  return found == members.nodes.end() || found->expired ? nullptr : &*found;
}

std::map<core::RowId, std::string> assign(const core::Members& members, std::chrono::milliseconds max_silence) {
  using Node = const core::NodeRow*;
  std::map<core::RowId, std::vector<Node>> candidates;
  for (const auto& node : members.nodes)
    for (const auto endpoint : node.expired ? std::span<const core::RowId>() : node.offered)
      candidates[endpoint].push_back(&node);

  std::map<core::RowId, Node> owners;
  std::map<Node, std::int64_t> load;
  for (const auto& [endpoint, nodes] : candidates)
    if (const auto* holder = holder_of(members, find_lease(members, endpoint, 0));
        std::ranges::count(nodes, holder) > 0)
      ++load[owners[endpoint] = holder];
  const auto least_loaded = [&](const std::vector<Node>& nodes) {
    return std::ranges::min(nodes, {}, [&](Node node) {
      return std::pair(node->silent_for > max_silence, load[node]);
    });
  };
  for (const auto& [endpoint, nodes] : candidates)
    if (!owners.contains(endpoint)) ++load[owners[endpoint] = least_loaded(nodes)];

  std::map<core::RowId, std::string> result;
  for (auto [endpoint, owner] : owners) {
    const auto* other = least_loaded(candidates[endpoint]);
    if (other->silent_for <= max_silence && load[owner] > load[other] + 1) {
      --load[owner];
      ++load[owner = other];
    }
    result[endpoint] = owner->id;
  }
  return result;
}

}  // namespace flexi::pipeline
