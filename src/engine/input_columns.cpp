// SPDX-License-Identifier: Apache-2.0
#include "engine/input_columns.hpp"

#include <utility>

#include "formats/container_formats.hpp"
#include "formats/file_format.hpp"

namespace flexi::engine {

namespace {

constexpr std::size_t kSampledRecordsPerFile = 100;

/// Such as READY, in a folder that is read with ?format=csv.
bool is_marker_file(const InputFile& file) {
  return file.columns.is_blank() && formats::format_of_path(file.name) == formats::Format::lines &&
         !formats::container_format("auto", file.name);
}

}  // namespace

void ColumnNames::add_record(rows::RowParser& parser, const rows::Row& row) {
  const bool is_row = parser.parse(row) && !parser.members().empty();
  has_text |= !is_row;
  if (!is_row) return;
  for (const auto& member : parser.members()) names.emplace(member.name);
}

void InputColumns::observe_record(const core::Record& record, const core::Origin& origin) {
  select_file(origin.file);
  if (current_.columns.is_header || sampled_records_ == kSampledRecordsPerFile) return;
  ++sampled_records_;
  current_.columns.add_record(parser_, rows::Row::of(record, origin));
}

void InputColumns::observe_header(std::string_view file, const core::FileHeader& header) {
  select_file(file);
  current_.columns = {.names = {header.begin(), header.end()}, .is_header = true};
}

std::vector<InputFile> InputColumns::take_files() {
  end_file();
  std::vector<InputFile> files;
  for (const auto& [columns, name] : std::exchange(files_, {})) files.push_back({.name = name, .columns = columns});
  if (files.size() > 1) std::erase_if(files, is_marker_file);
  return files;
}

void InputColumns::select_file(std::string_view file) {
  if (file == current_.name) return;
  end_file();
  current_.name = file;
}

void InputColumns::end_file() {
  if (current_.columns.is_header || sampled_records_ > 0) {
    const auto [entry, is_new] = files_.try_emplace(current_.columns, current_.name);
    // A marker must not stand for a blank export.
    if (!is_new && is_marker_file({.name = entry->second, .columns = entry->first})) entry->second = current_.name;
  }
  current_ = {};
  sampled_records_ = 0;
}

}  // namespace flexi::engine
