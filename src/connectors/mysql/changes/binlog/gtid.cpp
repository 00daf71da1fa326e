// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/gtid.hpp"

#include <algorithm>
#include <charconv>

#include "connectors/mysql/changes/binlog/wire.hpp"
#include "runtime/text/hex.hpp"

namespace flexi::connectors::mysql::binlog {

namespace {

constexpr std::size_t kUuidLength = 36;

bool is_domain(const std::string& source) { return source.size() < kUuidLength; }

std::string_view take_until(std::string_view& text, char separator) {
  const auto taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), taken.size() + 1));
  return taken;
}

std::optional<std::uint64_t> whole_number(std::string_view text, int base = 10) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

}  // namespace

std::string uuid_text(std::string_view bytes) {
  auto text = runtime::to_hex(bytes);
  text.resize(32, '0');
  for (const std::size_t at : {8U, 13U, 18U, 23U}) text.insert(at, 1, '-');
  return text;
}

std::string Gtid::str() const {
  return source + (is_domain(source) ? "-" + std::to_string(server) + "-" : ":") + std::to_string(number);
}

std::optional<GtidSet> GtidSet::parse(std::string_view text) {
  GtidSet set;
  while (!text.empty()) {
    auto entry = take_until(text, ',');
    if (entry.starts_with('\n')) entry.remove_prefix(1);
    if (entry.find(':') != kUuidLength) {
      const auto domain = whole_number(take_until(entry, '-')), server = whole_number(take_until(entry, '-')),
                 number = whole_number(entry);
      if (!domain || !server || !number) return std::nullopt;
      set.add({.source = std::to_string(*domain), .number = *number, .server = *server});
      continue;
    }
    for (std::string source(take_until(entry, ':')); !entry.empty();) {
      auto part = take_until(entry, ':');
      const auto head = take_until(part, '-');
      const auto first = whole_number(head), last = part.empty() ? first : whole_number(part);
      if (!first) source.erase(kUuidLength).append(":").append(head);
      else if (last && *last >= *first) set.add(source, {.first = *first, .last = *last}, 0);
      else return std::nullopt;
    }
  }
  return set;
}

std::string GtidSet::str() const {
  std::string text;
  for (const auto& [name, source] : sources_) {
    text.append(text.empty() ? "" : ",").append(name);
    for (const auto [first, last] : source.intervals)
      text += (is_domain(name) ? "-" + std::to_string(source.server) : ":" + std::to_string(first)) + "-" +
              std::to_string(last);
  }
  return text;
}

std::string GtidSet::encode() const {
  const bool has_tags = std::ranges::any_of(sources_, [](auto& entry) { return entry.first.size() > kUuidLength; });
  constexpr std::uint64_t kTaggedFormat = 0x0100'0000'0000'0001;
  std::string out;
  append_little(out, has_tags ? kTaggedFormat | sources_.size() << 8 : sources_.size(), 8);
  for (const auto& [name, source] : sources_) {
    auto hex = name.substr(0, kUuidLength);
    std::erase(hex, '-');
    for (std::size_t at = 0; at < hex.size(); at += 2)
      append_little(out, whole_number(hex.substr(at, 2), 16).value_or(0), 1);
    const auto tag = name.substr(std::min(name.size(), kUuidLength + 1));
    if (has_tags) out.append(1, static_cast<char>(tag.size() << 1)).append(tag);
    append_little(out, source.intervals.size(), 8);
    for (const auto [first, last] : source.intervals) {
      append_little(out, first, 8);
      append_little(out, last + 1, 8);
    }
  }
  return out;
}

bool GtidSet::contains(const std::string& source, Interval interval) const {
  const auto found = sources_.find(source);
  return found != sources_.end() && std::ranges::any_of(found->second.intervals, [interval](auto own) {
           return own.first <= interval.first && interval.last <= own.last;
         });
}

bool GtidSet::contains(const Gtid& gtid) const {
  return contains(gtid.source, {.first = gtid.number, .last = gtid.number});
}

bool GtidSet::contains(const GtidSet& other) const {
  for (const auto& [name, source] : other.sources_)
    for (const auto interval : source.intervals)
      if (!contains(name, interval)) return false;
  return true;
}

void GtidSet::add(const Gtid& gtid) {
  add(gtid.source, {.first = is_domain(gtid.source) ? 1 : gtid.number, .last = gtid.number}, gtid.server);
}

void GtidSet::add(const std::string& source, Interval interval, std::uint64_t server) {
  auto& own = sources_[source];
  own.server = server;
  const auto begin =
      std::ranges::find_if(own.intervals, [interval](auto each) { return each.last + 1 >= interval.first; });
  auto end = begin;
  for (; end != own.intervals.end() && end->first <= interval.last + 1; ++end)
    interval = {.first = std::min(interval.first, end->first), .last = std::max(interval.last, end->last)};
  own.intervals.insert(own.intervals.erase(begin, end), interval);
}

void GtidSet::rewind(const Gtid& gtid) {
  auto& intervals = sources_[gtid.source].intervals;
  std::erase_if(intervals, [&gtid](auto each) { return each.first >= gtid.number; });
  if (intervals.empty()) sources_.erase(gtid.source);
  else intervals.back().last = std::min(intervals.back().last, gtid.number - 1);
}

std::vector<Gtid> GtidSet::latest() const {
  std::vector<Gtid> found;
  found.reserve(sources_.size());
  for (const auto& [name, source] : sources_)
    found.push_back({.source = name, .number = source.intervals.back().last, .server = source.server});
  return found;
}

}  // namespace flexi::connectors::mysql::binlog
