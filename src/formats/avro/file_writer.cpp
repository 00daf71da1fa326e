// SPDX-License-Identifier: Apache-2.0
// The schema precedes the records but depends on all of them, so they wait in a temporary file.
#include <optional>
#include <random>
#include <utility>
#include <vector>

#include "core/bytes.hpp"
#include "formats/avro/binary.hpp"
#include "formats/avro/block_codec.hpp"
#include "formats/avro/container.hpp"
#include "formats/avro/encoder.hpp"
#include "formats/avro/schema_builder.hpp"
#include "formats/avro/table_schema.hpp"
#include "formats/temporary_file.hpp"

namespace flexi::formats::avro {

using core::Result;

namespace {

constexpr std::size_t kChunkBytes = 256 << 10;  ///< of JSON; each chunk becomes a block

class SpoolingWriter final : public FileWriter {
 public:
  SpoolingWriter(std::string_view codec, ByteSink sink)
      : codec_name_(codec == "none"   ? "null"
                    : codec == "zstd" ? "zstandard"
                                      : codec),
        sink_(std::move(sink)) {}

  Result<void> add(const FileRecord& record) override {
    if (record.value.size() > kMaxRecordBytes / 2)
      return core::invalid_argument("a message in an Avro file may have at most 8 MiB");
    FLEXI_TRY(const auto row, parser_.parse(record));
    FLEXI_TRY(builder_.add(row));
    check_original(row);
    core::append_sized(chunk_, record.value);
    core::append_varint(chunk_, record.is_csv_row ? 1 : 0);
    core::append_sized(chunk_, record.cell_format);
    if (chunk_.size() < kChunkBytes) return core::ok();
    if (!spool_) {
      FLEXI_TRY(spool_, TemporaryFile::create());
    }
    chunk_sizes_.push_back(chunk_.size());
    return spool_->append(std::exchange(chunk_, {}));
  }

  std::optional<core::Diagnostic> loss() const override { return builder_.text_note(); }

  Result<void> finish() override {
    auto written = is_empty() ? core::ok() : write_file();
    if (!written && written.error().kind == core::ErrorKind::invalid_argument)
      written.error().kind = core::ErrorKind::internal;
    return written;
  }

  Result<void> write_empty(const FileRecord& sample) override {
    FLEXI_TRY(const auto row, parser_.parse(sample));
    FLEXI_TRY(builder_.add(row));
    return write_file();
  }

 private:
  bool is_empty() const { return chunk_.empty() && chunk_sizes_.empty(); }

  /// Records that were all read with one Avro schema keep it.
  void check_original(const Row& row) {
    const auto text = original_schema(row.table);
    if (is_empty() && !text.empty())
      if (auto parsed = Schema::parse(text)) schema_ = std::move(parsed).value();
    if (schema_ && (text != schema_->text() || !encoder_.encode(*schema_, row, block_.erase()))) schema_.reset();
  }

  Result<void> write_file() {
    if (!schema_) {
      FLEXI_TRY(schema_, builder_.build());
    }
    for (std::random_device random; marker_.size() < kMarkerBytes;) marker_ += static_cast<char>(random());
    std::string buffer(kMagic);
    append_long(buffer, 2);
    for (const auto text : {kSchemaKey, schema_->text(), kCodecKey, std::string_view(codec_name_)})
      append_bytes(buffer, text);
    append_long(buffer, 0);
    FLEXI_TRY(sink_(buffer + marker_));
    std::uint64_t offset = 0;
    for (const auto size : chunk_sizes_) {
      FLEXI_TRY(const auto chunk, read_range(spool_ ? spool_->fd() : -1, offset, size, buffer));
      FLEXI_TRY(write_blocks(chunk));
      offset += size;
    }
    return write_blocks(chunk_);
  }

  Result<void> write_blocks(std::string_view chunk) {
    FLEXI_TRY(const auto codec, codec_named(codec_name_));
    for (core::ByteReader records(chunk); records.remaining() > 0;) {
      std::int64_t count = 0;
      for (block_.clear(); records.remaining() > 0 && block_.size() < kChunkBytes; ++count) {
        FLEXI_TRY(const auto row, parser_.parse({.value = records.sized(),
                                                 .is_csv_row = records.varint() != 0,
                                                 .cell_format = records.sized()}));
        FLEXI_TRY(encoder_.encode(*schema_, row, block_));
      }
      FLEXI_TRY(const auto stored, compress_block(block_, codec));
      append_long(block_.erase(), count);
      append_bytes(block_, stored);
      FLEXI_TRY(sink_(block_ += marker_));
    }
    return core::ok();
  }

  const std::string codec_name_;
  const ByteSink sink_;
  RowParser parser_;
  SchemaBuilder builder_{SchemaBuilder::Rows::all};
  SchemaPtr schema_;
  Encoder encoder_;
  std::optional<TemporaryFile> spool_;
  std::vector<std::size_t> chunk_sizes_;
  std::string chunk_, block_, marker_;
};

}  // namespace

std::unique_ptr<FileWriter> make_writer(std::string_view codec, ByteSink sink) {
  return std::make_unique<SpoolingWriter>(codec, std::move(sink));
}

}  // namespace flexi::formats::avro
