// SPDX-License-Identifier: Apache-2.0
// A row group gets the types that the rows so far require. If later rows change a type, the earlier groups are encoded
// again at the end. That takes their original rows, because a wider type may keep a value's text: they come from the
// caller's replay, or else from a spool.
#include <algorithm>
#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "formats/parquet/encoded_groups.hpp"
#include "formats/parquet/parquet.hpp"
#include "formats/parquet/partition_metadata.hpp"
#include "formats/parquet/values.hpp"
#include "formats/table_layout.hpp"
#include "rows/row_spool.hpp"

namespace flexi::formats::parquet {

namespace {

constexpr std::size_t kRowGroupBytes = std::size_t{16} << 20;
constexpr std::size_t kSampleBytes = std::size_t{1} << 20;  ///< of the first rows, which wait for their types

/// Whatever its encoding, so that the same rows give the same groups.
std::size_t bytes_in_group(const std::vector<Field>& row) {
  constexpr std::size_t kOverhead = 8, kTokenBytes = 20;
  auto bytes = kOverhead;
  for (const auto& field : row)
    bytes += kOverhead + field.value.text.size() + (field.nested ? field.nested->size * kTokenBytes : 0);
  return bytes;
}

/// The right to encode rows as they come, which keeps a group in memory. The rows of further files wait in their spools
/// until their group is complete.
class OpenGroupSlot {
 public:
  OpenGroupSlot() = default;
  OpenGroupSlot(const OpenGroupSlot&) = delete;
  ~OpenGroupSlot() { used_ -= is_held_ ? 1 : 0; }

  bool try_take() {
    constexpr int kMaxSlots = 2;
    int used = used_;
    if (!is_held_ && used < kMaxSlots) is_held_ = used_.compare_exchange_strong(used, used + 1);
    return is_held_;
  }

 private:
  static inline std::atomic<int> used_ = 0;
  bool is_held_ = false;
};

Codec page_codec(std::string_view name) {
  if (name == "snappy") return Codec::snappy;
  if (name == "zstd") return Codec::zstd;
  return name == "gzip" ? Codec::gzip : Codec::none;
}

class ParquetTable final : public FileTable, public std::enable_shared_from_this<ParquetTable> {
 public:
  ParquetTable(LayoutRules rules, std::string scratch_folder)
      : rules_(std::move(rules)), layout_(std::in_place, rules_), scratch_folder_(std::move(scratch_folder)) {}

  void inherit(std::string_view schema) override {
    auto types = rows::parse_storable_fields(schema);
    if (!types || types->size() > TableLayout::kMaxTableColumns) return;
    rules_.inherited = std::move(*types);
    layout_.emplace(rules_);
  }

  core::Result<void> observe(const rows::Row& record) override { return layout_->add(record, row_); }
  std::unique_ptr<FileWriter> make_writer(std::string_view codec, ByteSink sink) override;
  std::string schema() const override { return fields_text(layout_->types()); }
  bool depends_on_values() const override { return layout_->depends_on_values(); }
  std::vector<TypeChange> changes() const override { return layout_->changes(); }
  std::optional<core::Diagnostic> loss() const override { return layout_->loss(); }

  TableLayout& layout() { return *layout_; }
  const std::string& scratch_folder() const { return scratch_folder_; }

 private:
  LayoutRules rules_;
  std::optional<TableLayout> layout_;
  const std::string scratch_folder_;
  std::vector<Field> row_;
};

class ParquetWriter final : public FileWriter {
 public:
  ParquetWriter(std::shared_ptr<ParquetTable> table, std::string_view codec, ByteSink sink)
      : sink_(std::move(sink)), table_(std::move(table)), layout_(table_->layout()),
        encoded_(page_codec(codec), table_->scratch_folder()) {}

  void offer_replay(const Replay& replay) override { replay_ = replay; }

  void note_omitted(const std::vector<OmittedField>& fields, std::string_view schema) override {
    omitted_ = fields;
    partition_metadata_ = encode_partition_metadata(fields, schema);
  }

  std::optional<core::Diagnostic> loss() const override { return layout_.loss(); }

  std::optional<std::vector<std::string>> field_names() const override { return layout_.field_names(); }

  core::Result<void> add(const rows::Row& record) override {
    FLEXI_TRY(layout_.add(record, row_));
    if (open_rows_ == 0) spools_.emplace_back(spool_file_);
    FLEXI_TRY(replay_ && open_group_ ? core::ok() : spools_.back().append(record));
    ++open_rows_;
    open_bytes_ += bytes_in_group(row_);
    if (open_group_) open_group_->add(row_);
    if (open_bytes_ >= kRowGroupBytes) return close_group();
    const bool has_types = open_bytes_ >= kSampleBytes || !group_rows_.empty();
    if (open_group_ || !has_types || !slot_.try_take()) return core::ok();
    return open_group(group_rows_.empty() ? open_rows_ * (kRowGroupBytes / kSampleBytes) : group_rows_.back());
  }

  core::Result<void> finish() override {
    FLEXI_TRY(close_group());
    if (group_rows_.empty()) return core::ok();
    for (update_types(); outdated_groups_ > 0; update_types()) {
      FLEXI_TRY(encode_again(std::exchange(outdated_groups_, 0)));
    }
    return write_file();
  }

  core::Result<void> write_empty(const rows::Row& sample) override {
    FLEXI_TRY(layout_.add(sample, row_));
    update_types();
    return write_file();
  }

 private:
  void update_types() {
    auto types = layout_.types();
    // Other files of the table may have a column for a field that this one leaves to its folder.
    for (const auto& field : omitted_) {
      const auto type = std::ranges::find(types, field.name, &DataType::name);
      if (type != types.end()) *type = {.kind = Kind::null};
    }
    if (types_ && types == *types_) return;
    types_ = std::make_shared<const std::vector<DataType>>(std::move(types));
    outdated_groups_ = group_rows_.size();
  }

  core::Result<void> write_file() {
    const KeyValue key_values[] = {{std::string(kPartitionKey), partition_metadata_},
                                   {std::string(kLengthsKey), fields_text(layout_.limited_types())}};
    return encoded_.write_file(types_, key_values, sink_);
  }

  core::Result<void> add_again(GroupEncoder& group, const rows::Row& record) {
    FLEXI_TRY(layout_.add(record, row_));
    group.add(row_);
    return core::ok();
  }

  /// Encodes the rows that have waited.
  core::Result<void> open_group(std::size_t expected_rows) {
    update_types();
    open_group_ = std::make_unique<GroupEncoder>(types_, expected_rows);
    FLEXI_TRY(spools_.back().flush());
    return spools_.back().for_each_row([this](const rows::Row& record) { return add_again(*open_group_, record); });
  }

  core::Result<void> close_group() {
    if (open_rows_ == 0) return core::ok();
    FLEXI_TRY(open_group_ ? spools_.back().flush() : open_group(open_rows_));
    spools_.back().close();
    update_types();
    const auto number = group_rows_.size();
    group_rows_.push_back(std::exchange(open_rows_, 0));
    open_bytes_ = 0;
    auto group = std::move(open_group_);
    if (group->types() == types_) return encoded_.compress(number, std::move(group));
    outdated_groups_ = group_rows_.size();
    return core::ok();
  }

  /// @param count of the first groups
  core::Result<void> encode_again(std::size_t count) {
    std::size_t number = 0;
    std::unique_ptr<GroupEncoder> group;
    const auto add = [&](const rows::Row& record) -> core::Result<void> {
      if (number == count) return core::ok();
      if (!group) group = std::make_unique<GroupEncoder>(types_, group_rows_[number]);
      FLEXI_TRY(add_again(*group, record));
      if (group->size() < group_rows_[number]) return core::ok();
      return encoded_.compress(number++, std::move(group));
    };
    FLEXI_TRY(replay_ ? replay_(add) : core::ok());
    for (std::size_t i = 0; !replay_ && i < count; ++i) {
      FLEXI_TRY(spools_[i].for_each_row(add));
    }
    if (number < count) return core::unavailable("the rows of a Parquet file can't be read again");
    return core::ok();
  }

  const ByteSink sink_;
  Replay replay_;
  const std::shared_ptr<ParquetTable> table_;
  TableLayout& layout_;
  std::vector<OmittedField> omitted_;
  std::string partition_metadata_;
  std::vector<Field> row_;
  rows::SpoolFile spool_file_;
  std::deque<rows::RowSpool> spools_;  ///< of each group; with a replay, only the rows that have waited
  OpenGroupSlot slot_;
  std::unique_ptr<GroupEncoder> open_group_;  ///< null: the rows of the last group are waiting
  std::size_t open_rows_ = 0, open_bytes_ = 0;

  std::vector<std::size_t> group_rows_;
  GroupTypes types_;                 ///< of the last group
  std::size_t outdated_groups_ = 0;  ///< so many of the first have other types
  EncodedGroups encoded_;
};

std::unique_ptr<FileWriter> ParquetTable::make_writer(std::string_view codec, ByteSink sink) {
  return std::make_unique<ParquetWriter>(shared_from_this(), codec, std::move(sink));
}

}  // namespace

core::Result<std::shared_ptr<FileTable>> make_table(const EncodeOptions& options) {
  LayoutRules rules;
  FLEXI_TRY(rules.casts, ColumnCasts::parse(options.cast, can_store));
  if (!options.types.empty()) {
    auto types = rows::parse_storable_fields(options.types);
    if (!types)
      return core::invalid_argument(
          "option types must be like id:int64,total:decimal(12,2): the types are boolean, int8 to int64, uint8 to "
          "uint64, float, double, decimal(P,S), text, bytes, uuid, json, date, time, timestamp, timestamptz (these "
          "three also with _ns), list(T), map(K,V) and struct(NAME:T,...)");
    rules.fixed = std::move(*types);
  }
  return std::shared_ptr<FileTable>(std::make_shared<ParquetTable>(std::move(rules), options.scratch_folder));
}

}  // namespace flexi::formats::parquet
