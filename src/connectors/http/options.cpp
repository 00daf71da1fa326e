// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/options.hpp"

#include "expressions/lexer.hpp"
#include "formats/record_parser.hpp"

namespace flexi::connectors::http {

namespace {

core::Result<std::optional<expressions::Path>> field_of_option(const std::string& option, const std::string& text) {
  if (text.empty()) return std::nullopt;
  const auto tokens = expressions::tokenize(text);
  if (!tokens || tokens.value().size() != 2 || tokens.value().front().kind != expressions::Token::Kind::field)
    return core::invalid_argument("option " + option + " must be a field, such as $." + option +
                                  " (in a shell, put the address in single quotes)");
  return std::optional(tokens.value().front().path);
}

}  // namespace

void Options::describe(runtime::OptionVisitor& v) {
  v.field("every", every, "The pause between polls; 0: read once",
          {.least_bare = 1000, .least = 0, .most = std::chrono::days(31)});
  v.field("poll", poll,
          "Where a poll starts: at the first page, or at the last one read; auto is last with cursor_param",
          {.one_of = "auto, first, last"});
  v.field("items", items,
          "The array whose elements are the messages, such as $.items; by default a JSON object is one message");
  v.field("items_optional", items_optional, "A page without that array is empty, instead of an error");
  v.field("format", format,
          "The format of a page; auto goes by its content type or extension, and whole makes it one message",
          {.one_of = "auto, json, jsonl, csv, tsv, lines, whole"});
  v.field(
      "cursor", cursor,
      "The field with the next page's URL or, with cursor_param, its cursor; by default the Link header is followed");
  v.field("cursor_param", cursor_param, "The query parameter that takes the cursor");
  v.field("page_param", page_param,
          "The query parameter that takes the page number; it starts at its value in the address, or else at 0 or 1, "
          "as the API counts");
  v.field("offset_param", offset_param, "The query parameter that takes the number of items to skip");
  v.field("max_empty_pages", max_empty_pages,
          "Stop after this many empty pages in a row, although they name a next one", {.least = 1, .most = 1'000'000});
  v.field("max_page_bytes", max_page_bytes, "The largest response, after decompression",
          {.least = 1024, .most = std::int64_t{formats::kMaxRecordBytes}});
}

core::Result<void> Options::compile() {
  FLEXI_TRY(items_path, field_of_option("items", items));
  FLEXI_TRY(cursor_path, field_of_option("cursor", cursor));
  if (!cursor.empty() + !page_param.empty() + !offset_param.empty() > 1)
    return core::invalid_argument("set only one of cursor, page_param and offset_param");
  if (!cursor_param.empty() && cursor.empty())
    return core::invalid_argument("option cursor_param requires cursor, the field that has its value");
  if ((items_path || cursor_path) && format != "auto" && format != "json")
    return core::invalid_argument("options items and cursor require format=json");
  if (poll != "auto" && !polls()) return core::invalid_argument("option poll requires every");
  return core::ok();
}

}  // namespace flexi::connectors::http
