// SPDX-License-Identifier: Apache-2.0
#include "formats/foreign_formats.hpp"

#include <algorithm>

#include "formats/file_format.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::formats {

namespace {

// check_extension() has the formats that cannot be read as lines either.
constexpr std::string_view kForeignTexts[] = {"xml", "html", "htm", "xhtml", "yaml", "yml", "toml",
                                              "ini", "sql",  "md",  "rtf",   "svg",  "kml", "gpx"};
constexpr std::string_view kForeignBinaries[] = {
    "duckdb",   "ddb",  "mdb",  "accdb",   "dbf", "gpkg", "shp",    "arrow", "arrows", "feather", "ipc",
    "pq",       "h5",   "hdf5", "npy",     "npz", "pkl",  "pickle", "rds",   "rdata",  "sav",     "dta",
    "sas7bdat", "bson", "cbor", "msgpack", "pb",  "xlsb", "doc",    "docx",  "odt",    "pptx",    "pdf",
    "png",      "jpg",  "jpeg", "gif",     "rar", "br",   "lzma",   "snappy"};
constexpr std::string_view kForeignIfCompressed[] = {"db", "db3", "sqlite", "sqlite3"};

/// The first sector, which a power failure leaves whole or zeroed.
constexpr std::size_t kSniffedBytes = 512;

bool has_text_at(std::string_view head, std::size_t offset, std::string_view text) {
  return head.size() >= offset && head.substr(offset).starts_with(text);
}

bool is_binary_control(unsigned char byte) { return byte < '\a' || (byte > '\r' && byte < ' ' && byte != '\x1b'); }

bool has_binary_signature(std::string_view head) {
  using namespace std::string_view_literals;
  constexpr std::string_view kSignatures[] = {"%PDF-",    "PK\3\4",   "PK\5\6",          "Obj\1",
                                              "PAR1\x15", "PAR1\0"sv, "ARROW1\0"sv,      "PGDMP\1",
                                              "\177ELF",  "\x89PNG",  kCompoundFileMagic};
  const bool is_tar = has_text_at(head, 257, "ustar\0"sv) || has_text_at(head, 257, "ustar  \0"sv);
  const bool is_duckdb = has_text_at(head, 8, "DUCK") && has_text_at(head, 14, "\0\0"sv);
  return is_duckdb || is_tar ||
         std::ranges::any_of(kSignatures, [head](auto signature) { return head.starts_with(signature); });
}

}  // namespace

std::optional<ForeignFormat> foreign_format_of_path(std::string_view path) {
  const auto extension = extension_of(without_compression_extension(path));
  const auto is_in = [&extension](const auto& list) { return std::ranges::count(list, extension) > 0; };
  const bool is_compressed_database = compression_of_path(path) != Compression::none && is_in(kForeignIfCompressed);
  if (!is_in(kForeignTexts) && !is_in(kForeignBinaries) && !is_compressed_database) return std::nullopt;
  const std::string kind = (is_compressed_database ? "compressed ." : ".") + extension;
  return ForeignFormat{.is_text = is_in(kForeignTexts),
                       .refusal =
                           "rows cannot be written as " + kind +
                           " files: end the name with .csv, .jsonl, .json, .xlsx, .parquet or .avro (to write JSON "
                           "Lines under this name, add ?format=jsonl)"};
}

bool is_binary_content(std::string_view head) {
  head = head.substr(0, kSniffedBytes);
  if (head.starts_with("\xFF\xFE") || head.starts_with("\xFE\xFF")) return false;  // UTF-16
  if (has_binary_signature(head)) return true;
  // The last character may be incomplete, and a log that was truncated under its writer begins with zeros.
  while (!head.empty() && static_cast<signed char>(head.back()) <= 0) head.remove_suffix(1);
  head.remove_prefix(std::min(head.find_first_not_of('\0'), head.size()));
  return std::ranges::any_of(head, is_binary_control) && !runtime::is_utf8(head);
}

bool is_binary_input(std::string_view head, std::string_view path) {
  if (has_binary_signature(head)) return true;
  if (const auto foreign = foreign_format_of_path(path); foreign && !foreign->is_text)
    return is_binary_content(head) || std::ranges::any_of(head.substr(0, kSniffedBytes), is_binary_control);
  const auto name = path.substr(path.rfind('/') + 1);
  const bool names_text = format_of_path(path) != Format::lines || name.contains("log") || extension_of(name) == "txt";
  return !names_text && runtime::start_of_text(head).encoding == runtime::Encoding::utf8 && is_binary_content(head);
}

}  // namespace flexi::formats
