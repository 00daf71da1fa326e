// SPDX-License-Identifier: Apache-2.0
#include "pipeline/cluster/address_book.hpp"

#include <algorithm>
#include <utility>

#include "core/checkpoint_lineage.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::pipeline {

namespace {

constexpr const char* kAddressKind = "address";

/// The kind, and what follows the hosts.
std::pair<std::string_view, std::string_view> without_hosts(std::string_view address) {
  const auto parts = runtime::split_url(address);
  return {parts.scheme, parts.target};
}

}  // namespace

bool differs_only_in_hosts(std::string_view one, std::string_view other) {
  return without_hosts(one) == without_hosts(other);
}

AddressBook::AddressBook(const std::vector<core::SourceRow>& stored) {
  for (const auto& row : stored)
    if (row.flow == 0 && row.identity.kind == kAddressKind)
      endpoints_[std::stoll(row.identity.name)][row.identity.address] = {.number = row.id,
                                                                         .checkpoint = row.checkpoint};
}

std::optional<core::RowId> AddressBook::number_of(core::RowId endpoint, const core::EndpointIdentity& identity) const {
  const auto addresses = endpoints_.find(endpoint);
  if (addresses == endpoints_.end()) return std::nullopt;
  const auto found = addresses->second.find(identity.address);
  return found == addresses->second.end() ? std::nullopt : std::optional(found->second.number);
}

bool AddressBook::may_replace(core::RowId endpoint, const core::EndpointIdentity& own,
                              const OtherProcesses& others) const {
  const auto own_number = number_of(endpoint, own);
  return !own_number || std::ranges::none_of(endpoints_.at(endpoint), [&](const auto& entry) {
    return entry.second.number > *own_number && others.configured.contains(entry.second.number);
  });
}

void AddressBook::add(core::RowId endpoint, const core::EndpointIdentity& identity, core::RowId number) {
  endpoints_[endpoint][identity.address] = {.number = number, .is_new = true, .is_changed = true};
}

std::optional<std::string> AddressBook::exchange_position(const core::SourceRow& source, const SourceSpec& spec) {
  const auto opened = spec.open(source.reader);
  const auto* lineage = opened ? dynamic_cast<const core::CheckpointLineage*>(opened.value().get()) : nullptr;
  auto& addresses = endpoints_.at(source.id);
  // Other spellings of the same data advance too, or returning to one would read it again.
  for (auto& [address, saved] : addresses) {
    const auto is_same = lineage ? lineage->is_same_data(saved.checkpoint, source.checkpoint) : std::nullopt;
    if (address != source.identity.address &&
        !is_same.value_or(differs_only_in_hosts(address, source.identity.address)))
      continue;
    saved.checkpoint = source.checkpoint;
    saved.is_changed = true;
  }
  const auto& next = addresses.at(spec.identity.address);
  return next.is_new ? std::nullopt : std::optional(next.checkpoint);
}

void AddressBook::stage(core::Transaction& transaction) const {
  for (const auto& [endpoint, addresses] : endpoints_)
    for (const auto& [address, saved] : addresses)
      if (saved.is_changed)
        transaction.sources
            .push_back({.id = saved.number,
                        .identity = {.name = std::to_string(endpoint), .kind = kAddressKind, .address = address},
                        .retired = true,
                        .checkpoint = saved.checkpoint});
}

}  // namespace flexi::pipeline
