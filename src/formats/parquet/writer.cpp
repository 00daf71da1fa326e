// SPDX-License-Identifier: Apache-2.0
// A row group gets the types that the rows so far require. If later rows change a type, the earlier groups are encoded
// again at the end. That takes their original rows, because a wider type may keep a value's text: they come from the
// caller's replay, or else from a temporary file. With a replay, only the first group's rows wait for their types.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "formats/parquet/encoded_groups.hpp"
#include "formats/parquet/parquet.hpp"
#include "formats/parquet/partition_metadata.hpp"
#include "formats/parquet/row_spool.hpp"
#include "formats/parquet/table_layout.hpp"
#include "formats/temporary_file.hpp"

namespace flexi::formats::parquet {

namespace {

constexpr std::size_t kRowGroupBytes = std::size_t{16} << 20;

Codec page_codec(std::string_view name) {
  if (name == "snappy") return Codec::snappy;
  if (name == "zstd") return Codec::zstd;
  return name == "gzip" ? Codec::gzip : Codec::none;
}

class ParquetTable final : public FileTable, public std::enable_shared_from_this<ParquetTable> {
 public:
  explicit ParquetTable(LayoutRules rules) : rules_(std::move(rules)), layout_(std::in_place, rules_) {}

  void inherit(std::string_view schema) override {
    auto types = parquet::parse_fields(schema);
    if (!types || types->size() > TableLayout::kMaxTableColumns) return;
    rules_.inherited = std::move(*types);
    layout_.emplace(rules_);
  }

  core::Result<void> observe(const FileRecord& record) override { return layout_->add(record, row_); }
  std::unique_ptr<FileWriter> make_writer(std::string_view codec, ByteSink sink) override;
  std::string schema() const override { return fields_text(layout_->types()); }
  bool depends_on_values() const override { return layout_->depends_on_values(); }
  std::vector<TypeChange> changes() const override { return layout_->changes(); }
  std::optional<core::Diagnostic> loss() const override { return layout_->loss(); }

  const LayoutRules& rules() const { return rules_; }
  TableLayout& layout() { return *layout_; }

 private:
  LayoutRules rules_;
  std::optional<TableLayout> layout_;
  std::vector<Field> row_;
};

class ParquetWriter final : public FileWriter {
 public:
  ParquetWriter(std::shared_ptr<ParquetTable> table, std::string_view codec, ByteSink sink)
      : sink_(std::move(sink)), table_(std::move(table)), layout_(table_->layout()), encoded_(page_codec(codec)) {}

  void offer_replay(const Replay& replay) override {
    replay_ = replay;
    open_rows_ = new_spool();
  }

  void note_omitted(const std::vector<OmittedField>& fields, std::string_view schema) override {
    omitted_ = fields;
    partition_metadata_ = encode_partition_metadata(fields, schema);
  }

  std::optional<core::Diagnostic> loss() const override { return layout_.loss(); }

  std::optional<std::vector<std::string>> field_names() const override { return layout_.field_names(); }

  core::Result<void> add(const FileRecord& record) override {
    FLEXI_TRY(layout_.add(record, row_));
    if (open_group_) {
      open_group_->add(row_);
      open_bytes_ += RowSpool::bytes_of(row_);
    } else {
      FLEXI_TRY(open_rows_.append(row_));
      open_bytes_ = open_rows_.bytes();
    }
    if (open_bytes_ < kRowGroupBytes) return core::ok();
    FLEXI_TRY(open_rows_.flush());
    FLEXI_TRY(close_group());
    if (replay_) open_group_ = std::make_shared<GroupEncoder>(types_, group_rows_.back());
    return core::ok();
  }

  core::Result<void> finish() override {
    FLEXI_TRY(close_group());
    if (group_rows_.empty()) return core::ok();
    update_types();
    FLEXI_TRY(encode_outdated());
    return write_file();
  }

  core::Result<void> write_empty(const FileRecord& sample) override {
    FLEXI_TRY(layout_.add(sample, row_));
    update_types();
    return write_file();
  }

 private:
  RowSpool new_spool() { return RowSpool(replay_ ? nullptr : &spool_file_); }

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

  core::Result<void> close_group() {
    const auto number = group_rows_.size(), rows = open_group_ ? open_group_->size() : open_rows_.size();
    if (rows == 0) return core::ok();
    update_types();
    group_rows_.push_back(rows);
    open_bytes_ = 0;
    if (!open_group_) {
      if (!replay_) spooled_.push_back(open_rows_);
      return encoded_.encode(number, std::exchange(open_rows_, new_spool()), types_);
    }
    auto group = std::exchange(open_group_, nullptr);
    if (group->types() == types_) return encoded_.compress(number, std::move(group));
    outdated_groups_ = group_rows_.size();
    return core::ok();
  }

  core::Result<void> encode_outdated() {
    if (replay_ && outdated_groups_ > 0) return replay_outdated();
    for (std::size_t number = 0; number < outdated_groups_; ++number) {
      FLEXI_TRY(encoded_.encode(number, std::move(spooled_[number]), types_));
    }
    return core::ok();
  }

  core::Result<void> replay_outdated() {
    TableLayout layout(table_->rules());  // the same records give it the same fields
    std::size_t number = 0;
    std::shared_ptr<GroupEncoder> group;
    const auto add_again = [&](const FileRecord& record) -> core::Result<void> {
      if (number == outdated_groups_) return core::ok();
      FLEXI_TRY(layout.add(record, row_));
      if (!group) group = std::make_shared<GroupEncoder>(types_, group_rows_[number]);
      group->add(row_);
      if (group->size() < group_rows_[number]) return core::ok();
      return encoded_.compress(number++, std::exchange(group, nullptr));
    };
    FLEXI_TRY(replay_(add_again));
    if (number < outdated_groups_) return core::unavailable("the rows of a Parquet file can't be read again");
    return core::ok();
  }

  const ByteSink sink_;
  Replay replay_;
  const std::shared_ptr<ParquetTable> table_;
  TableLayout& layout_;
  std::vector<OmittedField> omitted_;
  std::string partition_metadata_;
  std::vector<Field> row_;
  ExtentFile spool_file_;
  // The last group's rows are in one of these.
  RowSpool open_rows_{&spool_file_};
  std::shared_ptr<GroupEncoder> open_group_;
  std::size_t open_bytes_ = 0;

  std::vector<std::size_t> group_rows_;
  std::vector<RowSpool> spooled_;    ///< of each group, unless there is a replay
  GroupTypes types_;                 ///< of the last group
  std::size_t outdated_groups_ = 0;  ///< so many of the first have other types
  EncodedGroups encoded_;            ///< last, because its threads read the spool
};

std::unique_ptr<FileWriter> ParquetTable::make_writer(std::string_view codec, ByteSink sink) {
  return std::make_unique<ParquetWriter>(shared_from_this(), codec, std::move(sink));
}

}  // namespace

core::Result<std::shared_ptr<FileTable>> make_table(const EncodeOptions& options) {
  LayoutRules rules;
  FLEXI_TRY(rules.casts, ColumnCasts::parse(options.cast, can_store));
  if (!options.types.empty()) {
    auto types = parquet::parse_fields(options.types);
    if (!types)
      return core::invalid_argument(
          "option types must be like id:int64,total:decimal(12,2): the types are boolean, int8 to int64, uint8 to "
          "uint64, float, double, decimal(P,S), text, bytes, uuid, json, date, time, timestamp, timestamptz (these "
          "three also with _ns), list(T), map(K,V) and struct(NAME:T,...)");
    rules.fixed = std::move(*types);
  }
  return std::shared_ptr<FileTable>(std::make_shared<ParquetTable>(std::move(rules)));
}

}  // namespace flexi::formats::parquet
