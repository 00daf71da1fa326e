// SPDX-License-Identifier: Apache-2.0
// The part of Pipeline that searches retained messages. It takes no write lock. It lists the delayed messages, which
// are held rows, and then merges the batches of all flows by time.
#include <algorithm>
#include <deque>
#include <map>

#include "core/timestamp.hpp"
#include "pipeline/admin/message_filter.hpp"
#include "pipeline/pipeline_impl.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

constexpr std::chrono::milliseconds kSearchTime{1000};
/// A long scan is interrupted this often, to list the newer matches of other flows.
constexpr std::chrono::milliseconds kSearchSlice{50};

std::string cursor_of(std::initializer_list<std::uint64_t> numbers) {
  std::string text;
  for (const auto number : numbers) text += (text.empty() ? "" : ".") + std::to_string(number);
  return text;
}

Result<SearchPage::Row> describe_match(const std::string& action, StateReader& states, const core::BatchRow& row,
                                       core::Offset offset, const core::Entry& entry) {
  SearchPage::Row found{copy_message(action, with_context(entry, row), SearchPage::kMaxValueBytes), {}};
  found.message.at = row.appended_at;
  for (const auto cursor : row.targets) {
    FLEXI_TRY(const auto state, states.state_of(cursor, offset, entry));
    found.destinations.emplace_back(states.label_of(cursor), state);
  }
  return found;
}

/// The matches of one flow before an offset, newest first.
class OlderMatches {
 public:
  OlderMatches(const Flow& flow, core::Offset end) : flow_(&flow), unread_end_(end) {}

  std::uint64_t flow_id() const { return static_cast<std::uint64_t>(flow_->id()); }
  bool has_match() const { return !matches_.empty(); }
  /// Where the next page continues; 0: the flow is finished.
  core::Offset end() const { return has_match() ? matches_.front().first + 1 : unread_end_; }
  /// No remaining match is newer than this time. At the same time, a known match precedes further reading.
  std::pair<core::Timestamp, bool> rank() const {
    return {has_match() ? matches_.front().second.message.at : unread_time_, has_match()};
  }

  SearchPage::Row pop() {
    auto row = std::move(matches_.front().second);
    matches_.pop_front();
    return row;
  }

  Result<void> find_unread_time() {
    if (unread_end_ == 0) return core::ok();
    FLEXI_TRY(const auto rows, flow_->environment().journal.list_batches(flow_->id(), unread_end_ - 1, 1));
    if (!rows.empty()) unread_time_ = rows.front().appended_at;
    return core::ok();
  }

  /// Reads at least one batch. It reads further ahead each time, because most flows contribute little to a page.
  Result<void> read(const MessageQuery& query, std::size_t wanted) {
    read_ahead_ = std::min(4 * read_ahead_, wanted);
    StateReader states(*flow_);
    const auto action = flow_->row().action;
    const auto keep = [&](const core::BatchRow& row, core::Offset offset, const core::Entry& entry) -> Result<bool> {
      FLEXI_TRY(auto found, describe_match(action, states, row, offset, entry));
      matches_.emplace_back(offset, std::move(found));
      return matches_.size() < read_ahead_;
    };
    const core::Journal::Scan range{.flow = flow_->id(), .end = unread_end_, .newest_first = true};
    FLEXI_TRY(const auto rest,
              scan_matches(*flow_, range, query, states, core::CallContext::with_timeout(kSearchSlice), keep));
    unread_end_ = rest.first < rest.end ? rest.end : 0;
    return find_unread_time();
  }

 private:
  const Flow* flow_;
  core::Offset unread_end_;
  core::Timestamp unread_time_ = core::Timestamp::max();
  std::deque<std::pair<core::Offset, SearchPage::Row>> matches_;
  std::size_t read_ahead_ = 4;
};

/// A cursor is "flow.time.serial" within the delayed messages. Within the batches, it is "0" and then "step.end" for
/// each unfinished flow, where `step` is the distance from the previous flow's id. A time alone would skip messages
/// after a clock was set back.
class Search {
 public:
  Search(const MessageQuery& query, std::size_t limit) : query_(query), limit_(limit) {}

  /// @param flows by id
  Result<void> read_older(const std::vector<const Flow*>& flows, std::span<const std::uint64_t> cursor) {
    const bool is_in_batches = cursor.size() % 2 == 1 && cursor[0] == 0;
    if (!is_in_batches && !cursor.empty() && cursor.size() != 3)
      return core::invalid_argument("the cursor must come from an earlier response");
    std::map<std::uint64_t, core::Offset> ends;
    for (std::uint64_t i = 1, id = 0; is_in_batches && i < cursor.size(); i += 2) {
      id += cursor[i];
      ends[id] = cursor[i + 1];
    }
    const auto first_delayed = cursor.empty() ? 0 : cursor[0];
    std::vector<OlderMatches> readers;
    for (const auto* flow : flows) {
      const auto id = static_cast<std::uint64_t>(flow->id());
      if (!is_in_batches && id >= first_delayed) {
        FLEXI_TRY(read_delayed(*flow, cursor.last(id == first_delayed ? 2 : 0)));
        if (!page.next.empty()) return core::ok();
      }
      const auto end = flow->row().end;
      readers.emplace_back(*flow, is_in_batches ? std::min(ends[id], end) : end);
    }
    return merge(std::move(readers));
  }

  /// @return where the next call starts
  Result<core::Offset> read_newer(const Flow& flow, core::Offset first) {
    if (page.rows.size() >= limit_) return first;
    StateReader states(flow);
    const auto action = flow.row().action;
    const auto add = [&](const core::BatchRow& row, core::Offset offset, const core::Entry& entry) -> Result<bool> {
      FLEXI_TRY(auto found, describe_match(action, states, row, offset, entry));
      page.rows.push_back(std::move(found));
      return page.rows.size() < limit_;
    };
    const core::Journal::Scan range{.flow = flow.id(), .first = first, .end = flow.row().end};
    FLEXI_TRY(const auto rest, scan_matches(flow, range, query_, states, budget_, add));
    return rest.first;
  }

  SearchPage page;

 private:
  Result<void> merge(std::vector<OlderMatches> readers) {
    std::erase_if(readers, [](auto& reader) { return reader.end() == 0; });
    for (auto& reader : readers) {
      FLEXI_TRY(reader.find_unread_time());
    }
    const auto budget = core::CallContext::with_timeout(kSearchTime);  // starts now, so that every page makes progress
    while (!readers.empty() && page.rows.size() < limit_) {
      const auto newest = std::ranges::max_element(readers, {}, &OlderMatches::rank);
      if (newest->has_match()) {
        page.rows.push_back(newest->pop());
      } else {
        if (budget.expired()) break;
        FLEXI_TRY(newest->read(query_, limit_ - page.rows.size()));
      }
      if (newest->end() == 0) readers.erase(newest);
    }
    if (!readers.empty()) page.next = "0";
    for (std::uint64_t previous = 0; const auto& reader : readers) {
      page.next += "." + cursor_of({reader.flow_id() - previous, reader.end()});
      previous = reader.flow_id();
    }
    return core::ok();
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
    return core::not_found("there is no flow named " + query.action + ": `flexiconnect flows` shows them");
  for (const auto* flow : flows)
    for (const auto& cursor : flow->cursors())
      if (cursor.identity.label == query.destination) return core::ok();
  if (query.destination.empty()) return core::ok();
  return core::not_found("there is no destination labelled " + query.destination + ": `flexiconnect flows` shows them");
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
    }
    tail += "." + cursor_of({id, end});
  }
  if (after.empty()) {
    FLEXI_TRY(search.read_older(flows, cursor));
  } else if (flows.size() > 1) {
    std::ranges::stable_sort(search.page.rows, {}, [](const SearchPage::Row& row) { return row.message.at; });
  }
  search.page.tail = std::move(tail);
  return std::move(search.page);
}

}  // namespace flexi::pipeline
