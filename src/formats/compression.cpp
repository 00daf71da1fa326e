// SPDX-License-Identifier: Apache-2.0
#include "formats/compression.hpp"

#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <new>

#include "runtime/text/gzip.hpp"

namespace flexi::formats {

namespace {

class GzipDecompressor final : public Decompressor {
 public:
  GzipDecompressor() {
    constexpr int kGzipWindow = 16 + MAX_WBITS;
    if (inflateInit2(&stream_, kGzipWindow) != Z_OK) throw std::bad_alloc();
  }
  ~GzipDecompressor() override { inflateEnd(&stream_); }
  GzipDecompressor(const GzipDecompressor&) = delete;
  GzipDecompressor& operator=(const GzipDecompressor&) = delete;

  core::Result<std::size_t> decompress(std::string_view& input, std::span<char> output) override {
    if (complete_) {
      input.remove_prefix(std::min(input.find_first_not_of('\0'), input.size()));  // archivers pad the last member
      if (input.empty()) return std::size_t{0};
      inflateReset(&stream_);
    }
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input.data()));
    stream_.avail_in = static_cast<uInt>(input.size());
    stream_.next_out = reinterpret_cast<Bytef*>(output.data());
    stream_.avail_out = static_cast<uInt>(output.size());
    const int code = inflate(&stream_, Z_NO_FLUSH);
    if (code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR)
      return core::invalid_argument(std::string("the gzip data is damaged: ") +
                                    (stream_.msg ? stream_.msg : "unknown error"));
    complete_ = code == Z_STREAM_END;
    input.remove_prefix(input.size() - stream_.avail_in);
    return output.size() - stream_.avail_out;
  }
  bool is_complete() const override { return complete_; }

 private:
  z_stream stream_{};
  bool complete_ = false;
};

class ZstdDecompressor final : public Decompressor {
 public:
  ZstdDecompressor() {
    if (!context_) throw std::bad_alloc();
  }

  core::Result<std::size_t> decompress(std::string_view& input, std::span<char> output) override {
    if (complete_ && input.empty()) return std::size_t{0};
    ZSTD_inBuffer in{input.data(), input.size(), 0};
    ZSTD_outBuffer out{output.data(), output.size(), 0};
    const auto code = ZSTD_decompressStream(context_.get(), &out, &in);
    if (ZSTD_isError(code))
      return core::invalid_argument(std::string("the zstd data is damaged: ") + ZSTD_getErrorName(code));
    complete_ = code == 0;
    input.remove_prefix(in.pos);
    return out.pos;
  }
  bool is_complete() const override { return complete_; }

 private:
  const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context_{ZSTD_createDCtx(), ZSTD_freeDCtx};
  bool complete_ = false;
};

std::string zstd_frame(std::string_view text) {
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (!context) throw std::bad_alloc();
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  std::string frame(ZSTD_compressBound(text.size()), '\0');
  const auto size = ZSTD_compress2(context.get(), frame.data(), frame.size(), text.data(), text.size());
  if (ZSTD_isError(size)) throw std::bad_alloc();
  frame.resize(size);
  return frame;
}

}  // namespace

Compression compression_of_content(std::string_view head) {
  if (head.starts_with("\x1f\x8b\x08")) return Compression::gzip;
  const bool is_skippable_frame =
      head.size() >= kMagicBytes && (head[0] & 0xf0) == 0x50 && head.substr(1, 3) == "\x2a\x4d\x18";
  return head.starts_with("\x28\xb5\x2f\xfd") || is_skippable_frame ? Compression::zstd : Compression::none;
}

std::string compress(std::string_view text, Compression compression) {
  return compression == Compression::gzip   ? runtime::gzip(text)
         : compression == Compression::zstd ? zstd_frame(text)
                                            : std::string(text);
}

std::unique_ptr<Decompressor> Decompressor::make(Compression compression) {
  if (compression == Compression::gzip) return std::make_unique<GzipDecompressor>();
  if (compression == Compression::zstd) return std::make_unique<ZstdDecompressor>();
  return nullptr;
}

}  // namespace flexi::formats
