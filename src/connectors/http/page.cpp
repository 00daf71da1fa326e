// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/page.hpp"

#include <algorithm>
#include <span>

#include "connectors/http/links.hpp"
#include "connectors/http/page_body.hpp"
#include "connectors/http/page_signs.hpp"
#include "core/error_codes.hpp"
#include "drivers/wire/body_text.hpp"
#include "expressions/json_parser.hpp"
#include "formats/json/feature_row.hpp"
#include "formats/json/wrapper.hpp"
#include "formats/record_parser.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::http {

using core::Result;
using drivers::http::Response;
using expressions::Value;

namespace {

void collect_arrays(const Value& value, std::vector<const Value*>& arrays) {
  if (value.kind == Value::Kind::array) return arrays.push_back(&value);
  for (const auto& member : value.members()) collect_arrays(member.value, arrays);
}

Result<std::string> json_text(const Value& value) {
  std::string json;
  FLEXI_TRY(append_json(json, value));
  return json;
}

void note_single_page(Page& page, const std::string& sign) {
  if (sign.empty() || page.diagnostic) return;
  page.diagnostic = {
      "pages-missed"_code, "only one page is read, although it has " + sign,
      "to read the others, set cursor, page_param or offset_param after a #; if there are none, add last_when=true"};
}

bool lacks_paging(const Page& page, const Options& options) {
  return page.next.empty() && !page.is_last && !options.cursor_path && !options.is_numbered();
}

Result<void> read_cursor(Page& page, const Value& root, const Options& options) {
  const auto* cursor = options.cursor_path->find(root);
  if (!cursor && page.size != 0u && (!options.trusts_cursor || !find_paging_field(root, page.size).empty()))
    page.diagnostic = {"pages-missed"_code,
                       "the first page has no " + options.cursor + ", so it is the only one that is read"};
  if (!cursor || cursor->is_null() || (cursor->kind == Value::Kind::boolean && cursor->text == "false") ||
      (cursor->text.empty() && cursor->size == 0)) {
    if (const auto flag = find_more_flag(root); !flag.empty())
      page.findings.push_back({"pages-missed"_code,
                               "a page has no " + options.cursor + ", although " + flag + " announces another"});
    return core::ok();
  }
  if (options.parameter_path) return append_json(page.next, *cursor);
  if (cursor->is_container() || cursor->kind == Value::Kind::boolean)
    return core::invalid_argument(options.cursor + " is " + describe(*cursor) +
                                  ", but a cursor must be a string or a number");
  page.next = cursor->text;
  if (options.cursor_param.empty() && page.next.find_first_of("/?") == std::string::npos)
    return core::invalid_argument(options.cursor +
                                  " is not a URL: set cursor_param to the query parameter that takes it");
  return core::ok();
}

core::Error error_in_body(std::string message) {
  return core::with_code(kErrorInBody, core::invalid_argument(std::move(message)));
}

Result<bool> holds_for(const expressions::Expression* condition, const Response& response, std::string_view text) {
  if (!condition) return false;
  std::string headers;
  for (const auto& [name, value] : response.headers) core::append_header(headers, {.name = name, .value = value});
  const core::Entry entry{.record = {.value = text, .headers = {headers}}};
  expressions::Arena arena;
  expressions::Document document(entry, {}, arena);
  auto holds = condition->test(document);
  if (!holds) return error_in_body(condition->text() + ": " + holds.error().message);
  return holds;
}

Result<void> apply_conditions(Page& page, const Response& response, std::string_view text, const Options& options) {
  FLEXI_TRY(const bool is_error, holds_for(options.error_condition.get(), response, text));
  if (is_error) return error_in_body("the API reports an error");
  FLEXI_TRY(page.is_last, holds_for(options.last_condition.get(), response, text));
  return core::ok();
}

/// A single document is data whatever it says, such as the result of a health check.
Result<void> check_error_fields(Page& page, const Value& root, const Options& options, bool is_unwrapped) {
  const bool is_list =
      is_unwrapped || options.expects_list || options.items_path || options.cursor_path || options.is_numbered();
  if (options.error_condition || !is_list || root.kind != Value::Kind::object) return core::ok();
  const auto* items = options.items_path ? options.items_path->find(root) : &root;
  const bool lacks_items = !items || items->is_null();
  if (items && items == root.find("errors")) return core::ok();
  if (!states_error(root) && !(lacks_items && states_excuse(root))) return core::ok();
  if (page.size.value_or(0) == 0) return error_in_body("the API reports an error (if this is none, set error_when)");
  page.findings.push_back({"pages-missed"_code, "a page reports an error beside its items, so it may be incomplete",
                           "to stop at such a page or to accept it, set error_when"});
  return core::ok();
}

Result<void> read_whole_json(Page& page, const Value& root) {
  FLEXI_TRY(const auto json, json_text(root));
  page.add(json);
  std::vector<const Value*> arrays;
  collect_arrays(root, arrays);
  // The rest of a page often has a request id or a time.
  FLEXI_TRY(const auto listed, json_text(arrays.size() == 1 ? *arrays.front() : root));
  page.size = arrays.size() == 1 ? std::optional<std::size_t>(arrays.front()->size) : std::nullopt;
  page.digest = runtime::murmur64(listed);
  return core::ok();
}

/// Whether a response without items says that it is the last page. A condition such as `$.next is null` also holds for
/// an error, and another filled array suggests that `items` is mistyped.
bool states_end(const Page& page, const Value& root, const Options& options) {
  if (!page.is_last) return false;
  const auto holds_anyway = holds_for(options.last_condition.get(), {}, "{}");
  if (holds_anyway && holds_anyway.value()) return false;
  std::vector<const Value*> arrays;
  collect_arrays(root, arrays);
  return std::ranges::all_of(arrays, [](const auto* array) { return array->size == 0; });
}

Result<void> read_items(Page& page, const Value& root, const Options& options) {
  if (!options.items_path && root.kind != Value::Kind::array) {
    if (!options.polls() || options.polls_all_pages()) return read_whole_json(page, root);
    return core::invalid_argument("polling the last page requires the option items, such as items=$.items, to tell new "
                                  "items from those already read");
  }
  const auto* items = options.items_path ? options.items_path->find(root) : &root;
  if ((!items || items->is_null()) && !options.items_optional && !states_end(page, root, options))
    return error_in_body("the response has no " + options.items +
                         " (if the API omits an empty array or sends null for it, add items_optional=yes)");
  if (!items || items->is_null()) return core::ok();
  if (items->kind != Value::Kind::array)
    return error_in_body(options.items + " is " + describe(*items) + ", not an array");
  formats::json::FeatureRow feature;
  const bool has_features = options.file.detect && root.kind == Value::Kind::object && items == root.find("features");
  for (std::string json; const auto& item : items->members()) {
    json.clear();
    FLEXI_TRY(append_json(json, item.value));
    page.add(has_features ? feature.of(json) : json);
    if (item.value.kind != Value::Kind::object) continue;
    for (const auto* name : {"id", "_id"})
      if (const auto id = item.value[name].text; !id.empty()) page.id_digest = runtime::murmur64(id, page.id_digest);
  }
  page.count_items();
  return core::ok();
}

/// Each value or line takes about a hundred bytes of memory, however short it is.
Result<void> check_density(std::string_view text, std::string_view separators, const Options& options) {
  constexpr std::int64_t kBytesPerValue = 8;
  const auto limit = std::max(options.max_page_bytes, Options::kDefaultPageBytes) / kBytesPerValue;
  std::int64_t count = 0;
  for (const char separator : separators) count += std::ssize(text) > limit ? std::ranges::count(text, separator) : 0;
  if (count <= limit) return core::ok();
  return core::with_code(core::kResponseTooLarge,
                         core::invalid_argument("the response has more than " + std::to_string(limit) +
                                                " values or lines (ask for smaller pages, or raise max_page_bytes)"));
}

/// With the option `detect`, finds the rows as in a file. The pages of a list might each lead to another guess.
/// @return whether it has read them
Result<bool> read_wrapped_items(Page& page, std::string_view text, const Options& options) {
  if (!options.file.detect || options.items_path || options.polls()) return false;
  const auto head = text.substr(0, formats::kHeadBytes);
  const auto wrapper = formats::json::Wrapper::of(head, formats::TextForm::of(head, {}));
  if (wrapper.lists.empty()) return false;
  const bool is_paged = !page.next.empty() || options.cursor_path || options.is_numbered();
  if (is_paged || wrapper.is_record || wrapper.lists.size() > 1) {
    const auto path = formats::json::path_text(wrapper.lists.front());
    page.findings
        .push_back({is_paged ? "pages-missed"_code : "json-wrapped"_code,
                    "the list " + path + " is not divided into rows",
                    "for a row for each of its items, add #items=" + path +
                        "; for a row for each response, add #detect=no (after another #option, write & for #)"});
    return false;
  }
  FLEXI_TRY(read_text(page, text, "json", {.detect = true}));
  page.findings.push_back(formats::json::guessed_list_note(wrapper.lists.front(), '#'));
  return true;
}

Result<void> read_json(Page& page, std::string_view text, const Options& options) {
  expressions::Arena arena;
  const auto root = expressions::parse_json(text, arena);
  if (!root) return core::invalid_argument("the response " + root.error().message);
  FLEXI_TRY(const bool is_unwrapped, read_wrapped_items(page, text, options));
  FLEXI_TRY(is_unwrapped ? core::ok() : read_items(page, root.value(), options));
  FLEXI_TRY(check_error_fields(page, root.value(), options, is_unwrapped));
  if (options.items_path) page.total = find_total(root.value());
  page.announces_next = !find_paging_field(root.value(), std::nullopt).empty();
  // Without a list, it may be the result of a health check.
  if (page.size && states_incomplete(root.value()))
    page.findings.push_back({"pages-missed"_code, "the API marks its results as incomplete", "narrow the search"});
  if (options.cursor_path && !page.is_last) return read_cursor(page, root.value(), options);
  if (lacks_paging(page, options)) note_single_page(page, find_paging_field(root.value(), page.size));
  return core::ok();
}

Result<void> read_body(Page& page, const Response& response, std::string_view url, const Options& options) {
  std::string decompressed, decoded;
  FLEXI_TRY(auto body, PageBody::of(response, url, options, decompressed));
  const auto* container = formats::container_format(body.format, {});
  const bool is_json = body.format == "json";
  if (is_json || (!container && body.format != "whole" && options.file.charset.empty())) {
    FLEXI_TRY(body.bytes, drivers::wire::body_text(body.bytes, response.header("content-type"), {},
                                                   static_cast<std::size_t>(options.max_page_bytes), decoded));
  }
  if (!container && body.format != "whole") {
    FLEXI_TRY(check_density(body.bytes, is_json ? ",[{" : "\r\n", options));
  }
  FLEXI_TRY(apply_conditions(page, response, body.bytes, options));
  if (container) return read_container(page, body.bytes, *container, options);
  if (body.format == "whole") {
    page.add(response.body);
    page.content_type = runtime::is_json(response.body) ? "" : response.header("content-type");
    page.size.reset();
    page.digest = page.records.front().digest;
    return core::ok();
  }
  return is_json ? read_json(page, body.bytes, options) : read_text(page, body.bytes, body.format, options.file);
}

}  // namespace

Result<Page> Page::parse(const Response& response, std::string_view url, const Options& options) {
  Page page{.etag = std::string(response.header("etag"))};
  if (!options.cursor_path && !options.is_numbered()) {
    FLEXI_TRY(page.next, next_link(response.header("link")));
  }
  FLEXI_TRY(runtime::trimmed(response.body).empty() ? read_blank_body(page, response, url, options)
                                                    : read_body(page, response, url, options));
  if (page.is_last) page.next.clear();
  const auto link = next_link(response.header("link"));
  const bool has_link = link && !link.value().empty();
  page.announces_next |= has_link;
  if (has_link && options.trusts_cursor && options.cursor_path && page.next.empty())
    note_single_page(page, "a Link header");
  if (lacks_paging(page, options) && page.size > 0u)
    note_single_page(page, find_paging_hint(response, url, *page.size));
  if (options.is_numbered() && !page.size)
    return core::invalid_argument("the items of a page cannot be counted: name their array, as in items=$.items");
  if (!page.next.empty() && options.cursor_param.empty()) {
    FLEXI_TRY(page.next, resolve_target(url, page.next, options));
  }
  return page;
}

void Page::add(std::string_view value, std::string_view defect) {
  records.push_back({.value = std::string(value), .defect = std::string(defect), .digest = runtime::murmur64(value)});
}

void Page::count_items() {
  size = records.size();
  digest = digest_of_first(records.size());
}

std::uint64_t Page::digest_of_first(std::size_t count) const {
  constexpr std::uint64_t kFactor = 0x9e3779b97f4a7c15;
  std::uint64_t sum = 0;
  for (const auto& item : std::span(records).first(std::min(count, records.size())))
    sum = (sum ^ (sum >> 32)) * kFactor + item.digest;
  return sum;
}

}  // namespace flexi::connectors::http
