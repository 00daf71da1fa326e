// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/page_body.hpp"

#include <span>
#include <utility>

#include "core/error_codes.hpp"
#include "formats/compression.hpp"
#include "formats/parser_choice.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/temporary_file.hpp"
#include "runtime/text/json.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::connectors::http {

using core::Result;
using drivers::http::Response;

namespace {

core::Error content_too_large(const Options& options) {
  return core::with_code(core::kResponseTooLarge, core::invalid_argument("the response holds more than " +
                                                                         std::to_string(options.max_page_bytes) +
                                                                         " bytes (raise max_page_bytes)"));
}

Result<void> decompress_body(formats::Decompressor& decompressor, std::string_view input, const Options& options,
                             std::string& out) {
  for (bool has_progressed = true; has_progressed;) {
    const auto size = out.size(), unread = input.size();
    out.resize(size + formats::kHeadBytes);
    FLEXI_TRY(const auto count, decompressor.decompress(input, std::span(out).subspan(size)));
    out.resize(size + count);
    if (std::ssize(out) > options.max_page_bytes) return content_too_large(options);
    has_progressed = count > 0 || input.size() < unread;
  }
  if (input.empty() && decompressor.is_complete()) return core::ok();
  return core::invalid_argument("the compressed response is incomplete or damaged");
}

/// Source: RFC 6266 section 4.1
std::string_view attachment_name(const Response& response) {
  auto header = response.header("content-disposition");
  const auto equals = header.find('=', header.find("filename"));
  if (equals == header.npos) return {};
  header.remove_prefix(equals + 1);
  return header.substr(0, header.find_first_of("\";", 1));
}

std::string detect_format(const Response& response, std::string_view url, std::string_view bytes, bool was_compressed,
                          const Options& options) {
  constexpr std::pair<std::string_view, const char*> kTypes[] = {
      {"ndjson", "jsonl"}, {"jsonl", "jsonl"},        {"json", "json"},
      {"/csv", "csv"},     {"/tab-separated", "tsv"}, {"html", "whole"}};
  const bool is_binary = bytes.contains('\0');
  for (const auto* container : formats::container_formats())
    if (is_binary && bytes.starts_with(container->magic)) return std::string(container->name);
  auto named = format_of_name(runtime::without_query(url));
  if (named.empty()) named = format_of_name(attachment_name(response));
  if (named.empty()) named = options.named_format;
  if (was_compressed && !named.empty()) return named;
  const auto type = runtime::in_lower_case(response.header("content-type"));
  for (const auto& [part, format] : kTypes)
    if (type.find(part) < type.find(';')) return format;
  if (!named.empty()) return named;
  if (runtime::is_json(bytes)) return "json";
  return was_compressed && !is_binary && runtime::is_utf8(bytes) ? "lines" : "whole";
}

}  // namespace

std::string format_of_name(std::string_view name) {
  if (const auto* container = formats::container_format("auto", name)) return std::string(container->name);
  const auto format = formats::format_of_path(name);
  return std::string(format == formats::Format::lines ? "" : formats::name_of(format));
}

Result<PageBody> PageBody::of(const Response& response, std::string_view url, const Options& options,
                              std::string& buffer) {
  PageBody body{.format = options.items_path || options.cursor_path ? "json" : options.format, .bytes = response.body};
  if (body.format == "whole") return body;
  const auto decompressor = formats::Decompressor::make(formats::compression_of_content(response.body));
  if (decompressor) {
    FLEXI_TRY(decompress_body(*decompressor, response.body, options, buffer));
    body.bytes = buffer;
  }
  if (body.format == "auto") body.format = detect_format(response, url, body.bytes, decompressor != nullptr, options);
  // A flow passes a workbook or an archive on as one message, unless it names the format.
  const auto* container = formats::container_format(body.format, {});
  const bool wants_tables =
      options.format != "auto" || options.file.detect || !(options.file.sheet + options.file.member).empty();
  if (container && container->has_tables && !wants_tables) body.format = "whole";
  if (body.format == "whole") body.bytes = response.body;
  return body;
}

Result<void> read_text(Page& page, std::string_view text, const std::string& name, formats::ReadOptions options) {
  const auto format = formats::format_named(name, {});
  options.format = name;
  const auto more = text.size() > formats::kHeadBytes ? formats::More::coming : formats::More::none;
  FLEXI_TRY(const auto choice,
            formats::choose_parser(text.substr(0, formats::kHeadBytes), more, format, options, "the response", false));
  page.has_csv_rows = formats::is_table(format);
  page.cell_format = choice.cell_format;
  page.header = choice.header(format, options);
  if (choice.parser) page.schema = choice.parser->schema();
  if (choice.guess && page.has_csv_rows) page.findings.push_back(*choice.guess);
  for (text.remove_prefix(choice.data_begin); choice.parser && !text.empty();) {
    const auto parsed = choice.parser->parse(text, formats::More::none);
    if (parsed.is_fatal) return core::invalid_argument("the response is damaged: " + std::string(parsed.defect));
    if (parsed.bytes == 0) return core::invalid_argument("the response ends within a record");
    if (parsed.guess) page.findings.push_back(*parsed.guess);
    if (!parsed.value.empty()) page.add(parsed.value, parsed.defect);
    text.remove_prefix(parsed.bytes);
  }
  page.count_items();
  return core::ok();
}

Result<void> read_blank_body(Page& page, const Response& response, std::string_view url, const Options& options) {
  constexpr int kNoContent = 204;
  page.content = Page::Content::blank;
  std::string unused;
  FLEXI_TRY(const auto body, PageBody::of(response, url, options, unused));
  const bool is_headless_table = formats::is_table(formats::format_named(body.format, {})) && !options.file.header;
  const bool may_be_blank = body.format == "jsonl" || body.format == "lines" || is_headless_table;
  if (!may_be_blank && response.status != kNoContent) page.header.emplace();
  return core::ok();
}

Result<void> read_container(Page& page, std::string_view bytes, const formats::ContainerFormat& format,
                            const Options& options) {
  FLEXI_TRY(format.check_installed());
  FLEXI_TRY(const auto file, runtime::TemporaryFile::create());
  FLEXI_TRY(file.append(bytes));
  const auto report = [&page](core::Diagnostic found) { page.findings.push_back(std::move(found)); };
  const auto on_header = [&page](const auto& names) { page.header = names; };
  FLEXI_TRY(const auto reader,
            format.open_reader({.fd = file.fd(), .options = options.file, .report = report, .on_header = on_header}));
  for (std::int64_t total = 0; total <= options.max_page_bytes;) {
    FLEXI_TRY(const auto record, reader->next());
    if (!record) {
      page.count_items();
      return core::ok();
    }
    if (record->diagnostic) page.findings.push_back(*record->diagnostic);
    if (page.records.empty()) {
      page.schema = record->schema;
      page.has_csv_rows = record->is_csv_row;
      page.cell_format = record->cell_format;
    }
    if (page.has_csv_rows != record->is_csv_row || page.cell_format != record->cell_format)
      return core::invalid_argument("the files of the archive have several formats: choose one with member");
    if (page.schema != record->schema) page.schema.clear();  // the types are then inferred
    page.add(record->value, record->defect);
    total += std::ssize(record->value) + 1;
  }
  return content_too_large(options);
}

}  // namespace flexi::connectors::http
