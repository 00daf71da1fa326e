// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/inflate.hpp"

#include <zlib.h>

#include "connectors/mysql/changes/binlog/wire.hpp"

namespace flexi::connectors::mysql::binlog {

bool append_inflated(std::string& out, std::string_view compressed) {
  constexpr std::size_t kMaxDeflateRatio = 1032;
  constexpr unsigned kIsRaw = 8;
  WireReader in(compressed);
  const auto flags = in.little(1), size = in.big(flags & 7);
  const auto data = in.rest();
  if (flags == 0) {
    out += data;
    return true;
  }
  if (size > kMaxEventBytes || size > data.size() * kMaxDeflateRatio) return false;
  out.resize(out.size() + size);
  z_stream stream{};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(data.data()));
  stream.avail_in = static_cast<uInt>(data.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data() + out.size() - size);
  stream.avail_out = static_cast<uInt>(size);
  if (inflateInit2(&stream, (flags & kIsRaw) != 0 ? -MAX_WBITS : MAX_WBITS) != Z_OK) return false;
  const bool is_complete = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_out == 0;
  inflateEnd(&stream);
  return is_complete;
}

}  // namespace flexi::connectors::mysql::binlog
