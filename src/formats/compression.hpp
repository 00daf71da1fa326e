// SPDX-License-Identifier: Apache-2.0
#pragma once

// gzip (RFC 1952) and Zstandard (RFC 8878). A file may consist of several members or frames, so a batch can be appended
// as one.

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "formats/file_format.hpp"

namespace flexi::formats {

inline constexpr std::size_t kMagicBytes = 4;
/// By the first kMagicBytes bytes.
Compression compression_of_content(std::string_view head);

/// One complete member or frame. The same text always gives the same bytes.
std::string compress(std::string_view text, Compression compression);

/// Lifetime/threads: one thread
class Decompressor {
 public:
  /// @return null for Compression::none
  static std::unique_ptr<Decompressor> make(Compression compression);
  virtual ~Decompressor() = default;
  /// Removes what it has consumed from `input`.
  /// @return the bytes written, which may be none; invalid_argument if the data is damaged
  virtual core::Result<std::size_t> decompress(std::string_view& input, std::span<char> output) = 0;
  /// Whether the input so far ends with a complete member or frame.
  virtual bool is_complete() const = 0;
};

}  // namespace flexi::formats
