// SPDX-License-Identifier: Apache-2.0
#include "tables/verify/table_comparison.hpp"

#include <algorithm>
#include <future>
#include <utility>

#include "core/bytes.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/verify/bucket_scan.hpp"
#include "tables/verify/row_digest.hpp"

namespace flexi::tables {

using core::Result;

namespace {

constexpr std::size_t kMaxLookupKeys = 10'000, kMaxHistoryBytes = 16 << 10;

/// The rows of one side that have one key.
struct RowGroup {
  std::uint64_t count = 0;
  std::uint64_t version = 0;  ///< a hash of their values and their number
  std::string first{};        ///< its encoded digest
};

/// One side of a table, in the order of its keys.
class SortedRows {
 public:
  explicit SortedRows(std::size_t memory_bytes) : sorter_(memory_bytes) {}

  Result<void> load(const BucketScan& scan, const RowChoice& choice) {
    FLEXI_TRY(scan.digest(choice, sorter_));
    FLEXI_TRY(sorter_.sort());
    return advance();
  }

  /// Empty at the end.
  std::string_view next_key() const { return head_.key; }

  /// Skips the rows before it.
  Result<void> take(std::string_view key, RowGroup& group) {
    group.count = group.version = 0;
    group.first.clear();
    while (!encoded_.empty() && head_.key <= key) {
      if (head_.key == key) {
        if (group.count++ == 0) group.first = encoded_;
        group.version += runtime::murmur64(head_.values) | 1;
      }
      FLEXI_TRY(advance());
    }
    return core::ok();
  }

 private:
  Result<void> advance() {
    FLEXI_TRY(encoded_, sorter_.next());
    head_ = RowDigest::decode(encoded_);
    return core::ok();
  }

  Sorter sorter_;
  std::string_view encoded_;
  RowDigest head_;
};

struct SortedSides {
  SortedRows source, mirror;

  explicit SortedSides(std::size_t memory_bytes) : source(memory_bytes), mirror(memory_bytes) {}

  Result<void> load(Database& source_database, Database& mirror_database, const ColumnMapping& mapping,
                    const RowChoice& choice) {
    auto loaded =
        std::async(std::launch::async, [&] { return mirror.load({mirror_database, mapping, mapping.mirror}, choice); });
    FLEXI_TRY(source.load({source_database, mapping, mapping.source}, choice));
    return loaded.get();
  }
};

std::string_view version_bytes(const RowGroup& group) {
  return {reinterpret_cast<const char*>(&group.version), sizeof group.version};
}

}  // namespace

struct TableComparison::Suspect {
  RowGroup source{}, mirror{};
  std::string history{};  ///< the source's versions since the first pass

  RowDigest digest() const { return RowDigest::decode(source.count > 0 ? source.first : mirror.first); }

  Result<void> read(SortedSides& sides, const std::string& key) {
    FLEXI_TRY(sides.source.take(key, source));
    return sides.mirror.take(key, mirror);
  }

  /// A full history keeps its start for a mirror that is far behind, and its end for one that is close.
  void remember_source() {
    if (!history.ends_with(version_bytes(source))) history += version_bytes(source);
    if (history.size() > kMaxHistoryBytes) history.erase(kMaxHistoryBytes / 2, sizeof source.version);
  }

  bool has_caught_up() const {
    auto at = history.find(version_bytes(mirror));
    while (at != history.npos && at % sizeof mirror.version != 0) at = history.find(version_bytes(mirror), at + 1);
    return at != history.npos;
  }

  std::string encode() const {
    std::string out;
    for (const auto* group : {&source, &mirror}) {
      core::append_varint(out, group->count);
      core::append_varint(out, group->version);
      core::append_sized(out, group->first);
    }
    return out + history;
  }

  static Suspect decode(std::string_view encoded) {
    core::ByteReader reader(encoded);
    const auto group = [&reader] {
      return RowGroup{.count = reader.varint(), .version = reader.varint(), .first = std::string(reader.sized())};
    };
    return {.source = group(), .mirror = group(), .history = std::string(reader.bytes(reader.remaining()))};
  }
};

TableComparison::TableComparison(Database& source, Database& mirror, Schema table, const VerifyOptions& options)
    : source_(source), mirror_(mirror), table_(std::move(table)), options_(options) {}

Result<void> TableComparison::compare() {
  verdict_ = {.name = display_name(table_.schema, table_.table)};
  suspects_ = {};
  FLEXI_TRY(mirror_table_, mirror_.mirror_of(table_));
  verdict_.is_missing = !mirror_table_;
  if (verdict_.is_missing) return core::ok();
  FLEXI_TRY(mapping_, ColumnMapping::of(source_, table_, *mirror_table_));
  mapping_.conversions = options_.conversions;
  verdict_.missing_columns = mapping_.missing_columns;
  verdict_.omitted_columns = mapping_.omitted_columns;
  verdict_.extra_columns = mapping_.extra_columns;

  auto summed = std::async(std::launch::async, [this] { return BucketScan(mirror_, mapping_, mapping_.mirror).sum(); });
  FLEXI_TRY(const auto expected, BucketScan(source_, mapping_, mapping_.source).sum());
  FLEXI_TRY(const auto found, summed.get());
  verdict_.rows = expected.rows;
  if (expected.sums == found.sums) return core::ok();
  std::vector<bool> differing(expected.sums.size());
  for (std::size_t i = 0; i < differing.size(); ++i) differing[i] = expected.sums[i] != found.sums[i];
  return compare_rows(std::move(differing));
}

Result<void> TableComparison::compare_rows(std::vector<bool> buckets) {
  SortedSides sides(options_.sort_bytes);
  FLEXI_TRY(sides.load(source_, mirror_, mapping_, {.buckets = std::move(buckets)}));
  for (Suspect row;;) {
    const auto one = sides.source.next_key(), other = sides.mirror.next_key();
    if (one.empty() && other.empty()) return core::ok();
    FLEXI_TRY(row.read(sides, std::string(one.empty() || other.empty() ? std::max(one, other) : std::min(one, other))));
    if (row.source.version == row.mirror.version) continue;
    FLEXI_TRY(keep(row));
  }
}

Result<bool> TableComparison::recheck() {
  if (verdict_.is_missing || !verdict_.missing_columns.empty()) {
    FLEXI_TRY(const auto current, mirror_.mirror_of(table_));
    if (current != mirror_table_) {
      FLEXI_TRY(compare());
      return true;
    }
  }
  if (verdict_.missing + verdict_.extra + verdict_.different == 0) return false;
  FLEXI_TRY(const auto keys, suspect_keys());
  SortedSides sides(options_.sort_bytes);
  FLEXI_TRY(sides.load(source_, mirror_, mapping_, {.keys = keys}));

  auto earlier = std::exchange(suspects_, {});
  verdict_.missing = verdict_.extra = verdict_.different = 0;
  verdict_.examples.clear();
  FLEXI_TRY(earlier.rewind());
  for (bool has_changed = false;;) {
    FLEXI_TRY(const auto encoded, earlier.next());
    if (encoded.empty()) return has_changed;
    auto row = Suspect::decode(encoded);
    const std::pair before(row.source.version, row.mirror.version);
    FLEXI_TRY(row.read(sides, std::string(row.digest().key)));
    has_changed |= before != std::pair(row.source.version, row.mirror.version);
    row.remember_source();
    if (row.has_caught_up()) {
      ++verdict_.lagged;
    } else {
      FLEXI_TRY(keep(row));
    }
  }
}

Result<void> TableComparison::keep(const Suspect& suspect) {
  using Kind = RowDifference::Kind;
  const auto expected = suspect.source.count, found = suspect.mirror.count;
  const auto kind = found < expected ? Kind::missing : found > expected ? Kind::extra : Kind::different;
  const auto count = kind == Kind::different ? 1 : std::max(expected, found) - std::min(expected, found);
  (kind == Kind::missing ? verdict_.missing : kind == Kind::extra ? verdict_.extra : verdict_.different) += count;
  if (verdict_.examples.size() < options_.max_examples) {
    auto& example = verdict_.examples.emplace_back(RowDifference{
        .kind = kind, .key = std::string(suspect.digest().label), .count = count});
    if (kind == Kind::different)
      example.columns = differing_columns(suspect.digest().values, RowDigest::decode(suspect.mirror.first).values);
  }
  return suspects_.add(suspect.encode());
}

Result<std::vector<std::string>> TableComparison::suspect_keys() {
  FLEXI_TRY(suspects_.rewind());
  for (std::vector<std::string> keys; keys.size() <= kMaxLookupKeys;) {
    FLEXI_TRY(const auto encoded, suspects_.next());
    if (encoded.empty()) return keys;
    const auto suspect = Suspect::decode(encoded);
    if (!suspect.digest().can_look_up ||
        (suspect.mirror.count > 0 && !RowDigest::decode(suspect.mirror.first).can_look_up))
      break;
    if (suspect.mirror.count > 1) break;  // its key is not unique, so a lookup may not return all
    keys.emplace_back(suspect.digest().label);
  }
  return std::vector<std::string>();
}

}  // namespace flexi::tables
