// SPDX-License-Identifier: Apache-2.0
#include "services/logger/compared_search.hpp"

#include <utility>
#include <vector>

#include "runtime/page_budget.hpp"

namespace flexi::services::logger {

namespace {

constexpr unsigned kCandidatesPerRead = 500;

/// The matches of one page of the result.
struct ComparedPage {
  /// Adds all matches among the candidates, or none if they do not fit.
  /// @return how many of the candidates fit
  std::size_t add(std::vector<core::LogRecord>& candidates, const FieldComparisons& comparisons) {
    auto rest = budget;
    std::vector<core::LogRecord*> matches;
    for (std::size_t i = 0; i < candidates.size(); ++i) {
      auto& record = candidates[i];
      if (!meets_comparisons(record, comparisons)) continue;
      if (matches.size() == room || !rest.take({record.name, record.data, record.fields, record.hops})) return i;
      matches.push_back(&record);
    }
    budget = rest;
    room -= matches.size();
    for (auto* record : matches) page.records.push_back(std::move(*record));
    return candidates.size();
  }

  std::size_t room;
  runtime::PageBudget budget{};
  core::LogPage page{};
};

}  // namespace

core::awaitable<core::Result<core::LogPage>> list_compared(core::LogStore& store, ComparedQuery query,
                                                           core::CallContext context) {
  if (query.comparisons.empty()) co_return co_await store.list(query, context);
  ComparedPage found{.room = query.limit};
  query.limit = kCandidatesPerRead;
  while (query.limit > 0 && found.room > 0) {
    FLEXI_CO_TRY(auto candidates, co_await store.list(query, context));
    found.page.whole_words |= candidates.whole_words;
    const auto fitting = found.add(candidates.records, query.comparisons);
    if (fitting < candidates.records.size()) {
      query.limit = static_cast<unsigned>(fitting);  // read them again, because only the store can make their cursor
      continue;
    }
    query.limit = kCandidatesPerRead;
    query.cursor = candidates.next;
    if (query.cursor.empty()) break;
  }
  found.page.next = query.cursor;
  co_return std::move(found.page);
}

core::awaitable<core::Result<std::uint64_t>> count_compared(core::LogStore& store, ComparedQuery query,
                                                            core::CallContext context) {
  if (query.comparisons.empty()) co_return co_await store.count(query, context);
  query.limit = kCandidatesPerRead;
  std::uint64_t count = 0;
  do {
    FLEXI_CO_TRY(const auto candidates, co_await store.list(query, context));
    for (const auto& record : candidates.records)
      if (meets_comparisons(record, query.comparisons)) ++count;
    query.cursor = candidates.next;
  } while (!query.cursor.empty());
  co_return count;
}

}  // namespace flexi::services::logger
