// SPDX-License-Identifier: Apache-2.0
#include "formats/container_formats.hpp"

#include <string>
#include <vector>

#include "formats/avro/container.hpp"
#include "formats/file_format.hpp"
#include "formats/foreign_formats.hpp"
#include "formats/parquet/parquet.hpp"
#include "formats/xlsx/xlsx.hpp"
#include "formats/zip/zip.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::formats {

std::span<const ContainerFormat* const> container_formats() {
  static const std::vector<const ContainerFormat*> all{&parquet::kParquet, &avro::kAvro, &zip::kZip, &xlsx::kXlsx};
  return all;
}

const ContainerFormat* container_format(std::string_view name, std::string_view path) {
  const auto lower_path = name == "auto" ? runtime::in_lower_case(without_compression_extension(path)) : std::string();
  for (const auto* format : container_formats())
    if (name == format->name || lower_path.ends_with("." + std::string(format->name))) return format;
  return nullptr;
}

const ContainerFormat* container_to_read(std::string_view name, std::string_view path, std::string_view head) {
  const auto extension = extension_of(path);
  if (extension == "zip" && head.starts_with(zip::kZip.magic)) return &zip::kZip;
  if (extension == "xlsm" && head.starts_with(zip::kZip.magic)) return &xlsx::kXlsx;
  if (const auto* named = container_format(name, path); named || (name != "auto" && !name.empty())) return named;
  // Query engines write files without an extension. Other formats, such as .ods, are zip archives inside.
  const bool is_foreign = !check_extension(path) || foreign_format_of_path(path);
  for (const auto* format : container_formats())
    if (head.starts_with(format->magic) && head.contains('\0') && !(format->has_tables && is_foreign)) return format;
  return nullptr;
}

}  // namespace flexi::formats
