// SPDX-License-Identifier: Apache-2.0
#include "pipeline/intake/batch_locator.hpp"

#include "core/bytes.hpp"
#include "runtime/text/base64.hpp"

namespace flexi::pipeline {

namespace {

constexpr std::string_view kLocatorVersion = "v1 ";

}  // namespace

std::string BatchLocator::encode() const {
  std::string bytes;
  core::append_varint(bytes, static_cast<std::uint64_t>(source));
  for (const auto number : {partition_base, first_position, checksum, first_line, last_line})
    core::append_varint(bytes, number);
  for (const auto* text : {&file, &settings, &checkpoint}) core::append_sized(bytes, *text);
  return std::string(kLocatorVersion) + runtime::base64_encode(bytes);
}

std::optional<BatchLocator> BatchLocator::decode(std::string_view text) {
  if (!text.starts_with(kLocatorVersion)) return std::nullopt;
  const auto bytes = runtime::base64_decode(text.substr(kLocatorVersion.size()));
  if (!bytes) return std::nullopt;
  core::ByteReader in(*bytes);
  BatchLocator locator{.source = static_cast<core::RowId>(in.varint()),
                       .partition_base = in.varint(),
                       .first_position = in.varint(),
                       .checksum = in.varint(),
                       .first_line = in.varint(),
                       .last_line = in.varint(),
                       .file = std::string(in.sized()),
                       .settings = std::string(in.sized()),
                       .checkpoint = std::string(in.sized())};
  if (in.failed()) return std::nullopt;
  return locator;
}

}  // namespace flexi::pipeline
