// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/row_samples.hpp"

#include <bit>
#include <sstream>

#include "runtime/text/json.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::drivers::changes {

namespace {

constexpr std::uint64_t kMaxConsecutiveWarnings = 16;

/// No record is at fault, so none may become a dead letter.
core::Error sampling_error(const std::string& table, const core::Error& cause) {
  return core::unavailable("cannot read a row of " + table + ": " + cause.message, cause.detail);
}

}  // namespace

void RowSamples::begin(bool is_only_writer) {
  changes_.clear();
  is_enabled_ = is_only_writer;
  if (!is_enabled_) clear();
}

bool RowSamples::note(const std::string& table, const ChangeEvent& event, const core::Outgoing& outgoing) {
  // During a snapshot, the table may have no index yet.
  if (!is_enabled_ || event.mark.snapshot != 0) {
    forget(table);
    return false;
  }
  const auto [change, is_first] = changes_.try_emplace(table);
  // A deleted row is weaker evidence, because an old backup may lack it too.
  if (is_first || event.kind == ChangeEvent::Kind::upsert) change->second.outgoing = &outgoing;
  return is_first && samples_.contains(table);
}

core::Result<void> RowSamples::check(const std::string& table, const Reader& reader) {
  const auto& sample = samples_.at(table);
  if (sample.definition != reader.definition) return core::ok();
  const auto row = reader.read(sample.query);
  if (!row && row.error().kind == core::ErrorKind::invalid_argument) forget(table);  // the key's type has changed, so a retry would fail too
  if (!row) return sampling_error(table, row.error());
  if (row.value().value_or(sample.row) == sample.row) return core::ok();
  samples_.erase(table);
  // The count makes each warning distinct. A program that keeps writing the table must not flood the log.
  if (const auto count = ++mismatches_[table]; count <= kMaxConsecutiveWarnings || std::has_single_bit(count))
    warn_(table + " was restored, emptied or written by another program" + (count > 1 ? " (" + std::to_string(count) + " times now)" : "") +
          ", and may lack earlier changes. Compare it with `flexiconnect verify`");
  return core::ok();
}

std::vector<const core::Outgoing*> RowSamples::last_changes() const {
  std::vector<const core::Outgoing*> records;
  records.reserve(changes_.size());
  for (const auto& [table, change] : changes_) records.push_back(change.outgoing);
  return records;
}

core::Result<void> RowSamples::take(const std::string& table, const Reader& reader, std::string query) {
  if (query.size() > kMaxStoredBytes || !runtime::is_utf8(query)) return core::ok();
  const auto read = reader.read(query);
  if (!read) return sampling_error(table, read.error());
  if (const auto& row = read.value())
    changes_.at(table).sample = Sample{.definition = reader.definition, .row = *row, .query = std::move(query), .sequence = ++sequence_};
  return core::ok();
}

void RowSamples::commit() {
  for (auto& [table, change] : changes_) {
    if (change.sample) samples_[table] = std::move(*change.sample);
    else samples_.erase(table);
  }
  changes_.clear();
}

void RowSamples::forget(const std::string& table) {
  samples_.erase(table);
  changes_.erase(table);
}

std::string RowSamples::str() const {
  if (samples_.empty()) return {};
  std::map<std::int64_t, decltype(samples_)::const_pointer, std::greater<>> newest_first;
  for (const auto& entry : samples_) newest_first.emplace(entry.second.sequence, &entry);
  runtime::JsonWriter json;
  json.begin_object();
  std::size_t bytes = 0;
  for (const auto& [sequence, entry] : newest_first) {
    const auto& [table, sample] = *entry;
    const auto text = std::to_string(sample.definition) + " " + std::to_string(sample.row) + " " + sample.query;
    bytes += table.size() + text.size();
    if (bytes > kMaxStoredBytes) break;
    json.field(table, text);
  }
  return json.end_object().take();
}

void RowSamples::resume(std::string_view stored) {
  clear();
  runtime::JsonMembers json;
  if (!json.parse(stored)) return;
  for (const auto& member : json.members()) {
    Sample sample{.sequence = -std::ssize(samples_)};
    std::istringstream text{std::string(member.text)};
    if (!(text >> sample.definition >> sample.row) || text.get() != ' ') continue;
    sample.query = member.text.substr(static_cast<std::size_t>(text.tellg()));
    samples_.emplace(member.name, std::move(sample));
  }
}

}  // namespace flexi::drivers::changes
