// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/unchanged_rows.hpp"

#include <algorithm>
#include <cstdint>
#include <random>
#include <utility>
#include <vector>

#include "connectors/postgres/write/binary_copy.hpp"
#include "drivers/changes/postgres/binary_cells.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/sync/row_matcher.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// It changes whenever any transaction that has written something ends.
constexpr const char* kSelectSnapshot = "SELECT txid_current_snapshot()::text";

constexpr std::string_view kBinaryFalse{"\0\0\0\1\0", 5};

/// A digest of the transaction that has written a row.
constexpr const char* kRowVersion = "hashint4(age(xmin))";

/// A field of COPY's binary format that has this size.
std::uint64_t take_unsigned_field(std::string_view& fields, std::size_t bytes) {
  std::uint64_t value = 0;
  for (const char byte : fields.substr(sizeof(std::int32_t), bytes))
    value = value << 8 | static_cast<unsigned char>(byte);
  fields.remove_prefix(sizeof(std::int32_t) + bytes);
  return value;
}

class HashedRows final : public tables::UnchangedRows {
 public:
  HashedRows(const MergeParts& parts, std::string table, tables::Staging staging, const tables::SyncSurvey& survey)
      : parts_(parts), table_(std::move(table)), staging_(std::move(staging)), survey_(survey) {}

  /// The first row decides the columns. A type without an encoder is compared as text.
  Result<bool> begin(const tables::Row& first) override {
    constexpr std::int64_t kTextType = 25;
    FLEXI_TRY(auto encoders, read_binary_encoders(session_, table_));
    auto selected = std::string("ctid, ") + kRowVersion;
    for (const auto& cell : first.cells) {
      const auto& column = *cell.column;
      if (column.name == staging_.stamp_column) {
        fields_.push_back({.name = column.name, .column = &column, .is_stamp = true});
        selected += ", " + pg::quoted_name(column.name) + " IS NULL";
        continue;
      }
      const auto own = encoders[column.name];
      fields_.push_back({column.name, &column, own ? own : binary_encoder_of(kTextType)});
      selected += ", " + pg::quoted_name(column.name) + (own ? "" : "::text");
      if (column.rules.is_structured || column.rules.is_money) return false;
    }
    if (!has_fields(survey_.state.columns)) return false;
    // A synchronised scan may begin in the middle of the table.
    session_.queue("SET LOCAL synchronize_seqscans = off");
    FLEXI_TRY(snapshot_, is_large() ? parts_.store.run_long(kSelectSnapshot) : std::optional<std::string>());
    FLEXI_TRY(session_.begin_scan("COPY (SELECT " + selected + " FROM " + table_ + ") TO STDOUT (FORMAT binary)",
                                  [this](std::string_view stored) { add_stored_row(stored); }));
    return true;
  }

  Result<void> observe(const tables::Row& row) override {
    constexpr std::size_t kRowsPerStep = 128;
    while (session_.is_scanning() && tables::RowMatcher::is_scan_behind(stored_rows_, source_rows_)) {
      FLEXI_TRY(session_.advance_scan(kRowsPerStep));
    }
    const bool is_encoded = encode(row);
    if (is_encoded) matcher_.add_source(runtime::murmur64(row_.view(), seed_));
    else matcher_.add_changed();
    ++source_rows_;
    return core::ok();
  }

  /// On an older server, the StallGuard cannot see the progress of a COPY.
  bool is_reading() const override {
    return session_.is_scanning() && session_.connection().major_version() >= kFirstVersionWithCopyProgress;
  }

  Result<std::vector<bool>> find_changed() override {
    FLEXI_TRY(session_.advance_scan(SIZE_MAX));
    session_.queue("CREATE TEMP TABLE " + others() + " ON COMMIT DROP AS " + select_keys() + " WITH NO DATA");
    FLEXI_TRY(auto is_changed, matcher_.finish(std::bind_front(&HashedRows::add_other_row, this)));
    queue_other_rows();
    session_.queue("ANALYZE " + others());
    return is_changed;
  }

  bool has_skipped_rows() const override { return matcher_.matched_count() > 0; }
  std::int64_t stored_rows() const override { return stored_rows_; }

  Result<std::optional<std::string>> list_other_rows(const tables::Names& written) override {
    FLEXI_TRY(const bool is_as_scanned, is_unwritten());
    if (!is_as_scanned || !has_fields(written)) return std::optional<std::string>();
    session_.queue("SET LOCAL random_page_cost = 1");  // the table has just been read, so its pages are cached
    return std::optional(others());
  }

 private:
  struct Field {
    std::string name;
    const tables::TargetColumn* column = nullptr;
    BinaryEncoder encode = nullptr;
    bool is_stamp = false;  ///< it only matters whether it is NULL
  };

  /// So that a second scan costs more than two round trips.
  bool is_large() const { return survey_.rows >= 100'000; }

  /// Since the scan began.
  Result<bool> is_unwritten() {
    if (snapshot_) {
      FLEXI_TRY(const auto snapshot, parts_.store.run_long(kSelectSnapshot));
      if (snapshot == snapshot_) return true;
    }
    FLEXI_TRY(const auto version,
              parts_.store.run_long("SELECT count(*) || ' ' || sum(" + std::string(kRowVersion) + ") FROM " + table_));
    return version == std::to_string(stored_rows_) + " " + std::to_string(version_sum_);
  }

  std::string others() const { return staging_.name + "_others"; }

  std::string select_keys() const {
    tables::Names key;
    for (const auto& column : staging_.key) key.push_back(pg::quoted_name(column));
    return "SELECT " + tables::comma_separated(key) + " FROM " + table_;
  }

  Result<void> add_other_row(std::uint64_t ctid) {
    constexpr std::size_t kMaxListBytes = 1 << 20;
    if (!ctids_.empty()) ctids_ += ',';
    ctids_ += "\"(" + std::to_string(ctid >> 16) + "," + std::to_string(ctid & 0xffff) + ")\"";
    if (ctids_.size() < kMaxListBytes) return core::ok();
    queue_other_rows();
    return session_.send();
  }

  void queue_other_rows() {
    const auto condition = " WHERE ctid = ANY ('{" + std::exchange(ctids_, {}) + "}'::tid[])";
    session_.queue("SET LOCAL enable_seqscan = off");
    session_.queue("INSERT INTO " + others() + " " + select_keys() + condition);
    session_.queue("SET LOCAL enable_seqscan = DEFAULT");
  }

  bool has_fields(const tables::Names& names) const {
    return std::ranges::all_of(names, [this](auto& name) {
      return std::ranges::count(fields_, name, &Field::name) > 0;
    });
  }

  void add_stored_row(std::string_view row) {
    using drivers::changes::kBinaryCopyHeader;
    constexpr std::size_t kCtidBytes = 6;
    if (row.starts_with(kBinaryCopyHeader)) row.remove_prefix(kBinaryCopyHeader.size());
    if (row == drivers::changes::kBinaryCopyTrailer) return;
    row.remove_prefix(sizeof(std::int16_t));  // the number of fields
    const auto ctid = take_unsigned_field(row, kCtidBytes);
    version_sum_ += static_cast<std::int32_t>(take_unsigned_field(row, sizeof(std::int32_t)));
    ++stored_rows_;
    matcher_.add_stored(runtime::murmur64(row, seed_), ctid);
  }

  /// Into `row_`.
  bool encode(const tables::Row& row) {
    if (row.cells.size() != fields_.size()) return false;
    row_.clear();
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      const auto& cell = row.cells[i];
      if (cell.column != fields_[i].column || cell.value.kind == tables::Value::Kind::bytes) return false;
      if (fields_[i].is_stamp) row_.append(kBinaryFalse);
      else if (!append_binary_cell(row_, cell_of(cell.value), fields_[i].encode)) return false;
    }
    return true;
  }

  const MergeParts parts_;
  WriteSession& session_ = parts_.session;
  const std::string table_;
  const tables::Staging staging_;
  const tables::SyncSurvey& survey_;
  const std::uint64_t seed_ = std::random_device()();
  std::vector<Field> fields_;
  std::optional<std::string> snapshot_;  ///< before the scan
  std::int64_t stored_rows_ = 0, source_rows_ = 0, version_sum_ = 0;
  tables::RowMatcher matcher_;
  std::string ctids_;  ///< of other rows that have not been sent
  runtime::ByteBuffer row_;
};

}  // namespace

std::unique_ptr<tables::UnchangedRows> make_unchanged_rows(const MergeParts& parts, const std::string& table,
                                                           const tables::Staging& staging,
                                                           const tables::SyncSurvey& survey) {
  const auto& stored = parts.catalog.table();
  const bool has_unique_ctids = stored.kind == 'r' && !stored.has_children;
  if (!has_unique_ctids || survey.rows == 0) return nullptr;
  return std::make_unique<HashedRows>(parts, table, staging, survey);
}

}  // namespace flexi::connectors::postgres
