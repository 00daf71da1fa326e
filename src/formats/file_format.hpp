// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/result.hpp"

namespace flexi::formats {

/// The kind of text, which decides the options that apply and how records are written.
enum class Format { lines, jsonl, json, csv, tsv };
enum class Compression { none, gzip, zstd };

/// The last one, in lower case and without its dot.
std::string extension_of(std::string_view path);
/// By the extension before that of a compression, in any case. Unknown ones mean `lines`.
Format format_of_path(std::string_view path);
/// @return invalid_argument for spreadsheets, archives and other formats that would be misread as lines
core::Result<void> check_extension(std::string_view path);
/// The known extension that an unknown one resembles, such as "parquet" for "o.parqet". Empty: there is none.
std::string_view intended_extension(std::string_view path);
Compression compression_of_path(std::string_view path);
std::string_view without_compression_extension(std::string_view path);
/// @param name the option `format`; empty: `lines`
Format format_named(std::string_view name, std::string_view path);
std::string_view name_of(Format format);
inline bool is_table(Format format) { return format == Format::csv || format == Format::tsv; }

/// The value of the option `delimiter`: one character, or a word such as "tab".
/// @return 0 if it is empty
core::Result<char> parse_delimiter(std::string_view text);

}  // namespace flexi::formats
