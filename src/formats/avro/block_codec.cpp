// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/block_codec.hpp"

#include <zlib.h>

#include <algorithm>
#include <memory>
#include <span>

#include "formats/compression.hpp"
#include "formats/snappy.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::avro {

namespace {

constexpr std::size_t kChecksumBytes = 4;

Bytef* zlib_bytes(std::string_view bytes) { return reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data())); }

std::string snappy_checksum(std::string_view block) {
  const auto sum = crc32_z(0, zlib_bytes(block), block.size());
  return {static_cast<char>(sum >> 24), static_cast<char>(sum >> 16), static_cast<char>(sum >> 8),
          static_cast<char>(sum)};
}

/// The room after `used` bytes. Empty: the limit is exceeded.
std::span<char> room_in(std::string& block, std::size_t used) {
  if (used == block.size()) block.resize(std::clamp<std::size_t>(2 * used, 64 << 10, kMaxBlockBytes));
  return std::span(block).subspan(used);
}

/// Apache's Python library leaves a part of zlib's checksum after the end, so that is allowed.
bool inflate_block(std::string_view stored, std::string& block) {
  z_stream stream{};
  int status = inflateInit2(&stream, -MAX_WBITS);
  const std::unique_ptr<z_stream, decltype(&inflateEnd)> end(&stream, inflateEnd);
  stream.next_in = zlib_bytes(stored);
  stream.avail_in = static_cast<uInt>(stored.size());
  while (status == Z_OK) {
    const auto room = room_in(block, stream.total_out);
    stream.next_out = reinterpret_cast<Bytef*>(room.data());
    stream.avail_out = static_cast<uInt>(room.size());
    status = inflate(&stream, Z_NO_FLUSH);
  }
  block.resize(stream.total_out);
  return status == Z_STREAM_END;
}

bool decompress_snappy(std::string_view stored, std::string& block) {
  const auto data = stored.substr(0, stored.size() - std::min(stored.size(), kChecksumBytes));
  return uncompress_snappy(data, kMaxBlockBytes, block) && stored.ends_with(snappy_checksum(block));
}

bool decompress_zstandard(std::string_view stored, std::string& block) {
  const auto decompressor = Decompressor::make(Compression::zstd);
  std::size_t used = 0;
  while (!stored.empty() || !decompressor->is_complete()) {
    const auto unread = stored.size();
    const auto written = decompressor->decompress(stored, room_in(block, used));
    if (!written || (written.value() == 0 && stored.size() == unread)) return false;
    used += written.value();
  }
  block.resize(used);
  return true;
}

}  // namespace

core::Result<Codec> codec_named(std::string_view name) {
  if (name == "null") return Codec::null;
  if (name == "deflate") return Codec::deflate;
  if (name == "snappy") return Codec::snappy;
  if (name == "zstandard") return Codec::zstandard;
  std::string message = "the Avro codec ";
  runtime::append_json_string(message, name.substr(0, 40));
  return core::invalid_argument(message + " is not supported: write the file with deflate, snappy or zstandard");
}

core::Result<std::string> compress_block(std::string_view block, Codec codec) {
  if (codec == Codec::null) return std::string(block);
  if (codec == Codec::zstandard) return formats::compress(block, Compression::zstd);
  if (codec == Codec::snappy) return compress_snappy(block) + snappy_checksum(block);
  auto size = compressBound(block.size());
  std::string stored(size, '\0');
  if (compress2(zlib_bytes(stored), &size, zlib_bytes(block), block.size(), Z_BEST_SPEED) == Z_OK) {
    return stored.substr(2, size - 2 - kChecksumBytes);  // without zlib's header and trailer
  }
  return core::unavailable("an Avro block can't be compressed: there is not enough memory");
}

bool decompress_block(std::string_view stored, Codec codec, std::string& block) {
  switch (codec) {
    case Codec::deflate: return inflate_block(stored, block);
    case Codec::snappy: return decompress_snappy(stored, block);
    case Codec::zstandard: return decompress_zstandard(stored, block);
    default: block = stored; return true;
  }
}

}  // namespace flexi::formats::avro
