// SPDX-License-Identifier: Apache-2.0
#include "formats/container_formats.hpp"

#include <string>
#include <vector>

#include "formats/avro/container.hpp"
#include "formats/file_format.hpp"
#include "formats/parquet/parquet.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::formats {

std::span<const ContainerFormat* const> container_formats() {
  static const std::vector<const ContainerFormat*> all{&parquet::kParquet, &avro::kAvro};
  return all;
}

const ContainerFormat* container_format(std::string_view name, std::string_view path) {
  const auto lower_path = name == "auto" ? runtime::in_lower_case(without_compression_extension(path)) : std::string();
  for (const auto* format : container_formats())
    if (name == format->name || lower_path.ends_with("." + std::string(format->name))) return format;
  return nullptr;
}

}  // namespace flexi::formats
