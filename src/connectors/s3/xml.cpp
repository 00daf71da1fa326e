// SPDX-License-Identifier: Apache-2.0
#include "connectors/s3/xml.hpp"

#include <charconv>
#include <chrono>
#include <optional>
#include <utility>

#include "core/timestamp.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::connectors::s3 {

namespace {

/// Removes everything up to the end of the next such element.
/// @return its content
std::optional<std::string_view> take_element(std::string_view& xml, std::string_view name) {
  const auto open = "<" + std::string(name) + ">", close = "</" + open.substr(1);
  const auto begin = xml.find(open), end = xml.find(close, begin);
  if (end == xml.npos) return std::nullopt;
  const auto content = xml.substr(begin + open.size(), end - begin - open.size());
  xml.remove_prefix(end + close.size());
  return content;
}

std::optional<std::uint64_t> whole_number(std::string_view text, int base = 10) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

/// @param name between & and ;
std::optional<std::uint64_t> code_point_of(std::string_view name) {
  constexpr std::pair<std::string_view, unsigned> kEntities[] = {
      {"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}};
  for (const auto& [entity, code] : kEntities)
    if (entity == name) return code;
  if (name.starts_with("#x")) return whole_number(name.substr(2), 16);
  return name.starts_with('#') ? whole_number(name.substr(1)) : std::nullopt;
}

void append_code_point(std::string& out, std::uint64_t code) {
  constexpr unsigned kLeadBits[] = {0, 0xc0, 0xe0, 0xf0};
  int following = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
  out += static_cast<char>(kLeadBits[following] | code >> 6 * following);
  while (following-- > 0) out += static_cast<char>(0x80 | (code >> 6 * following & 0x3f));
}

}  // namespace

std::string element_text(std::string_view xml, std::string_view name) {
  constexpr std::size_t kMaxReferenceBytes = 10;
  std::string out;
  for (auto text = take_element(xml, name).value_or(""); !text.empty();) {
    const auto end = text.front() == '&' ? text.substr(0, kMaxReferenceBytes).find(';') : text.npos;
    const auto code = end == text.npos ? std::nullopt : code_point_of(text.substr(1, end - 1));
    if (code) append_code_point(out, *code);
    else out += text.front();
    text.remove_prefix(code ? end + 1 : 1);
  }
  return out;
}

std::string unquoted_etag(std::string_view etag) {
  std::string text(etag);
  std::erase(text, '"');
  return text;
}

core::Result<ListingPage> parse_listing(std::string_view xml) {
  const auto is_truncated = element_text(xml, "IsTruncated");
  if (xml.rfind("</ListBucketResult>") == xml.npos || (is_truncated != "true" && is_truncated != "false"))
    return core::unavailable("the answer is not a complete listing: check that the endpoint is an S3 server");
  ListingPage page{.next = is_truncated == "true" ? element_text(xml, "NextContinuationToken") : ""};
  if (is_truncated == "true" && page.next.empty())
    return core::unavailable("the listing has no continuation token: the server must support ListObjectsV2");
  const bool is_encoded = element_text(xml, "EncodingType") == "url";
  while (const auto entry = take_element(xml, "Contents")) {
    const auto key = element_text(*entry, "Key");
    const auto modified = core::parse_rfc3339(element_text(*entry, "LastModified"));
    const auto bytes = whole_number(element_text(*entry, "Size"));
    if (key.empty() || !modified || !bytes)
      return core::unavailable("the listing has an object without a valid key, time or size");
    page.objects.push_back({.key = is_encoded ? runtime::form_decode(key) : key,
                            .etag = unquoted_etag(element_text(*entry, "ETag")),
                            .modified =
                                std::chrono::floor<std::chrono::seconds>(modified.value().time_since_epoch()).count(),
                            .bytes = *bytes});
  }
  return page;
}

}  // namespace flexi::connectors::s3
