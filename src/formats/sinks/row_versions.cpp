// SPDX-License-Identifier: Apache-2.0
#include "formats/sinks/row_versions.hpp"

#include <algorithm>
#include <tuple>

#include "runtime/text/murmur.hpp"
#include "runtime/values/date_time.hpp"
#include "tables/read/changed_rows.hpp"
#include "tables/similar_name.hpp"

namespace flexi::formats {

using runtime::JsonMember;
using runtime::murmur64;

namespace {

/// Printable ASCII, in which whole numbers sort by their value.
void assign_order(std::string& order, std::string_view value) {
  constexpr std::size_t kDigits = 20, kMaxBytes = 48;
  const auto digits = std::min(value.find_first_not_of("0123456789"), value.size());
  order.assign(kDigits - std::min(digits, kDigits), '0').append(value.substr(0, kMaxBytes));
  std::ranges::replace_if(order, [](unsigned char c) { return c < ' ' || c > '}'; }, '}');
}

/// A time counts by its value, because a migration or another exporter may change its spelling.
void append_identity(std::string& identity, std::string_view value) {
  const auto time = runtime::DateTime::parse(value);
  if (time && time->form != runtime::DateTime::Form::time)
    identity.append("@").append(std::to_string(time->seconds)).append(".").append(std::to_string(time->nanos));
  else identity.append(std::to_string(value.size())).append(":").append(value);
}

/// For a time, only the day and the minute, which all spellings in one zone share.
std::string coarse_order(std::string order) {
  constexpr std::size_t kYearEnd = 20, kDayEnd = kYearEnd + 6, kMinuteEnd = kDayEnd + 6;
  if (order.size() < kMinuteEnd || order[kYearEnd] != '-') return order;
  order[kDayEnd] = 'T';
  order.resize(kMinuteEnd);
  return order;
}

}  // namespace

void VersionReader::find_fields() {
  const auto members = parser_.members();
  names_version_ = parser_.names_version();
  name_hashes_.clear();
  for (const auto& member : members) name_hashes_.push_back(murmur64(member.name));
  const auto position_of = [members](const std::string& name) -> std::optional<std::size_t> {
    const auto* found = name.empty() ? nullptr : tables::find_name(members, name, &JsonMember::name);
    return found ? std::optional(static_cast<std::size_t>(found - members.data())) : std::nullopt;
  };
  positions_.clear();
  for (const auto& name : key_) positions_.push_back(position_of(name));
  positions_.push_back(position_of(cursor_));
  stamp_position_ = position_of(stamp_field_);
}

const RowVersion& VersionReader::read(const rows::Row& row) {
  if (!parser_.parse(row)) return version_ = {.has_key = false};
  if (names_version_ != parser_.names_version()) find_fields();
  const auto members = parser_.members();
  // An absent field equals NULL, and the order of the fields does not matter.
  version_.content = 0;
  for (std::size_t i = 0; i < members.size(); ++i)
    if (members[i].kind != JsonMember::Kind::null)
      version_.content += murmur64(i == stamp_position_ ? "" : members[i].text,
                                   name_hashes_[i] + static_cast<std::uint64_t>(members[i].kind));

  identity_.clear();
  version_.order.clear();
  version_.has_key = true;
  for (std::size_t i = 0; i < positions_.size(); ++i) {
    const auto& position = positions_[i];
    const auto* field = position && members[*position].kind != JsonMember::Kind::null ? &members[*position] : nullptr;
    if (field) append_identity(identity_, field->text);
    identity_ += ',';
    if (i < key_.size()) version_.has_key &= field && (key_.size() > 1 || !field->text.empty());
    else if (field) assign_order(version_.order, field->text);
  }
  version_.identity = {murmur64(identity_, 1), murmur64(identity_, 0x9e3779b97f4a7c15)};
  return version_;
}

void NewVersions::add(const RowVersion& version) {
  constexpr auto kMaxRecent = static_cast<std::size_t>(tables::ChangedRows::kNumbersOfOverlap) + 2'000;
  const bool is_stored = std::ranges::binary_search(stored_, version.content);
  entries_.push_back({version.identity, version.content, static_cast<std::uint32_t>(entries_.size()),
                      is_stored ? kStored : kAdded});
  if (!is_stored && (!oldest_unknown_ || version.order < *oldest_unknown_)) oldest_unknown_ = version.order;
  if (version.order > newest_) newest_ = version.order;
  // Every run reads the rows without a cursor's value.
  const auto rank = version.order.empty() ? std::string_view("~") : version.order;
  if (recent_.size() == kMaxRecent && rank <= recent_.top().first) return;
  if (recent_.size() == kMaxRecent) recent_.pop();
  recent_.emplace(rank, version.content);
}

std::optional<std::pair<std::uint64_t, std::uint64_t>> NewVersions::close() {
  std::ranges::sort(entries_, {}, [](const Entry& entry) { return std::tie(entry.identity, entry.row); });
  for (std::size_t i = 1; i < entries_.size(); ++i) {
    const auto& earlier = entries_[i - 1];
    if (entries_[i].identity != earlier.identity) continue;
    if (entries_[i].content != earlier.content) return std::pair(earlier.row, entries_[i].row);
    entries_[i].fate = kRepeated;
  }
  return std::nullopt;
}

bool NewVersions::may_be_in(const std::string& newest) const {
  return oldest_unknown_ && (*oldest_unknown_ <= newest || coarse_order(*oldest_unknown_) <= coarse_order(newest));
}

NewVersions::Entry* NewVersions::find(const RowVersion& old) {
  const auto found = std::ranges::lower_bound(entries_, old.identity, {}, &Entry::identity);
  return old.has_key && found != entries_.end() && found->identity == old.identity ? &*found : nullptr;
}

void NewVersions::match(const RowVersion& old, Fate file) {
  auto* entry = find(old);
  if (!entry || entry->fate == kStored) return;
  if (entry->content == old.content) entry->fate = kStored;
  else entry->fate = entry->fate == kAdded ? file : kAmbiguous;
}

std::vector<NewVersions::Fate> NewVersions::fates() const {
  std::vector<Fate> by_row(entries_.size());
  for (const auto& entry : entries_) by_row[entry.row] = entry.fate == kAmbiguous ? kAdded : entry.fate;
  return by_row;
}

bool NewVersions::replaces(const RowVersion& old, Fate file) {
  const auto* entry = find(old);
  return entry && entry->fate == file;
}

std::vector<std::uint64_t> NewVersions::take_recent() {
  std::vector<std::uint64_t> contents;
  for (; !recent_.empty(); recent_.pop()) contents.push_back(recent_.top().second);
  std::ranges::sort(contents);
  return contents;
}

}  // namespace flexi::formats
