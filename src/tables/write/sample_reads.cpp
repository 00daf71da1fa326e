// SPDX-License-Identifier: Apache-2.0
#include "tables/write/sample_reads.hpp"

#include <algorithm>
#include <iterator>

namespace flexi::tables {

using core::Result;

Result<void> SampleReads::prefetch_checks(const std::vector<Sampled>& tables) {
  std::vector<std::string> queries;
  for (const auto& each : tables)
    if (each.definition)
      std::ranges::move(samples_.queries_to_check(each.table, *each.definition), std::back_inserter(queries));
  return prefetch(tables, queries);
}

Result<void> SampleReads::check(const Sampled& table) {
  if (!table.definition) return core::ok();
  const auto queries = samples_.queries_to_check(table.table, *table.definition);
  if (!queries.empty() && !prefetched_.contains(queries.front())) {
    FLEXI_TRY(store_.finish_writes());  // or a write's error would pass for that of the query
  }
  return samples_.check(table.table, reader(*table.definition));
}

Result<void> SampleReads::take(const std::vector<Sampled>& tables) {
  if (tables.empty()) return core::ok();
  FLEXI_TRY(store_.finish_writes());
  std::vector<std::string> queries;
  for (const auto& each : tables)
    if (each.definition)
      std::ranges::move(samples_.queries_to_take(each.table, *each.definition, each.query),
                        std::back_inserter(queries));
  FLEXI_TRY(prefetch(tables, queries));
  for (const auto& each : tables) {
    if (!each.definition) continue;
    FLEXI_TRY(samples_.take(each.table, reader(*each.definition), each.query));
  }
  return core::ok();
}

Result<void> SampleReads::prefetch(const std::vector<Sampled>& tables, const std::vector<std::string>& queries) {
  prefetched_.clear();
  if (queries.empty()) return core::ok();
  const auto digests = store_.read_samples(queries);
  if (digests) {
    for (std::size_t i = 0; i < queries.size(); ++i) prefetched_[queries[i]] = digests.value().at(i);
    return core::ok();
  }
  // A key's type has changed, so a retry would fail too.
  if (digests.error().kind == core::ErrorKind::invalid_argument)
    for (const auto& each : tables) samples_.forget(each.table);
  // No record is at fault, so none may become a dead letter.
  return core::unavailable("cannot read a row of the mirror: " + digests.error().message, digests.error().detail);
}

drivers::changes::RowSamples::Reader SampleReads::reader(std::uint64_t definition) {
  const auto read = [this](const std::string& query) -> Result<SampleDigest> {
    if (const auto found = prefetched_.find(query); found != prefetched_.end()) return found->second;
    FLEXI_TRY(const auto digests, store_.read_samples({&query, 1}));
    return digests.at(0);
  };
  return {.definition = definition, .read = read};
}

}  // namespace flexi::tables
