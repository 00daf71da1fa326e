// SPDX-License-Identifier: Apache-2.0
#include "services/listener/merged_dead_letters.hpp"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <optional>

#include "runtime/page_budget.hpp"

namespace flexi::services::listener {

using core::DeadLetterPage;
using core::Result;

namespace {

struct MergeInput {
  std::optional<std::string> cursor = std::string();  ///< none: the store has no more
  DeadLetterPage page{};
  unsigned used = 0;  ///< how many of `page` belong to the merged page
};

/// For each store "<length>.<its cursor>", or "e" at its end. Empty if all are at their ends.
std::string encode_cursors(const std::vector<MergeInput>& inputs) {
  std::string text;
  for (auto& input : inputs) text += input.cursor ? std::to_string(input.cursor->size()) + "." + *input.cursor : "e";
  return text.size() == inputs.size() ? "" : text;
}

bool decode_cursors(std::string_view text, std::vector<MergeInput>& inputs) {
  for (auto& input : inputs) {
    if (text.starts_with('e')) {
      input.cursor.reset();
      text.remove_prefix(1);
      continue;
    }
    std::size_t length = 0;
    const auto [end, ec] = std::from_chars(text.data(), text.data() + text.size(), length);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (ec != std::errc() || !text.starts_with('.') || length >= text.size()) return false;
    input.cursor = text.substr(1, length);
    text.remove_prefix(length + 1);
  }
  return text.empty();
}

void select_newest(std::vector<MergeInput>& inputs, unsigned limit) {
  runtime::PageBudget budget;
  for (unsigned count = 0; count < limit; ++count) {
    MergeInput* newest = nullptr;
    for (auto& input : inputs) {
      if (input.used == input.page.letters.size()) {
        if (!input.page.next.empty()) return;  // its next page may begin with the newest
      } else if (!newest || input.page.letters[input.used].dead_at > newest->page.letters[newest->used].dead_at) {
        newest = &input;
      }
    }
    if (!newest) return;
    const auto& letter = newest->page.letters[newest->used];
    if (!budget.take({letter.payload, letter.reason, letter.answer})) return;
    ++newest->used;
  }
}

}  // namespace

core::awaitable<Result<DeadLetterPage>> list_merged(std::vector<std::reference_wrapper<core::DeadLetters>> stores,
                                                    unsigned limit, std::string cursor, core::CallContext context) {
  std::vector<MergeInput> inputs(stores.size());
  if (!cursor.empty() && !decode_cursors(cursor, inputs))
    co_return core::invalid_argument("cursor must be the `next` of an earlier page of dead letters");
  for (std::size_t i = 0; i < stores.size(); ++i) {
    if (!inputs[i].cursor) continue;
    FLEXI_CO_TRY(inputs[i].page, co_await stores[i].get().list(limit, *inputs[i].cursor, context));
  }
  select_newest(inputs, limit);
  DeadLetterPage merged;
  for (std::size_t i = 0; i < stores.size(); ++i) {
    auto& input = inputs[i];
    if (input.used < input.page.letters.size()) {
      if (input.used == 0) continue;
      // Cursors are opaque: only a shorter page gives the one that follows the part used.
      FLEXI_CO_TRY(input.page, co_await stores[i].get().list(input.used, *input.cursor, context));
    }
    std::move(input.page.letters.begin(), input.page.letters.end(), std::back_inserter(merged.letters));
    input.cursor = input.page.next.empty() ? std::nullopt : std::optional(input.page.next);
  }
  std::stable_sort(merged.letters.begin(), merged.letters.end(),
                   [](auto& a, auto& b) { return a.dead_at > b.dead_at; });
  merged.next = encode_cursors(inputs);
  co_return merged;
}

}  // namespace flexi::services::listener
