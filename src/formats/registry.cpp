// SPDX-License-Identifier: Apache-2.0
#include "formats/registry.hpp"

#include <algorithm>

#include "formats/container_formats.hpp"

namespace flexi::formats {

std::span<const RecordFormat> record_formats() {
  static constexpr RecordFormat kAll[] = {
      {.name = "lines", .choose = choose_lines},
      {.name = "jsonl", .extensions = {"jsonl", "ndjson"}, .kind = Format::jsonl, .choose = choose_lines},
      {.name = "json", .extensions = {"json"}, .kind = Format::json, .choose = choose_json},
      {.name = "csv", .extensions = {"csv"}, .kind = Format::csv, .choose = choose_table},
      {.name = "tsv", .extensions = {"tsv", "tab"}, .kind = Format::tsv, .choose = choose_table},
      {.name = "docker", .choose = choose_docker},
      {.name = "cri", .choose = choose_cri},
  };
  return kAll;
}

const RecordFormat& record_format(std::string_view name, Format kind) {
  const auto all = record_formats();
  const auto named = std::ranges::find(all, name, &RecordFormat::name);
  return named != all.end() ? *named : *std::ranges::find(all, kind, &RecordFormat::kind);
}

const std::string& readable_format_names() {
  static const auto names = [] {
    std::string text;
    for (const auto& format : record_formats()) text.append(format.name).append(", ");
    for (const auto* format : container_formats()) text.append(format->name).append(", ");
    return text + "auto";
  }();
  return names;
}

}  // namespace flexi::formats
