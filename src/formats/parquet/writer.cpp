// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "formats/parquet/chunk_feed.hpp"
#include "formats/parquet/parquet.hpp"
#include "formats/parquet/row_spool.hpp"
#include "formats/parquet/session.hpp"
#include "formats/parquet/table_layout.hpp"
#include "formats/temporary_file.hpp"

namespace flexi::formats::parquet {

namespace {

class ParquetWriter final : public FileWriter {
 public:
  ParquetWriter(std::string_view codec, ByteSink sink)
      : codec_(codec == "none" ? "uncompressed" : codec), sink_(std::move(sink)) {}

  core::Result<void> fix_types(std::string_view text) override {
    const auto types = parse_fields(text);
    if (!types)
      return core::invalid_argument(
          "option types must be like id:int64,total:decimal(12,2): the types are boolean, int8 to int64, uint8 to "
          "uint64, float, double, decimal(P,S), text, bytes, uuid, json, date, time, timestamp, timestamptz (these "
          "three also with _ns), list(T), map(K,V) and struct(NAME:T,...)");
    layout_.fix_types(*types);
    return core::ok();
  }

  std::vector<FileColumn> columns() const override {
    std::vector<FileColumn> all;
    for (const auto& type : layout_.types())
      all.push_back({.name = type.name, .type = type.str(), .is_inferred = layout_.is_inferred(all.size())});
    return all;
  }

  core::Result<void> add(const FileRecord& record) override {
    FLEXI_TRY(layout_.add(record, row_));
    has_rows_ = true;
    return spool_.append(row_);
  }

  core::Result<void> finish() override {
    if (!has_rows_) return core::ok();
    FLEXI_TRY(const auto file, TemporaryFile::create());
    if (const auto encoded = encode(file); !encoded)
      return core::unavailable("Parquet can't be written to a temporary file: " + encoded.error().message);
    const std::jthread release([this] { spool_ = {}; });  // freeing its pages takes about as long as the copy
    return file.copy_to(sink_);
  }

 private:
  /// The size of a row group bounds the memory. DuckDB limits it only if it need not preserve the order, which its one
  /// thread does anyway.
  core::Result<void> encode(const TemporaryFile& file) {
    FLEXI_TRY(duck::load());
    ChunkFeed rows(spool_, layout_.types());
    FLEXI_TRY(auto session, Session::open(file.fd(), "4GiB"));
    FLEXI_TRY(rows.register_with(session));
    FLEXI_TRY(session.execute("SET preserve_insertion_order = false"));
    return session.execute("COPY (FROM spooled_rows()) TO " + session.file() +
                           " (FORMAT parquet, USE_TMP_FILE false, ROW_GROUP_SIZE_BYTES " +
                           std::to_string(ChunkFeed::kRowGroupBytes) + ", COMPRESSION " + codec_ + ")");
  }

  const std::string codec_;
  const ByteSink sink_;
  TableLayout layout_;
  RowSpool spool_;
  std::vector<Field> row_;
  bool has_rows_ = false;
};

}  // namespace

std::unique_ptr<FileWriter> make_writer(std::string_view codec, ByteSink sink) {
  return std::make_unique<ParquetWriter>(codec, std::move(sink));
}

}  // namespace flexi::formats::parquet
