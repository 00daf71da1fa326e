// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/page.hpp"

#include <algorithm>
#include <span>

#include "connectors/http/links.hpp"
#include "drivers/wire/body_text.hpp"
#include "expressions/json_parser.hpp"
#include "formats/parser_choice.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/murmur.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::connectors::http {

using core::Result;
using drivers::http::Response;
using expressions::Value;

namespace {

void add_item(Page& page, std::string_view value, std::string_view defect = {}) {
  page.records.push_back({.value = std::string(value),
                          .defect = std::string(defect),
                          .digest = runtime::murmur64(value)});
}

void count_items(Page& page) {
  page.size = page.records.size();
  page.digest = page.digest_of_first(page.records.size());
}

std::string format_of(const Response& response, std::string_view url, const Options& options) {
  constexpr std::pair<std::string_view, const char*> kTypes[] = {
      {"ndjson", "jsonl"}, {"jsonl", "jsonl"},        {"json", "json"},
      {"/csv", "csv"},     {"/tab-separated", "tsv"}, {"html", "whole"}};
  if (options.format != "auto") return options.format;
  if (options.items_path || options.cursor_path) return "json";
  const auto type = runtime::in_lower_case(response.header("content-type"));
  for (const auto& [part, format] : kTypes)
    if (type.find(part) < type.find(';')) return format;
  const auto path = runtime::without_query(url);
  if (const auto format = formats::format_of_path(path);
      format != formats::Format::lines && formats::compression_of_path(path) == formats::Compression::none)
    return std::string(formats::name_of(format));
  return runtime::is_json(response.body) ? "json" : "whole";
}

Result<void> read_text(Page& page, std::string_view text, const std::string& name) {
  const auto format = formats::format_named(name, {});
  const formats::ReadOptions options{.format = name};
  const auto more = text.size() > formats::kHeadBytes ? formats::More::coming : formats::More::none;
  FLEXI_TRY(const auto choice,
            formats::choose_parser(text.substr(0, formats::kHeadBytes), more, format, options, "the response", false));
  page.has_csv_rows = formats::is_table(format);
  page.cell_format = choice.cell_format;
  for (text.remove_prefix(choice.data_begin); choice.parser && !text.empty();) {
    const auto parsed = choice.parser->parse(text, formats::More::none);
    if (parsed.is_fatal) return core::invalid_argument("the response is damaged: " + std::string(parsed.defect));
    if (parsed.bytes == 0) return core::invalid_argument("the response ends within a record");
    if (!parsed.value.empty()) add_item(page, parsed.value, parsed.defect);
    text.remove_prefix(parsed.bytes);
  }
  count_items(page);
  return core::ok();
}

void collect_arrays(const Value& value, std::vector<const Value*>& arrays) {
  if (value.kind == Value::Kind::array) return arrays.push_back(&value);
  for (const auto& member : value.members()) collect_arrays(member.value, arrays);
}

/// A field outside arrays that usually announces a further page. Empty: there is none.
std::string find_paging_field(const Value& object, const std::string& path) {
  constexpr std::string_view kNames[] = {"next",    "nextcursor", "nextpage",        "nextpagetoken", "nexttoken",
                                         "nexturl", "nextlink",   "@odata.nextlink", "hasmore",       "hasnextpage"};
  if (object.kind != Value::Kind::object) return {};
  for (const auto& [name, literal, value] : object.members()) {
    auto word = runtime::in_lower_case(name);
    std::erase(word, '_');
    const bool is_set = !value.is_null() && value.text != "false" && (value.size > 0 || !value.text.empty());
    if (is_set && std::ranges::count(kNames, word) > 0) return path + "." + std::string(name);
    if (auto found = find_paging_field(value, path + "." + std::string(name)); !found.empty()) return found;
  }
  return {};
}

Result<void> read_cursor(Page& page, const Value& root, const Options& options) {
  if (!options.cursor_path) {
    if (const auto field = page.next.empty() && !options.is_numbered() ? find_paging_field(root, "$") : "";
        !field.empty())
      page.diagnostic = {"pages-missed"_code, "only one page is read, although it has " + field,
                         "to read the others, set cursor, page_param or offset_param after a #"};
    return core::ok();
  }
  const auto* cursor = options.cursor_path->find(root);
  if (!cursor && page.size != 0u)
    page.diagnostic = {"pages-missed"_code,
                       "the first page has no " + options.cursor + ", so it is the only one that is read"};
  if (!cursor || cursor->is_null() || (cursor->kind == Value::Kind::boolean && cursor->text == "false"))
    return core::ok();
  if (cursor->is_container() || cursor->kind == Value::Kind::boolean)
    return core::invalid_argument(options.cursor + " is " + describe(*cursor) +
                                  ", but a cursor must be a string or a number");
  page.next = cursor->text;
  if (options.cursor_param.empty() && !page.next.empty() && page.next.find_first_of("/?") == std::string::npos)
    return core::invalid_argument(options.cursor +
                                  " is not a URL: set cursor_param to the query parameter that takes it");
  return core::ok();
}

Result<std::string> json_text(const Value& value) {
  std::string json;
  FLEXI_TRY(append_json(json, value));
  return json;
}

Result<void> read_whole_json(Page& page, const Value& root) {
  FLEXI_TRY(const auto json, json_text(root));
  add_item(page, json);
  std::vector<const Value*> arrays;
  collect_arrays(root, arrays);
  // The rest of a page often has a request id or a time.
  FLEXI_TRY(const auto listed, json_text(arrays.size() == 1 ? *arrays.front() : root));
  page.size = arrays.size() == 1 ? std::optional<std::size_t>(arrays.front()->size) : std::nullopt;
  page.digest = runtime::murmur64(listed);
  return core::ok();
}

Result<void> read_items(Page& page, const Value& root, const Options& options) {
  if (!options.items_path && root.kind != Value::Kind::array) {
    if (!options.polls_last_page()) return read_whole_json(page, root);
    return core::invalid_argument("polling the last page requires the option items, such as items=$.items, to tell new "
                                  "items from those already read");
  }
  const auto* items = options.items_path ? options.items_path->find(root) : &root;
  if ((!items || items->is_null()) && !options.items_optional)
    return core::invalid_argument("the response has no " + options.items +
                                  " (if the API omits an empty array or sends null for it, add items_optional=yes)");
  if (!items || items->is_null()) return core::ok();
  if (items->kind != Value::Kind::array)
    return core::invalid_argument(options.items + " is " + describe(*items) + ", not an array");
  for (std::string json; const auto& item : items->members()) {
    json.clear();
    FLEXI_TRY(append_json(json, item.value));
    add_item(page, json);
  }
  count_items(page);
  return core::ok();
}

/// Each value or line takes about a hundred bytes of memory, however short it is.
Result<void> check_density(std::string_view text, std::string_view separators, const Options& options) {
  constexpr std::int64_t kBytesPerValue = 8;
  const auto limit = std::max(options.max_page_bytes, Options().max_page_bytes) / kBytesPerValue;
  std::int64_t count = 0;
  for (const char separator : separators) count += std::ssize(text) > limit ? std::ranges::count(text, separator) : 0;
  if (count <= limit) return core::ok();
  return core::invalid_argument("the response has more than " + std::to_string(limit) +
                                " values or lines (ask for smaller pages, or raise max_page_bytes)");
}

Result<void> read_body(Page& page, const Response& response, const std::string& format, const Options& options) {
  if (format == "whole") {
    add_item(page, response.body);
    page.content_type = runtime::is_json(response.body) ? "" : response.header("content-type");
    page.size.reset();
    page.digest = page.records.front().digest;
    return core::ok();
  }
  std::string buffer;
  FLEXI_TRY(const auto text, drivers::wire::body_text(response.body, response.header("content-type"), {},
                                                      static_cast<std::size_t>(options.max_page_bytes), buffer));
  FLEXI_TRY(check_density(text, format == "json" ? ",[{" : "\r\n", options));
  if (format != "json") return read_text(page, text, format);
  expressions::Arena arena;
  const auto root = expressions::parse_json(text, arena);
  if (!root) return core::invalid_argument("the response " + root.error().message);
  FLEXI_TRY(read_items(page, root.value(), options));
  return read_cursor(page, root.value(), options);
}

}  // namespace

Result<Page> Page::parse(const Response& response, std::string_view url, const Options& options) {
  Page page{.etag = std::string(response.header("etag"))};
  if (!options.cursor_path && !options.is_numbered()) {
    FLEXI_TRY(page.next, next_link(response.header("link")));
  }
  FLEXI_TRY(runtime::trimmed(response.body).empty()
                ? core::ok()
                : read_body(page, response, format_of(response, url, options), options));
  if (options.is_numbered() && !page.size)
    return core::invalid_argument("the items of a page cannot be counted: name their array, as in items=$.items");
  if (!page.next.empty() && options.cursor_param.empty()) {
    FLEXI_TRY(page.next, resolve_target(url, page.next));
  }
  return page;
}

std::uint64_t Page::digest_of_first(std::size_t count) const {
  constexpr std::uint64_t kFactor = 0x9e3779b97f4a7c15;
  std::uint64_t sum = 0;
  for (const auto& item : std::span(records).first(std::min(count, records.size())))
    sum = (sum ^ (sum >> 32)) * kFactor + item.digest;
  return sum;
}

}  // namespace flexi::connectors::http
