// SPDX-License-Identifier: Apache-2.0
#include "drivers/changes/row_samples.hpp"

#include <algorithm>
#include <sstream>
#include <unordered_set>

#include "core/destination.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_members.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::drivers::changes {

namespace {

constexpr std::ptrdiff_t kMaxSamplesOfAKind = 3;  ///< of one table: with a row, and without
constexpr int kMaxCountedRows = 10'000;

bool is_storable(const std::string& query) {
  return query.size() <= RowSamples::kMaxStoredBytes && runtime::is_utf8(query);
}

}  // namespace

void RowSamples::begin(bool is_only_writer) {
  changes_.clear();
  is_enabled_ = is_only_writer;
  if (!is_enabled_) clear();
}

bool RowSamples::note(const std::string& table, const ChangeEvent& event, const core::Outgoing& outgoing) {
  RowChange change{.outgoing = &outgoing,
                   .inserts = event.is_insert,
                   .removes = event.kind == ChangeEvent::Kind::remove};
  const bool is_snapshot = event.mark.snapshot != 0;
  if (!is_snapshot)
    for (const auto& field : event.key) change.key = runtime::murmur64(field.text, change.key);
  return note(table, change, is_snapshot);
}

bool RowSamples::note(const std::string& table, const KeylessChange& change, const core::Outgoing& outgoing) {
  return note(table, RowChange{.outgoing = &outgoing}, !change.snapshot_lsn.empty());
}

bool RowSamples::note(const std::string& table, const RowChange& change, bool is_snapshot) {
  // During a snapshot, the table may have no index yet.
  if (!is_enabled_ || is_snapshot) {
    forget(table);
    return false;
  }
  const auto [changes, is_first] = changes_.try_emplace(table);
  changes->second.rows.push_back(change);
  return is_first && samples_.contains(table);
}

core::Result<std::optional<std::uint64_t>> RowSamples::read(const std::string& table, const Reader& reader,
                                                            const std::string& query) {
  auto row = reader.read(query);
  if (row) return row;
  // The key's type has changed, so a retry would fail too.
  if (row.error().kind == core::ErrorKind::invalid_argument) forget(table);
  // No record is at fault, so none may become a dead letter.
  return core::unavailable("cannot read a row of " + table + ": " + row.error().message, row.error().detail);
}

core::Result<void> RowSamples::check(const std::string& table, const Reader& reader) {
  for (const auto& sample : samples_.at(table).newest_first) {
    if (sample.definition != reader.definition) break;
    FLEXI_TRY(const auto row, read(table, reader, sample.query));
    if (row.value_or(sample.row) != sample.row) {
      samples_.erase(table);
      diagnostics_.report("mirror-restored"_code,
                          table + " was restored, emptied or written by another program, and may lack earlier changes",
                          "Compare it with `flexiconnect verify`");
      break;
    }
    if (sample.row != 0) break;
  }
  return core::ok();
}

/// A row that still exists, or else the delete of one that existed before the transaction.
const core::Outgoing* RowSamples::best_evidence(const std::vector<RowChange>& changes) {
  std::unordered_set<std::uint64_t> removed, inserted;
  for (auto change = changes.rbegin(); change != changes.rend(); ++change) {
    if (change->removes) removed.insert(change->key);
    else if (!removed.contains(change->key)) return change->outgoing;
    else if (change->inserts) inserted.insert(change->key);
  }
  const auto older = std::find_if(changes.rbegin(), changes.rend(), [&inserted](auto& change) {
    return !inserted.contains(change.key);
  });
  return older == changes.rend() ? changes.back().outgoing : older->outgoing;
}

std::vector<const core::Outgoing*> RowSamples::last_changes() const {
  std::vector<const core::Outgoing*> records;
  records.reserve(changes_.size());
  for (const auto& [table, changes] : changes_) records.push_back(best_evidence(changes.rows));
  return records;
}

std::vector<std::string> RowSamples::queries_to_check(const std::string& table, std::uint64_t definition) const {
  if (!samples_.contains(table)) return {};
  std::vector<std::string> queries;
  for (const auto& sample : samples_.at(table).newest_first) {
    if (sample.definition != definition) break;
    queries.push_back(sample.query);
    if (sample.row != 0) break;
  }
  return queries;
}

std::vector<std::string> RowSamples::queries_to_take(const std::string& table, std::uint64_t definition,
                                                     const std::string& query) const {
  if (!is_storable(query)) return {};
  std::vector queries{query};
  if (!samples_.contains(table) || std::ranges::none_of(changes_.at(table).rows, &RowChange::removes)) return queries;
  for (const auto& sample : samples_.at(table).newest_first)
    if (sample.definition == definition) queries.push_back(sample.query);
  return queries;
}

std::string RowSamples::count_query(const std::string& from) {
  return "SELECT count(*) FROM (SELECT 1 FROM " + from + " LIMIT " + std::to_string(kMaxCountedRows) + ") AS counted";
}

core::Result<void> RowSamples::take(const std::string& table, const Reader& reader, std::string query) {
  if (!is_storable(query)) return core::ok();
  FLEXI_TRY(const auto row, read(table, reader, query));
  if (!row) return core::ok();
  std::vector<Sample> taken{{.definition = reader.definition, .row = *row, .query = std::move(query)}};
  FLEXI_TRY(keep_earlier(table, reader, taken));
  changes_.at(table).samples = TableSamples{.newest_first = std::move(taken), .sequence = ++sequence_};
  return core::ok();
}

/// Appends the committed samples. Those that check() will compare are read again, because this transaction may have
/// changed their rows. So are those whose rows it may have deleted, or they would displace better ones.
core::Result<void> RowSamples::keep_earlier(const std::string& table, const Reader& reader,
                                            std::vector<Sample>& taken) {
  const auto committed = samples_.find(table);
  if (committed == samples_.end()) return core::ok();
  const auto count = [&taken](bool has_row) {
    return std::ranges::count_if(taken, [has_row](auto& sample) { return (sample.row != 0) == has_row; });
  };
  const bool has_removed = std::ranges::any_of(changes_.at(table).rows, &RowChange::removes);
  for (auto sample : committed->second.newest_first) {
    if (sample.definition != reader.definition || sample.query == taken.front().query ||
        count(sample.row != 0) >= kMaxSamplesOfAKind)
      continue;
    if (count(true) == 0 || (has_removed && sample.row != 0)) {
      FLEXI_TRY(const auto row, read(table, reader, sample.query));
      if (!row || (*row == 0 && sample.row != 0)) continue;
      sample.row = *row;
    }
    taken.push_back(std::move(sample));
  }
  return core::ok();
}

void RowSamples::commit() {
  for (auto& [table, changes] : changes_) {
    if (changes.samples) samples_[table] = std::move(*changes.samples);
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
  std::map<std::pair<std::size_t, std::int64_t>, std::pair<const std::string*, const Sample*>> by_priority;
  for (const auto& [table, samples] : samples_)
    for (std::size_t age = 0; const auto& sample : samples.newest_first)
      by_priority[{age++, -samples.sequence}] = {&table, &sample};
  runtime::JsonWriter json;
  json.begin_object();
  std::size_t bytes = 0;
  for (const auto& [priority, entry] : by_priority) {
    const auto [table, sample] = entry;
    const auto text = std::to_string(sample->definition) + " " + std::to_string(sample->row) + " " + sample->query;
    bytes += table->size() + text.size();
    if (bytes > kMaxStoredBytes) break;
    json.field(*table, text);
  }
  return json.end_object().take();
}

void RowSamples::resume(std::string_view stored) {
  clear();
  runtime::JsonMembers json;
  if (!json.parse(stored)) return;
  for (const auto& member : json.members()) {
    Sample sample;
    std::istringstream text{std::string(member.text)};
    if (!(text >> sample.definition >> sample.row) || text.get() != ' ') continue;
    sample.query = member.text.substr(static_cast<std::size_t>(text.tellg()));
    auto& samples =
        samples_.try_emplace(std::string(member.name), TableSamples{.sequence = -std::ssize(samples_)}).first->second;
    samples.newest_first.push_back(std::move(sample));
  }
}

}  // namespace flexi::drivers::changes
