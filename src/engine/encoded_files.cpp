// SPDX-License-Identifier: Apache-2.0
#include "engine/encoded_files.hpp"

#include <chrono>

#include "formats/container_formats.hpp"
#include "formats/objects/partition_fields.hpp"
#include "rows/field_map.hpp"
#include "runtime/text/json_members.hpp"
#include "tables/described_rows.hpp"

namespace flexi::engine {

using core::Result;

namespace {

constexpr std::size_t kMaxPartitions = 100'000, kMaxUnflushedBytes = 16 << 20;

formats::FileRecord file_record_of(const core::Outgoing& row) {
  return {.value = row.record.value_bytes(),
          .schema = row.schema,
          .is_csv_row = row.is_csv_row,
          .cell_format = row.cell_format};
}

}  // namespace

Result<void> EncodedFiles::for_each_row(const VisitRow& visit) {
  return rows_.replay([&](std::span<const core::Outgoing> records) -> Result<void> {
    for (const auto& row : records) {
      auto visited = visit(row);
      if (visited) continue;
      if (visited.error().kind == core::ErrorKind::invalid_argument)
        visited.error().message.insert(0, rows_.locate(row.offset) + ": ");
      return visited;
    }
    return context_.may_continue();
  });
}

Result<void> EncodedFiles::find_columns() {
  runtime::JsonMembers parser;
  rows::FieldMap<bool> known;
  const auto add_fields = [&](const core::Outgoing& row) -> Result<void> {
    if (!parser.parse(row.record.value_bytes())) return core::ok();
    known.begin_row();
    for (const auto& field : parser.members()) {
      if (known.find(field.name)) continue;
      known.add(field.name, true);
      options_.known_columns.emplace_back(field.name);
    }
    return core::ok();
  };
  FLEXI_TRY(rows_.visit_first([&](auto records) { return add_fields(records.front()); }));
  return for_each_row(add_fields);
}

Result<void> EncodedFiles::encode(const tables::Names& former_columns) {
  // A binary format needs no header before its rows, so one file is encoded while the source is read.
  const bool is_streamed = !encoding_.file_of_row && formats::container_format(options_.format, encoding_.file);
  FLEXI_TRY(is_streamed ? encode_rows() : core::ok());
  FLEXI_TRY(columns().empty() ? find_columns() : core::ok());
  FLEXI_TRY(row_count_, rows_.wait());
  if (row_count_ == 0 && columns().empty()) options_.known_columns = former_columns;
  if (encoding_.file_of_row) return encode_partitions();
  if (row_count_ == 0) return encode_empty();
  return is_streamed ? core::ok() : encode_rows();
}

Result<void> EncodedFiles::encode_rows() {
  const formats::FileWriter::Replay replay = [this](const formats::FileWriter::Visit& visit) {
    return for_each_row([&visit](const core::Outgoing& row) { return visit(file_record_of(row)); });
  };
  return encode_file(encoding_.file, [&](formats::FileWriter& writer) -> Result<void> {
    writer.offer_replay(replay);
    FLEXI_TRY(replay(std::bind_front(&formats::FileWriter::add, &writer)));
    if (auto names = writer.field_names()) options_.known_columns = std::move(*names);
    return writer.finish();
  });
}

Result<void> EncodedFiles::encode_empty() {
  rows::Schema table;
  for (const auto& name : columns()) table.columns.push_back({.name = name});
  const bool needs_column = formats::container_format(options_.format, encoding_.file) != nullptr;
  if (table.columns.empty() && needs_column) table.columns.push_back({.name = "empty"});
  auto sample = tables::SampleRow::of(table);
  const auto take_types = [&sample](std::span<const core::Outgoing> records) -> Result<void> {
    sample.schema = records.front().schema;
    return core::ok();
  };
  FLEXI_TRY(rows_.visit_first(take_types));
  return encode_file(encoding_.file, [&sample](formats::FileWriter& writer) {
    return writer.write_empty({.value = sample.value, .schema = sample.schema});
  });
}

Result<void> EncodedFiles::encode_partitions() {
  if (const auto* container = formats::container_format(options_.format, encoding_.file)) {
    FLEXI_TRY(shared_types_, container->make_table(options_));
  }
  formats::PartitionFields fields(options_.types);
  const auto record_in = [&](const std::string& file, const core::Outgoing& row) {
    auto record = file_record_of(row);
    if (options_.format == "parquet") record.value = fields.remove(record.value, file);
    return record;
  };
  formats::ExtentFile spool;
  std::map<std::string, connectors::file::CollectedRecords> partitions;
  std::size_t unflushed_bytes = 0;
  const auto flush_all = [&]() -> Result<void> {
    unflushed_bytes = 0;
    for (auto& entry : partitions) {
      FLEXI_TRY(entry.second.flush());
    }
    return core::ok();
  };
  const auto now = std::chrono::time_point_cast<core::Timestamp::duration>(std::chrono::system_clock::now());
  const auto collect = [&](const core::Outgoing& row) -> Result<void> {
    FLEXI_TRY(const auto file,
              encoding_.file_of_row({.record = row.record,
                                     .is_csv_row = row.is_csv_row,
                                     .cell_format = row.cell_format,
                                     .schema = row.schema,
                                     .accepted_at = now}));
    FLEXI_TRY(shared_types_ ? shared_types_->observe(record_in(file, row)) : core::ok());
    partitions.try_emplace(file, spool).first->second.add(row);
    if (partitions.size() > kMaxPartitions) return core::invalid_argument("the template gives more than 100,000 files");
    unflushed_bytes += row.record.value_bytes().size();
    return unflushed_bytes < kMaxUnflushedBytes ? core::ok() : flush_all();
  };
  FLEXI_TRY(for_each_row(collect));
  FLEXI_TRY(flush_all());

  for (const auto& partition : partitions) {
    const auto fill = [&](formats::FileWriter& writer) -> Result<void> {
      std::string schema;
      const auto add_rows = [&](std::span<const core::Outgoing> records) -> Result<void> {
        for (const auto& row : records) {
          FLEXI_TRY(writer.add(record_in(partition.first, row)));
        }
        schema = records.back().schema;
        return context_.may_continue();
      };
      FLEXI_TRY(partition.second.replay(add_rows));
      writer.note_omitted(fields.removed(), schema);
      return writer.finish();
    };
    FLEXI_TRY(encode_file(partition.first, fill));
  }
  return core::ok();
}

Result<void> EncodedFiles::encode_file(const std::string& name, const Fill& fill) {
  const auto keep = [this, &extents = files_[name]](std::string_view bytes) -> Result<void> {
    if (bytes.empty()) return core::ok();
    FLEXI_TRY(extents.emplace_back(), bytes_.append(bytes));
    return core::ok();
  };
  FLEXI_TRY(const auto writer, formats::make_file_writer(options_, name, keep, shared_types_));
  FLEXI_TRY(fill(*writer));
  if (const auto loss = writer->loss()) context_.diagnostics.report(*loss);
  escaped_cells_ += writer->escaped_cells();
  return core::ok();
}

tables::Names EncodedFiles::names() const {
  tables::Names all;
  for (const auto& file : files_) all.push_back(file.first);
  return all;
}

Result<void> EncodedFiles::write_to(formats::FileSet& files) const {
  for (const auto& file : files_) {
    const auto copy = [&](const formats::ByteSink& sink) -> Result<void> {
      for (std::string piece; const auto extent : file.second) {
        FLEXI_TRY(bytes_.read(extent, piece));
        FLEXI_TRY(sink(piece));
      }
      return core::ok();
    };
    FLEXI_TRY(files.write(file.first, copy));
  }
  return core::ok();
}

}  // namespace flexi::engine
