// SPDX-License-Identifier: Apache-2.0
#include "formats/sinks/encoded_files.hpp"

#include <algorithm>
#include <chrono>

#include "formats/container_formats.hpp"
#include "formats/line_format.hpp"
#include "formats/objects/partition_fields.hpp"
#include "rows/row_renderer.hpp"
#include "rows/sample_row.hpp"
#include "rows/spool_set.hpp"

namespace flexi::formats {

using core::Result;

namespace {

constexpr std::size_t kMaxPartitions = 100'000;

}  // namespace

EncodedFiles::EncodedFiles(const FileEncoding& encoding, rows::RowSpool& rows, const tables::LoadContext& context,
                           const std::string& scratch_folder)
    : encoding_(encoding), options_(encoding.options), rows_(rows), context_(context), shared_types_(encoding.types),
      bytes_(scratch_folder) {
  options_.scratch_folder = scratch_folder;
}

Result<void> EncodedFiles::for_each_row(const rows::VisitRow& visit) {
  return rows_.replay([&](std::span<const rows::Row> records) -> Result<void> {
    for (const auto& row : records) {
      auto visited = visit(row);
      if (visited) continue;
      if (visited.error().kind == core::ErrorKind::invalid_argument)
        visited.error().message.insert(0, rows_.locate(row.number) + ": ");
      return visited;
    }
    return context_.may_continue();
  });
}

Result<void> EncodedFiles::find_columns() {
  const auto add_fields = [this](const rows::Row& row) -> Result<void> {
    fields_.add(row, options_.known_columns);
    return core::ok();
  };
  FLEXI_TRY(rows_.visit_first([&](auto records) { return add_fields(records.front()); }));
  return encoding_.has_uniform_rows ? core::ok() : for_each_row(add_fields);
}

Result<void> EncodedFiles::encode(const tables::Names& former_columns) {
  FLEXI_TRY(encode_all(former_columns));
  digest_context_ = text_of_encoding(options_) + (shared_types_ ? shared_types_->schema() : "");
  return core::ok();
}

Result<void> EncodedFiles::encode_all(const tables::Names& former_columns) {
  // One file is encoded while the source is read.
  if (!encoding_.file_of_row) {
    const bool needs_columns = columns().empty() && !container_format(options_.format, encoding_.file);
    FLEXI_TRY(needs_columns ? encode_with_first_columns() : encode_rows());
  }
  FLEXI_TRY(columns().empty() ? find_columns() : core::ok());
  FLEXI_TRY(row_count_, rows_.wait());
  if (row_count_ == 0 && columns().empty()) options_.known_columns = former_columns;
  if (encoding_.file_of_row) return encode_partitions();
  return row_count_ == 0 ? encode_empty() : core::ok();
}

/// The first batch usually has all columns. If a later row adds one, a CSV file is encoded again.
Result<void> EncodedFiles::encode_with_first_columns() {
  FLEXI_TRY(rows_.visit_first([this](std::span<const rows::Row> records) -> Result<void> {
    for (const auto& row : encoding_.has_uniform_rows ? records.first(1) : records)
      fields_.add(row, options_.known_columns);
    return core::ok();
  }));
  const auto first_count = columns().size();
  FLEXI_TRY(const auto encoder, options_.make_encoder(encoding_.file));
  const auto lacks_column = [&] { return is_table(encoder.format) && columns().size() > first_count; };
  auto encoded = encode_file(encoding_.file, [&](FileWriter& writer, RowsDigest& digest) -> Result<void> {
    FLEXI_TRY(for_each_row([&](const rows::Row& row) -> Result<void> {
      if (!encoding_.has_uniform_rows) fields_.add(row, options_.known_columns);
      if (lacks_column()) return core::cancelled("a row has another column");
      digest.add(row);
      return writer.add(row);
    }));
    return writer.finish();
  });
  if (!lacks_column() && (encoded || first_count > 0)) return encoded;
  FLEXI_TRY(find_columns());
  return encode_rows();
}

Result<void> EncodedFiles::encode_rows() {
  const FileWriter::Replay replay = std::bind_front(&EncodedFiles::for_each_row, this);
  return encode_file(encoding_.file, [&](FileWriter& writer, RowsDigest& digest) -> Result<void> {
    if (!shared_types_) writer.offer_replay(replay);
    FLEXI_TRY(replay([&](const rows::Row& row) {
      digest.add(row);
      return writer.add(row);
    }));
    if (auto names = writer.field_names()) options_.known_columns = std::move(*names);
    return writer.finish();
  });
}

Result<void> EncodedFiles::encode_empty() {
  rows::Schema table;
  for (const auto& name : columns()) table.columns.push_back({.name = name});
  const bool needs_column = container_format(options_.format, encoding_.file) != nullptr;
  if (table.columns.empty() && needs_column) table.columns.push_back({.name = "empty"});
  auto sample = rows::SampleRow::of(table);
  const auto take_types = [&sample](std::span<const rows::Row> records) -> Result<void> {
    sample.schema = records.front().schema;
    return core::ok();
  };
  FLEXI_TRY(rows_.visit_first(take_types));
  return encode_file(encoding_.file, [&sample](FileWriter& writer, RowsDigest& digest) {
    digest.add(sample.row());
    return writer.write_empty(sample.row());
  });
}

Result<void> EncodedFiles::encode_partitions() {
  if (const auto* container = container_format(options_.format, encoding_.file)) {
    FLEXI_TRY(shared_types_, container->make_table(options_));
  }
  PartitionFields fields(options_.types);
  const auto row_in = [&](const std::string& file, const rows::Row& row) {
    return options_.format == "parquet" ? fields.remove(row, file) : row;
  };
  rows::SpoolSet<std::string> partitions;
  rows::RowRenderer renderer;
  const auto now = std::chrono::time_point_cast<core::Timestamp::duration>(std::chrono::system_clock::now());
  const auto collect = [&](const rows::Row& row) -> Result<void> {
    auto record = row.message ? row.message->record : core::Record();
    record.value = renderer.json(row);
    FLEXI_TRY(const auto file,
              encoding_.file_of_row({.record = record,
                                     .is_csv_row = row.is_csv_row,
                                     .cell_format = row.cell_format,
                                     .schema = row.schema,
                                     .accepted_at = now}));
    FLEXI_TRY(shared_types_ ? shared_types_->observe(row_in(file, row)) : core::ok());
    FLEXI_TRY(partitions.add(file, row));
    if (partitions.all().size() <= kMaxPartitions) return core::ok();
    return core::invalid_argument("the template gives more than 100,000 files");
  };
  FLEXI_TRY(for_each_row(collect));
  FLEXI_TRY(partitions.flush());

  for (auto& partition : partitions.all()) {
    const auto fill = [&](FileWriter& writer, RowsDigest& digest) -> Result<void> {
      std::string_view schema;
      const auto add_rows = [&](std::span<const rows::Row> batch) -> Result<void> {
        for (const auto& row : batch) {
          FLEXI_TRY(writer.add(row_in(partition.first, row)));
          digest.add(row);
          schema = row.schema;
        }
        return context_.may_continue();
      };
      partition.second.close();
      FLEXI_TRY(partition.second.replay(add_rows));
      writer.note_omitted(fields.removed(), schema);
      return writer.finish();
    };
    FLEXI_TRY(encode_file(partition.first, fill));
  }
  return core::ok();
}

Result<void> EncodedFiles::encode_file(const std::string& name, const Fill& fill) {
  for (const auto extent : files_[name].extents) bytes_.release(extent);
  auto& file = files_[name] = {.digest = RowsDigest(encoding_.order, encoding_.stamp_field)};
  const auto keep = [this, &extents = file.extents](std::string_view bytes) -> Result<void> {
    if (bytes.empty()) return core::ok();
    FLEXI_TRY(extents.emplace_back(), bytes_.append(bytes));
    return core::ok();
  };
  FLEXI_TRY(const auto writer, make_file_writer(options_, name, keep, shared_types_));
  FLEXI_TRY(fill(*writer, file.digest));
  const auto loss = writer->loss();
  if (loss && !(encoding_.shares_casts && loss->code == "cast-not-applied"_code)) context_.diagnostics.report(*loss);
  escaped_cells_ += writer->escaped_cells();
  return core::ok();
}

tables::Names EncodedFiles::names() const {
  tables::Names all;
  for (const auto& file : files_) all.push_back(file.first);
  return all;
}

FileSet::Content EncodedFiles::content_of(const std::string& name) {
  return [this, &file = files_.at(name)](const ByteSink& sink) -> Result<void> {
    for (std::string piece; const auto extent : file.extents) {
      FLEXI_TRY(bytes_.read(extent, piece));
      if (!options_.scratch_folder.empty()) bytes_.release(extent);
      FLEXI_TRY(sink(piece));
    }
    return core::ok();
  };
}

FileRecord EncodedFiles::record_of(const std::string& name) const {
  const auto& digest = files_.at(name).digest;
  // The digest of an empty file has its sample.
  return {.rows = std::min(digest.rows(), row_count_),
          .digest = digest.str(digest_context_ + std::to_string(row_count_ == 0))};
}

}  // namespace flexi::formats
