// SPDX-License-Identifier: Apache-2.0
#include "apps/transfer/twins.hpp"

#include "runtime/text/unicode.hpp"

namespace flexi::apps::transfer {

void Twins::add(const core::User& user) { ids_[runtime::without_case(user.email)].push_back(user.id); }

void Twins::complete() {
  std::erase_if(ids_, [](auto& one) { return one.second.size() < 2; });
}

std::vector<std::int64_t> Twins::of(const core::User& user) const {
  const auto found = ids_.find(runtime::without_case(user.email));
  return found == ids_.end() ? std::vector<std::int64_t>() : found->second;
}

}  // namespace flexi::apps::transfer
