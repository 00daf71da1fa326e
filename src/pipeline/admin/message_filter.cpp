// SPDX-License-Identifier: Apache-2.0
#include "pipeline/admin/message_filter.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cstdio>
#include <cstring>
#include <sstream>

#include "pipeline/delivery/outgoing_batch.hpp"
#include "pipeline/rendered_batch.hpp"
#include "runtime/text/json.hpp"

namespace flexi::pipeline {

using core::Result;

namespace {

void lower_ascii(std::string& text) {
  std::ranges::transform(text, text.begin(), [](char c) {
    return static_cast<char>(c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c);
  });
}

bool contains_bytes(std::string_view text, std::string_view part) {
  return !text.empty() && ::memmem(text.data(), text.size(), part.data(), part.size());
}

/// As JSON writers spell it that escape everything beyond ASCII: "m\u00fcller".
std::string with_unicode_escapes(std::string_view word) {
  std::string out;
  const auto append_unit = [&out](unsigned unit) {
    std::array<char, 12> text{};
    std::snprintf(text.data(), text.size(), "\\u%04x", unit);
    out += text.data();
  };
  for (std::size_t at = 0; at < word.size();) {
    const auto lead = static_cast<unsigned char>(word[at++]);
    const int more = std::max(std::countl_one(lead) - 1, 0);
    unsigned code = lead & (0x3FU >> more);
    for (int i = 0; i < more && at < word.size(); ++i) code = code << 6 | (word[at++] & 0x3F);
    if (more == 0) {
      out += static_cast<char>(lead);
    } else if (code < 0x10000) {
      append_unit(code);
    } else {
      append_unit(0xD800 + ((code - 0x10000) >> 10));
      append_unit(0xDC00 + (code & 0x3FF));
    }
  }
  return out;
}

/// Whether every JSON writer spells it as it is.
bool needs_no_escapes(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) {
    return c < 0x80 && (std::isalnum(c) || c == '-' || c == '_' || c == ' ');
  });
}

bool occurs_literally(const runtime::FieldCondition& condition) {
  return condition.comparison == runtime::FieldCondition::Operator::equal && needs_no_escapes(condition.value);
}

/// The characters that JSON must escape; PHP also escapes slashes.
std::string with_backslashes(std::string_view word, bool slashes) {
  std::string out;
  for (const char c : word) out.append(c == '"' || c == '\\' || (c == '/' && slashes) ? "\\" : "") += c;
  return out;
}

}  // namespace

Result<bool> matches_states(const MessageQuery& query, StateReader& states, const core::BatchRow& row,
                            core::Offset offset, const core::Entry& entry) {
  for (const auto cursor : row.targets) {
    if (!query.destination.empty() && states.label_of(cursor) != query.destination) continue;
    if (!query.state) return true;
    FLEXI_TRY(const auto state, states.state_of(cursor, offset, entry));
    if (state == query.state) return true;
  }
  return false;
}

ContentFilter::ContentFilter(const MessageQuery& query) : query_(query) {
  std::istringstream text(query.text);
  for (std::string word; text >> word;) {
    lower_ascii(word);
    auto& spellings = words_.emplace_back(1, word);
    for (const auto& quoted : {with_backslashes(word, false), with_backslashes(word, true)})
      for (const auto& spelling : {quoted, with_unicode_escapes(quoted)})
        if (std::ranges::count(spellings, spelling) == 0) spellings.push_back(spelling);
  }
  if (needs_no_escapes(query.key)) required_.push_back(query.key);
  for (const auto& condition : query.fields)
    if (occurs_literally(condition)) required_.push_back(condition.value);
}

bool ContentFilter::load(std::string_view encoded) {
  loaded_ = encoded;
  if (!std::ranges::all_of(required_, [encoded](auto& literal) { return contains_bytes(encoded, literal); }))
    return false;
  if (words_.empty()) return true;
  lower_ascii(lowered_.assign(encoded));
  const auto occurs = [this](auto& spelling) { return contains_bytes(lowered_, spelling); };
  return std::ranges::all_of(words_, [&](auto& spellings) { return std::ranges::any_of(spellings, occurs); });
}

bool ContentFilter::has_words(const core::Entry& entry) const {
  const auto occurs = [&](auto& spelling) {
    return std::ranges::any_of(std::array{entry.record.value_bytes(), entry.record.key_bytes(),
                                          entry.record.headers.encoded, entry.text_id},
                               [&](auto part) {
                                 const bool is_id =
                                     part.data() ==
                                     entry.text_id.data();  // generated ids would contain any short number
                                 if (part.empty() || (is_id && !entry.id_from_caller)) return false;
                                 return contains_bytes(std::string_view(lowered_).substr(part.data() - loaded_.data(),
                                                                                         part.size()),
                                                       spelling);
                               });
  };
  return std::ranges::all_of(words_, [&](auto& spellings) { return std::ranges::any_of(spellings, occurs); });
}

bool ContentFilter::has_field(std::string_view json, const runtime::FieldCondition& condition) {
  if (occurs_literally(condition) && !contains_bytes(json, condition.value)) return false;
  std::string inner;
  for (std::string_view path = condition.name; parser_.parse(json);) {
    const auto& members = parser_.members();
    if (const auto found = std::ranges::find(members, path, &runtime::JsonMember::name); found != members.end())
      return condition.holds(*found);
    const auto dot = path.find('.');
    const auto found = std::ranges::find(members, path.substr(0, dot), &runtime::JsonMember::name);
    if (found == members.end() || found->kind != runtime::JsonMember::Kind::object) return false;
    json = inner = std::string(found->text);
    path.remove_prefix(dot + 1);
  }
  return false;
}

bool ContentFilter::matches(const core::Entry& entry) {
  if (!has_words(entry) || (!query_.id.empty() && entry.id() != query_.id)) return false;
  if (query_.key.empty() && query_.fields.empty()) return true;
  auto value = entry.record.value_bytes(), key = entry.record.key_bytes();
  Result<drivers::wire::Content> unwrapped = drivers::wire::Content{};
  if (entry.is_payload && contains_bytes(value, "$message") &&
      (unwrapped = drivers::wire::content_of(payload_of(entry)))) {
    value = unwrapped.value().bytes;
    key = unwrapped.value().key;
  }
  if (!query_.key.empty() && key != query_.key) return false;
  return std::ranges::all_of(query_.fields, [&](auto& condition) { return has_field(value, condition); });
}

StateReader::StateReader(const Flow& flow) : flow_(flow), first_waiting_(flow.row().end) {
  for (const auto& row : flow.cursors()) {
    const auto& progress =
        cursors_.emplace(row.id, Cursor{row.identity.label, Progress::decode(row.progress)}).first->second.progress;
    if (row.counts.pending > 0)
      first_waiting_ =
          std::min(first_waiting_, progress.pending.empty() ? progress.next : progress.pending.front().offset);
  }
}

bool StateReader::is_waiting(core::RowId cursor, core::Offset offset) const {
  return cursors_.at(cursor).progress.is_unfinished(offset);
}

Result<MessageState> StateReader::state_of_dead(core::RowId cursor, const core::Entry& entry) const {
  FLEXI_TRY(const auto held, flow_.environment().journal.find_held(entry.id()));
  const auto row = std::ranges::find(held.rbegin(), held.rend(), cursor, &core::HeldRow::cursor);
  if (row == held.rend()) return MessageState::requeued;
  return row->state == core::HeldRow::State::discarded ? MessageState::discarded : MessageState::dead;
}

Result<MessageState> StateReader::state_of(core::RowId cursor, core::Offset offset, const core::Entry& entry) {
  if (is_waiting(cursor, offset)) return MessageState::waiting;
  auto& known = cursors_.at(cursor);
  if (offset < known.first || offset >= known.first + known.outcomes.size()) {
    FLEXI_TRY(const auto delivery, flow_.environment().journal.find_delivery(flow_.id(), cursor, offset));
    if (!delivery) return MessageState::delivered;  // and deleted by retention just now
    known.first = delivery->first;
    known.outcomes = OutcomeRuns::expand(delivery->outcomes);
  }
  switch (known.outcomes.at(offset - known.first)) {
    case Outcome::pending: return MessageState::waiting;
    case Outcome::delivered: return MessageState::delivered;
    case Outcome::filtered: return MessageState::filtered;
    case Outcome::expired: return MessageState::expired;
    case Outcome::discarded: return MessageState::discarded;
    case Outcome::moved: return MessageState::requeued;
    case Outcome::dead: break;
  }
  return state_of_dead(cursor, entry);
}

Result<core::Journal::Scan> scan_matches(const Flow& flow, core::Journal::Scan range, const MessageQuery& query,
                                         StateReader& states, const core::CallContext& budget,
                                         const MatchVisitor& visit) {
  if (query.state == MessageState::waiting) range.first = std::max(range.first, states.first_waiting());
  if (query.state == MessageState::delayed || range.first >= range.end) {
    range.first = range.end;
    return range;
  }
  range.since = query.since;
  range.until = query.until;
  ContentFilter filter(query);
  auto rest = range;
  bool more = true;
  const auto visit_batch = [&](const core::BatchRow& row) -> Result<bool> {
    const auto first = std::max(row.first, range.first), end = std::min(row.end, range.end);
    const auto pass = [&](core::Offset offset) { range.newest_first ? rest.end = offset : rest.first = offset + 1; };
    const auto& batch = rendered(*row.batch);
    const bool may_match = filter.load(batch.bytes());
    for (auto step = first; may_match && step < end; ++step) {
      const auto offset = range.newest_first ? end - 1 - (step - first) : step;
      const auto entry = batch[offset - row.first];
      if (!filter.matches(entry)) continue;
      FLEXI_TRY(const bool wanted, matches_states(query, states, row, offset, entry));
      if (!wanted) continue;
      FLEXI_TRY(more, visit(row, offset, entry));
      if (!more) {
        pass(offset);
        return false;
      }
    }
    pass(range.newest_first ? first : end - 1);
    return more = !budget.expired();
  };
  FLEXI_TRY(flow.environment().journal.scan(range, visit_batch));
  if (more) rest.first = rest.end = range.newest_first ? range.first : range.end;
  return rest;
}

Result<std::vector<std::uint64_t>> parse_numbers(std::string_view cursor) {
  std::vector<std::uint64_t> numbers;
  while (!cursor.empty()) {
    const auto part = cursor.substr(0, cursor.find('.'));
    std::int64_t number = 0;
    const auto [end, failure] = std::from_chars(part.data(), part.data() + part.size(), number);
    constexpr std::int64_t kLargest = std::numeric_limits<std::int64_t>::max() / 1000;  // some are microseconds
    if (failure != std::errc() || end != part.data() + part.size() || number < 0 || number > kLargest)
      return core::invalid_argument("the cursor must come from an earlier response");
    numbers.push_back(static_cast<std::uint64_t>(number));
    cursor.remove_prefix(std::min(part.size() + 1, cursor.size()));
  }
  return numbers;
}

}  // namespace flexi::pipeline
