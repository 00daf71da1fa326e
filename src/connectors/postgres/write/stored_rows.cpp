// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/stored_rows.hpp"

#include <cstdint>
#include <utility>
#include <vector>

#include "connectors/postgres/write/binary_copy.hpp"
#include "drivers/changes/postgres/binary_cells.hpp"
#include "runtime/text/byte_buffer.hpp"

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

class CopiedRows final : public tables::StoredRows {
 public:
  CopiedRows(const MergeParts& parts, std::string table, tables::Staging staging, const tables::SyncSurvey& survey)
      : parts_(parts), table_(std::move(table)), staging_(std::move(staging)), survey_(survey) {}

  /// A type without an encoder is compared as text.
  Result<bool> begin_scan(const tables::Key& columns, Visit visit) override {
    constexpr std::int64_t kTextType = 25;
    FLEXI_TRY(auto encoders, read_binary_encoders(session_, table_));
    auto selected = std::string("ctid, ") + kRowVersion;
    for (const auto* column : columns) {
      if (column->name == staging_.stamp_column) {
        fields_.push_back({.is_stamp = true});
        selected += ", " + pg::quoted_name(column->name) + " IS NULL";
        continue;
      }
      const auto own = encoders[column->name];
      fields_.push_back({.encode = own ? own : binary_encoder_of(kTextType)});
      selected += ", " + pg::quoted_name(column->name) + (own ? "" : "::text");
      if (column->rules.is_structured || column->rules.is_money) return false;
    }
    visit_ = std::move(visit);
    // A synchronised scan may begin in the middle of the table.
    session_.queue("SET LOCAL synchronize_seqscans = off");
    FLEXI_TRY(snapshot_, is_large() ? parts_.store.run_long(kSelectSnapshot) : std::optional<std::string>());
    FLEXI_TRY(session_.begin_scan("COPY (SELECT " + selected + " FROM " + table_ + ") TO STDOUT (FORMAT binary)",
                                  [this](std::string_view stored) { visit_row(stored); }));
    return true;
  }

  bool is_scanning() const override { return session_.is_scanning(); }

  Result<void> scan_part() override {
    constexpr std::size_t kRowsPerPart = 128;
    return session_.advance_scan(kRowsPerPart);
  }

  /// On an older server, the StallGuard cannot see the progress of a COPY.
  bool keeps_alive() const override {
    return session_.is_scanning() && session_.connection().major_version() >= kFirstVersionWithCopyProgress;
  }

  std::optional<std::string_view> encode(const tables::Row& row) override {
    row_.clear();
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      const auto& value = row.cells[i].value;
      if (value.kind == tables::Value::Kind::bytes) return std::nullopt;
      if (fields_[i].is_stamp) row_.append(kBinaryFalse);
      else if (!append_binary_cell(row_, cell_of(value), fields_[i].encode)) return std::nullopt;
    }
    return row_.view();
  }

  Result<void> begin_list() override {
    session_.queue("CREATE TEMP TABLE " + others() + " ON COMMIT DROP AS " + select_keys() + " WITH NO DATA");
    return core::ok();
  }

  Result<void> add_to_list(std::span<const std::uint64_t> ids) override {
    tables::Names ctids;
    for (const auto id : ids)
      ctids.push_back("\"(" + std::to_string(id >> 16) + "," + std::to_string(id & 0xffff) + ")\"");
    const auto condition = " WHERE ctid = ANY ('{" + tables::comma_separated(ctids) + "}'::tid[])";
    session_.queue("SET LOCAL enable_seqscan = off");
    session_.queue("INSERT INTO " + others() + " " + select_keys() + condition);
    session_.queue("SET LOCAL enable_seqscan = DEFAULT");
    return ids.size() < kMaxListedIds ? core::ok() : session_.send();
  }

  Result<std::optional<std::string>> end_list() override {
    FLEXI_TRY(const bool is_as_scanned, is_unwritten());
    if (!is_as_scanned) return std::optional<std::string>();
    session_.queue("ANALYZE " + others());
    session_.queue("SET LOCAL random_page_cost = 1");  // the table has just been read, so its pages are cached
    return std::optional(others());
  }

 private:
  struct Field {
    BinaryEncoder encode = nullptr;
    bool is_stamp = false;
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
    return version == std::to_string(scanned_rows_) + " " + std::to_string(version_sum_);
  }

  std::string others() const { return staging_.name + "_others"; }

  std::string select_keys() const {
    tables::Names key;
    for (const auto& column : staging_.key) key.push_back(pg::quoted_name(column));
    return "SELECT " + tables::comma_separated(key) + " FROM " + table_;
  }

  void visit_row(std::string_view row) {
    using drivers::changes::kBinaryCopyHeader;
    constexpr std::size_t kCtidBytes = 6;
    if (row.starts_with(kBinaryCopyHeader)) row.remove_prefix(kBinaryCopyHeader.size());
    if (row == drivers::changes::kBinaryCopyTrailer) return;
    row.remove_prefix(sizeof(std::int16_t));  // the number of fields
    const auto ctid = take_unsigned_field(row, kCtidBytes);
    version_sum_ += static_cast<std::int32_t>(take_unsigned_field(row, sizeof(std::int32_t)));
    ++scanned_rows_;
    visit_(ctid, row);
  }

  const MergeParts parts_;
  WriteSession& session_ = parts_.session;
  const std::string table_;
  const tables::Staging staging_;
  const tables::SyncSurvey& survey_;
  std::vector<Field> fields_;
  Visit visit_;
  std::optional<std::string> snapshot_;  ///< before the scan
  std::int64_t scanned_rows_ = 0, version_sum_ = 0;
  runtime::ByteBuffer row_;
};

}  // namespace

std::unique_ptr<tables::StoredRows> make_stored_rows(const MergeParts& parts, const std::string& table,
                                                     const tables::Staging& staging, const tables::SyncSurvey& survey) {
  const auto& stored = parts.catalog.table();
  const bool has_unique_ctids = stored.kind == 'r' && !stored.has_children;
  if (!has_unique_ctids) return nullptr;
  return std::make_unique<CopiedRows>(parts, table, staging, survey);
}

}  // namespace flexi::connectors::postgres
