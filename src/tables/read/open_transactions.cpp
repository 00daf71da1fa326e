// SPDX-License-Identifier: Apache-2.0
#include "tables/read/open_transactions.hpp"

#include <utility>

namespace flexi::tables {

void OpenTransactions::update(const ServerClock& clock) {
  if (!clock.transactions) return;
  const auto previous_list = std::exchange(listed_at_, clock.now);
  const auto previous_oldest = std::exchange(oldest_start_, clock.now);
  const auto known = std::exchange(starts_, {});
  for (const auto& transaction : *clock.transactions) {
    auto start = transaction.start.value_or(transaction.is_prepared ? previous_oldest : previous_list);
    if (const auto found = known.find(transaction.id); found != known.end()) start = found->second;
    starts_[transaction.id] = start;
    if (start >= oldest_start_) continue;
    oldest_start_ = start;
    oldest_name_ = transaction.name;
  }
}

}  // namespace flexi::tables
