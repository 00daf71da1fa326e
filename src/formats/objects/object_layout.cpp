// SPDX-License-Identifier: Apache-2.0
#include "formats/objects/object_layout.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "core/random.hpp"
#include "core/timestamp.hpp"
#include "formats/container_formats.hpp"
#include "formats/file_format.hpp"
#include "formats/file_writer.hpp"
#include "runtime/text/hex.hpp"

namespace flexi::formats {

namespace {

constexpr std::int64_t kDefaultObjectBytes = std::int64_t{64} << 20, kMaxObjectBytes = std::int64_t{1} << 30;

}  // namespace

std::size_t extension_position(std::string_view key) {
  const auto stem = without_compression_extension(key);
  const auto dot = stem.find_last_of("./");
  return dot != stem.npos && stem[dot] == '.' ? dot : stem.size();
}

void ObjectOptions::describe(runtime::OptionVisitor& v) {
  encoding.describe(v);
  v.field("compression", compression, "Text formats in a folder: none (the default), gzip or zstd",
          {.one_of = "none, gzip, zstd"});
  v.field("max_bytes", policy.max_bytes,
          "Write objects once messages of this size have been collected; 0: 64 MiB, or 1 GiB if the address names an "
          "object",
          {.least = 1024, .most = kMaxObjectBytes, .or_zero = true});
  v.field("max_age", policy.max_age, "Write objects once a message has waited this long");
}

core::Result<ObjectLayout> ObjectLayout::of(std::string key, ObjectOptions options) {
  ObjectLayout layout{.key = std::move(key), .encoding = std::move(options.encoding), .policy = options.policy};
  auto& format = layout.encoding.format;
  if (format.empty()) format = "auto";
  if (extension_position(layout.key) == layout.key.size()) {
    if (format == "auto") format = "jsonl";
    layout.extension =
        "." + (format == "lines" ? "txt" : format) +
        (options.compression == "gzip"   ? ".gz"
         : options.compression == "zstd" ? ".zst"
                                         : "");
    if (!options.compression.empty() && container_format(format, {}))
      return core::invalid_argument(format + " files are compressed inside: set codec instead of compression");
  } else if (!options.compression.empty()) {
    return core::invalid_argument("option compression applies only to a folder: end the name with .gz or .zst");
  }
  const auto sample = layout.unique_key(layout.key, 0);
  FLEXI_TRY(make_file_writer(layout.encoding, sample, {}));
  const auto* container = container_format(format, sample);
  format = container ? container->name : name_of(format_named(format, sample));
  layout.has_columns = container || is_table(format_named(format, sample));
  if (layout.policy.max_bytes == 0)
    layout.policy.max_bytes = layout.names_object() ? kMaxObjectBytes : kDefaultObjectBytes;
  return layout;
}

std::string ObjectLayout::unique_key(std::string_view target, std::uint64_t first_offset) const {
  constexpr std::size_t kOffsetDigits = 12;
  auto name =
      core::to_rfc3339(std::chrono::time_point_cast<core::Timestamp::duration>(std::chrono::system_clock::now()));
  name.erase(name.find_first_of(".Z"));
  std::erase_if(name, [](char c) { return c == '-' || c == ':'; });
  const auto offset = std::to_string(first_offset);
  name.append("Z-")
      .append(kOffsetDigits - std::min(offset.size(), kOffsetDigits), '0')
      .append(offset)
      .append("-")
      .append(random_token());
  if (names_object()) return std::string(target).insert(extension_position(target), "_" + name);
  return std::string(target) + (target.empty() || target.ends_with('/') ? "" : "/") + name + extension;
}

std::string random_token() {
  std::array<std::uint8_t, 6> bytes{};
  core::fill_random(bytes);
  return runtime::to_hex(bytes);
}

}  // namespace flexi::formats
