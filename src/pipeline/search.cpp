// SPDX-License-Identifier: Apache-2.0
// The part of Pipeline that searches retained messages. It takes no write lock. Each flow is read in two parts: its
// delayed messages, which are held rows, and then its batches.
#include <algorithm>

#include "core/timestamp.hpp"
#include "pipeline/message_filter.hpp"
#include "pipeline/pipeline_impl.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

constexpr std::chrono::milliseconds kSearchTime{1000};

std::string cursor_of(std::initializer_list<std::uint64_t> numbers) {
  std::string text;
  for (const auto number : numbers) text += (text.empty() ? "" : ".") + std::to_string(number);
  return text;
}

/// A cursor is "flow" before a flow, "flow.end" within its batches, and "flow.time.serial" within its delayed messages.
class Search {
 public:
  Search(const MessageQuery& query, std::size_t limit) : query_(query), limit_(limit) {}

  /// @param position the cursor's numbers after the flow's id @return whether the flow is finished
  Result<bool> read_older(const Flow& flow, std::span<const std::uint64_t> position) {
    const auto id = static_cast<std::uint64_t>(flow.id());
    if (page.rows.size() >= limit_ || budget_.expired()) {
      page.next = cursor_of({id});
      return false;
    }
    if (position.size() != 1) {
      FLEXI_TRY(read_delayed(flow, position));
      if (!page.next.empty()) return false;
    }
    const auto end = flow.row().end;
    FLEXI_TRY(const auto rest, read_batches(flow, {.flow = flow.id(),
                                                   .end = position.size() == 1 ? std::min(position[0], end) : end,
                                                   .newest_first = true}));
    if (rest.first < rest.end) page.next = cursor_of({id, rest.end});
    return page.next.empty();
  }

  /// @return where the next call starts
  Result<core::Offset> read_newer(const Flow& flow, core::Offset first) {
    if (page.rows.size() >= limit_) return first;
    FLEXI_TRY(const auto rest, read_batches(flow, {.flow = flow.id(), .first = first, .end = flow.row().end}));
    return rest.first;
  }

  SearchPage page;

 private:
  Result<core::Journal::Scan> read_batches(const Flow& flow, const core::Journal::Scan& range) {
    StateReader states(flow);
    const auto action = flow.row().action;
    return scan_matches(flow, range, query_, states, budget_,
                        [&](auto& row, core::Offset offset, auto& entry) -> Result<bool> {
                          auto& found = page.rows.emplace_back(SearchPage::Row{
                              copy_message(action, with_context(entry, row), SearchPage::kMaxValueBytes), {}});
                          found.message.at = row.appended_at;
                          for (const auto cursor : row.targets) {
                            FLEXI_TRY(const auto state, states.state_of(cursor, offset, entry));
                            found.destinations.emplace_back(states.label_of(cursor), state);
                          }
                          return page.rows.size() < limit_;
                        });
  }

  /// Every destination has its own row of a delayed message, so those of one stand for all.
  Result<void> read_delayed(const Flow& flow, std::span<const std::uint64_t> position) {
    auto cursors = flow.cursors();
    std::erase_if(cursors, [this](auto& row) {
      return row.counts.delayed == 0 || (!query_.destination.empty() && row.identity.label != query_.destination);
    });
    if (cursors.empty() || query_.state.value_or(MessageState::delayed) != MessageState::delayed) return core::ok();
    const auto& fullest = std::ranges::max(cursors, {}, [](auto& row) { return row.counts.delayed; });
    core::Journal::HeldQuery held{.state = core::HeldRow::State::delayed, .cursor = fullest.id, .limit = 512};
    if (position.size() == 2)
      held.after = {core::from_unix_micros(static_cast<std::int64_t>(position[0])),
                    static_cast<core::RowId>(position[1])};
    for (ContentFilter filter(query_);;) {
      FLEXI_TRY(const auto rows, flow.environment().journal.list_held(held));
      if (rows.empty()) return core::ok();
      for (const auto& row : rows) {
        const auto entry = core::Entry::decode(row.entry);
        if (entry.accepted_at >= query_.since && entry.accepted_at < query_.until && filter.load(row.entry) &&
            filter.matches(entry)) {
          FLEXI_TRY(add_delayed(flow, entry));
        }
        held.after = {row.at, row.serial};
        if (page.rows.size() < limit_ && !budget_.expired()) continue;
        page.next = std::to_string(flow.id()) + "." + std::to_string(core::to_unix_micros(row.at)) + "." +
                    std::to_string(row.serial);
        return core::ok();
      }
    }
  }

  Result<void> add_delayed(const Flow& flow, const core::Entry& entry) {
    auto& found =
        page.rows.emplace_back(SearchPage::Row{copy_message(flow.row().action, entry, SearchPage::kMaxValueBytes), {}});
    FLEXI_TRY(const auto rows, flow.environment().journal.find_held(found.message.id));
    for (const auto& row : rows)
      if (row.flow == flow.id() && row.state == core::HeldRow::State::delayed)
        found.destinations.emplace_back(flow.cursor(row.cursor).identity.label, MessageState::delayed);
    return core::ok();
  }

  const MessageQuery& query_;
  const std::size_t limit_;
  const core::CallContext budget_ = core::CallContext::with_timeout(kSearchTime);
};

Result<void> check_names(const std::vector<const Flow*>& flows, const MessageQuery& query) {
  if (flows.empty() && !query.action.empty())
    return core::not_found("there is no flow named " + query.action + ": `flexiconnect flows list` shows them");
  for (const auto* flow : flows)
    for (const auto& cursor : flow->cursors())
      if (cursor.identity.label == query.destination) return core::ok();
  if (query.destination.empty()) return core::ok();
  return core::not_found("there is no destination labelled " + query.destination +
                         ": `flexiconnect flows list` shows them");
}

}  // namespace

Result<SearchPage> Pipeline::search(const MessageQuery& query, const SearchRange& range) {
  std::vector<const Flow*> flows;
  for (std::shared_lock lock(impl_->mutex); const auto& [id, running] : impl_->flows)
    if (query.action.empty() || running->flow.row().action == query.action) flows.push_back(&running->flow);
  FLEXI_TRY(check_names(flows, query));
  FLEXI_TRY(const auto cursor, parse_numbers(range.cursor));
  FLEXI_TRY(const auto after, parse_numbers(range.after));  // pairs of a flow and an offset, after a leading 0

  Search search(query, range.limit);
  std::string tail = "0";
  for (const auto* flow : flows) {
    const auto id = static_cast<std::uint64_t>(flow->id());
    auto end = flow->row().end;
    if (!after.empty()) {
      core::Offset first = 0;
      for (std::size_t i = 1; i + 1 < after.size(); i += 2) first = after[i] == id ? after[i + 1] : first;
      FLEXI_TRY(end, search.read_newer(*flow, std::min(first, end)));
    } else if (search.page.next.empty() && (cursor.empty() || id >= cursor[0])) {
      FLEXI_TRY(search.read_older(*flow, !cursor.empty() && id == cursor[0] ? std::span(cursor).subspan(1)
                                                                            : std::span<const std::uint64_t>()));
    }
    tail += "." + cursor_of({id, end});
  }
  search.page.tail = std::move(tail);
  return std::move(search.page);
}

}  // namespace flexi::pipeline
