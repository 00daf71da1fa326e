// SPDX-License-Identifier: Apache-2.0
#include "formats/snappy.hpp"

#include <snappy-c.h>

#include "runtime/late_library.hpp"

namespace flexi::formats {

FLEXI_LATE_LIBRARY(libsnappy, "libsnappy.so.1", "Parquet and Avro files with the codec snappy");
FLEXI_LATE(libsnappy, snappy_compress);
FLEXI_LATE(libsnappy, snappy_max_compressed_length);
FLEXI_LATE(libsnappy, snappy_uncompress);
FLEXI_LATE(libsnappy, snappy_uncompressed_length);

std::string compress_snappy(std::string_view bytes) {
  auto size = snappy_max_compressed_length(bytes.size());
  std::string block(size, '\0');
  snappy_compress(bytes.data(), bytes.size(), block.data(), &size);  // it fails only if the buffer is smaller
  block.resize(size);
  return block;
}

bool uncompress_snappy(std::string_view block, std::size_t max_bytes, std::string& bytes) {
  std::size_t size = 0;
  if (snappy_uncompressed_length(block.data(), block.size(), &size) != SNAPPY_OK || size > max_bytes) return false;
  bytes.resize(size);
  return snappy_uncompress(block.data(), block.size(), bytes.data(), &size) == SNAPPY_OK;
}

}  // namespace flexi::formats
