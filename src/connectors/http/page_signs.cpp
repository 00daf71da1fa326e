// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/page_signs.hpp"

#include <algorithm>
#include <charconv>
#include <functional>
#include <initializer_list>

#include "runtime/config/typed_values.hpp"
#include "runtime/url/query.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::connectors::http {

using expressions::Value;

namespace {

bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, word) > 0;
}

bool is_filled(const Value& value) {
  if (value.is_container()) return std::ranges::any_of(value.members(), is_filled, &expressions::Member::value);
  return !value.is_null() && !is_among(value.text, {"", "false", "0"});
}

bool means_success(const Value& value) { return is_among(plain_word(value.text), {"ok", "success", "none", "200"}); }

std::size_t count_in(std::string_view text) {
  std::size_t count = 0;
  std::from_chars(text.data(), text.data() + text.size(), count);
  return count;
}

using FieldTest = std::function<bool(std::string_view word, const Value& value)>;

/// Does not look into arrays.
std::string find_field(const Value& object, const std::string& path, const FieldTest& test) {
  if (object.kind != Value::Kind::object) return {};
  for (const auto& [name, literal, value] : object.members()) {
    auto field = path + "." + std::string(name);
    if (test(plain_word(name), value)) return field;
    if (auto found = find_field(value, field, test); !found.empty()) return found;
  }
  return {};
}

/// None: it is no such flag.
std::optional<bool> says_more(std::string_view word, const Value& value) {
  if (value.kind != Value::Kind::boolean) return std::nullopt;
  if (is_among(word, {"hasmore", "hasnext", "hasnextpage", "more", "morerecords", "moreresults",
                      "moreitemsincollection", "istruncated"}))
    return value.text == "true";
  if (is_among(word, {"islast", "islastpage", "lastpage", "last", "endofstream"})) return value.text == "false";
  return std::nullopt;
}

bool names_next_page(std::string_view word) {
  return is_among(word, {"next", "nexturl", "nexturi", "nexthref", "nexttoken", "nextoffset", "nextmarker",
                         "nextrecordsurl", "scrollid", "scrollparam", "lastevaluatedkey"}) ||
         word.starts_with("nextpage") || word.starts_with("nextcursor") || word.ends_with("nextlink") ||
         word.contains("continuation");
}

bool is_next_relation(const expressions::Member& link) {
  return link.value.kind == Value::Kind::object &&
         (link.value["rel"].text == "next" || link.value["relation"].text == "next");
}

std::size_t total_in(std::string_view word, const Value& value) {
  if (!is_among(word,
                {"total", "count", "totalcount", "totalresults", "totalitems", "totalsize", "totalrecords", "totalrows",
                 "totalentries", "totalelements", "totalhits", "nbhits", "numfound", "@odata.count"}))
    return 0;
  return count_in(value.kind == Value::Kind::object ? value["value"].text : value.text);
}

/// These names mean something only beside a list.
bool continues_list(std::string_view word, const Value& value, std::size_t size) {
  if (is_among(word, {"pages", "totalpages", "pagecount", "lastpage", "nbpages", "numpages"}))
    return count_in(value.text) > 1;
  if (total_in(word, value) > size) return true;
  if (word == "link" || word == "links") return std::ranges::any_of(value.members(), is_next_relation);
  if (word == "offset") return value.kind == Value::Kind::string && is_filled(value);
  return is_filled(value) && is_among(word, {"cursor", "endcursor", "after", "aftercursor", "afterurl", "continue",
                                             "marker", "bookmark", "pagetoken", "paginationtoken"});
}

/// Stricter than for a page, because within an item, a "total" may be a price and a "next" may be anything.
bool continues_embedded_list(std::string_view word, const Value& value, std::size_t size, bool has_page_size) {
  if (says_more(word, value) == true) return value.text == "true" || has_page_size;
  if (is_among(word, {"pageinfo", "paging", "pagination"})) return !find_paging_field(value, size).empty();
  if (word == "next") return value.text.find('?') != value.text.npos;
  if (names_next_page(word)) return is_filled(value);
  return total_in(word, value) > size && (has_page_size || is_among(word, {"totalcount", "totalresults"}));
}

}  // namespace

std::string plain_word(std::string_view name) {
  auto word = runtime::in_lower_case(name);
  std::erase_if(word, [](char c) { return c == '_' || c == '-' || c == ' '; });
  return word;
}

bool states_error(const Value& root) {
  return std::ranges::any_of(root.members(), [](const expressions::Member& member) {
    const auto word = plain_word(member.name);
    const auto& value = member.value;
    if (word == "ok" || word == "success") return value.text == "false";
    if (is_among(word, {"status", "stat", "result", "type", "object"}))
      return is_among(plain_word(value.text), {"error", "fail", "failed", "failure"});
    return is_among(word, {"error", "errors", "errormessage", "errormessages", "errormsg", "errorcode", "errcode",
                           "fault", "exception"}) &&
           is_filled(value) && !means_success(value);
  });
}

bool states_excuse(const Value& root) {
  bool has_text = false;
  for (const auto& [name, literal, value] : root.members()) {
    const auto word = plain_word(name), text = runtime::in_lower_case(value.text);
    if ((word == "ok" || word == "success") && text == "true") return false;
    if (is_among(word, {"status", "code", "message", "msg"}) && means_success(value)) return false;
    const auto begins_text = [&text](const char* start) { return text.starts_with(start); };
    const auto endings = {"no more", "no result", "no data", "no item", "no record"};
    has_text |= is_among(word, {"message", "msg", "detail", "note", "information"}) && is_filled(value) &&
                std::ranges::none_of(endings, begins_text);
  }
  return has_text;
}

std::size_t find_total(const Value& root) {
  std::size_t total = 0;
  find_field(root, "$", [&total](auto word, auto& value) {
    if (const auto count = total_in(word, value); count > 0 && (total == 0 || word != "count")) total = count;
    return total > 0 && word != "count" && total_in(word, value) > 0;  // a count may be that of this page
  });
  return total;
}

bool states_incomplete(const Value& root) {
  if (root.kind != Value::Kind::object) return false;
  const auto is_set = [&root](const char* flag) { return root[flag].text == "true"; };
  const auto flags = {"incomplete_results", "incompleteSearch", "timed_out", "terminated_early"};
  return std::ranges::any_of(flags, is_set) || root["request_status"]["type"].text == "incomplete" ||
         is_filled(root["_shards"]["failed"]);
}

std::string find_more_flag(const Value& root) {
  return find_field(root, "$", [](auto word, auto& value) { return says_more(word, value) == true; });
}

std::string find_paging_field(const Value& root, std::optional<std::size_t> size) {
  const bool denies_more =
      !find_field(root, "$", [](auto word, auto& value) { return says_more(word, value) == false; }).empty();
  if (denies_more) return find_more_flag(root);
  return find_field(root, "$", [size](auto word, auto& value) {
    return says_more(word, value) == true || (names_next_page(word) && is_filled(value)) ||
           (size > 0u && continues_list(word, value, *size));
  });
}

std::string find_paging_hint(const drivers::http::Response& response, std::string_view url, std::size_t size) {
  bool is_whole = false;
  for (const auto& [name, text] : response.headers) {
    std::string_view rest = name;
    for (const std::string_view prefix : {"x-", "wp-", "pagination-"})
      if (rest.starts_with(prefix)) rest.remove_prefix(prefix.size());
    const auto word = plain_word(rest);
    if ((names_next_page(word) && !text.empty()) || continues_list(word, Value::string(text), size))
      return "the header " + name;
    is_whole |= word.starts_with("total") && total_in(word, Value::string(text)) == size;
  }
  if (const auto range = response.header("content-range");
      !range.starts_with("bytes") && count_in(range.substr(range.find('/') + 1)) > size)
    return "the header content-range";
  if (is_whole) return {};
  auto query = runtime::split_url(url).query;
  while (const auto parameter = runtime::take_parameter(query))
    if (size > 1 && count_in(parameter->value) == size &&
        is_among(plain_word(parameter->name), {"limit", "$limit", "$top", "perpage", "pagesize", "maxresults", "size"}))
      return "as many items as " + std::string(parameter->name) + " allows";
  return {};
}

std::string find_embedded_paging(const Value& owner, std::string_view list, bool is_item) {
  const auto is_array = [](const expressions::Member& member) { return member.value.kind == Value::Kind::array; };
  const auto is_page_size = [](const expressions::Member& member) {
    return is_among(plain_word(member.name), {"startat", "maxresults", "offset", "perpage", "pagesize"});
  };
  const bool is_only_list = std::ranges::count_if(owner.members(), is_array) == 1;
  const bool has_page_size = std::ranges::any_of(owner.members(), is_page_size);
  const auto own = plain_word(list);
  for (const auto& [name, literal, value] : owner.members()) {
    auto word = plain_word(name);
    // As in lines_has_more, hasMoreLines or lines@odata.nextLink.
    const bool names_list = word.starts_with(own) || word.ends_with(own);
    if (names_list) word.erase(word.find(own), own.size());
    const bool concerns_list = names_list || !is_item || (is_only_list && word == "hasmore");
    if (concerns_list && continues_embedded_list(word, value, owner[list].size, has_page_size))
      return std::string(name);
  }
  return {};
}

}  // namespace flexi::connectors::http
