// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "formats/parser_choice.hpp"

namespace flexi::formats {

/// The start of a text, with the arguments of choose_parser().
struct TextHead {
  std::string_view bytes;
  More more;
  Format kind;
  const ReadOptions& options;
  std::string_view path;
  bool resumes;
};

struct RecordFormat {
  /// Sets the parser, unless the head is too short to decide.
  /// @param choice has the text's form, and starts after its byte-order mark
  using Choose = core::Result<void>(ParserChoice& choice, const TextHead& head);

  std::string_view name;
  std::string_view extensions[2] = {};
  Format kind = Format::lines;
  Choose* choose = nullptr;
};

RecordFormat::Choose choose_lines, choose_json, choose_table, choose_docker, choose_cri;

std::span<const RecordFormat> record_formats();
/// @param name the option `format`; if it is empty or "auto", the first format of this kind
const RecordFormat& record_format(std::string_view name, Format kind = Format::lines);
/// By the extension, as format_of_path().
const RecordFormat& record_format_of_path(std::string_view path);
/// The values of a source's option `format`, separated by commas.
const std::string& readable_format_names();

}  // namespace flexi::formats
