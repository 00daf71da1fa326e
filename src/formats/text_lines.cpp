// SPDX-License-Identifier: Apache-2.0
#include "formats/text_lines.hpp"

#include <fmt/format.h>

#include "formats/guessed_charset.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/charset.hpp"

namespace flexi::formats {

using runtime::Encoding;

namespace {

std::string plain_charset_name(std::string_view charset) {
  auto name = runtime::in_lower_case(charset);
  std::erase_if(name, [](char c) { return c == '-' || c == '_'; });
  return name;
}

}  // namespace

std::optional<Encoding> encoding_named(std::string_view charset) {
  const auto name = plain_charset_name(charset);
  if (name == "utf16" || name == "utf16le") return Encoding::utf16_le;
  if (name == "utf16be") return Encoding::utf16_be;
  return name == "utf8" ? std::optional(Encoding::utf8) : std::nullopt;
}

TextForm TextForm::of(std::string_view head, std::string charset) {
  TextForm form{.start = runtime::start_of_text(head), .charset = std::move(charset)};
  if (const auto named = encoding_named(form.charset)) {
    if (form.start.mark_bytes == 0) form.start.encoding = *named;
    form.charset.clear();
  }
  if (plain_charset_name(form.charset) == "macroman") form.charset = "macintosh";  // the name that iconv knows
  const auto unit = form.unit_bytes();
  std::size_t feeds = 0, lone_returns = 0, run = 0;
  for (std::size_t i = 0; i + unit <= head.size(); i += unit) {
    const auto c = form.unit_at(head, i);
    feeds += c == '\n';
    if (c != '\r' && c != '\n') lone_returns += run;
    run = c == '\r' ? run + 1 : 0;
  }
  if (lone_returns > feeds) form.line_end = '\r';
  return form;
}

std::size_t TextForm::find_line_end(std::string_view bytes, std::size_t from) const {
  for (auto at = bytes.find(line_end, from); at != bytes.npos; at = bytes.find(line_end, at + 1)) {
    if (start.encoding == Encoding::utf8) return at + 1;
    const auto unit = at - at % 2;  // the byte may be half of another character
    if (unit + 2 <= bytes.size() && unit_at(bytes, unit) == static_cast<unsigned>(line_end)) return unit + 2;
  }
  return bytes.npos;
}

std::optional<std::string_view> TextForm::decode(std::string_view bytes, std::string& buffer) const {
  const bool is_utf16 = start.encoding != Encoding::utf8;
  if (!is_utf16 && (charset.empty() || start.mark_bytes > 0)) return bytes;
  buffer.clear();
  const auto converted = runtime::append_as_utf8(buffer, bytes, is_utf16 ? charset_of(start.encoding) : charset);
  if (converted != bytes.size()) return std::nullopt;
  return buffer;
}

std::string TextForm::encoding_problem() const {
  if (start.encoding != Encoding::utf8) return "the text is not valid UTF-16";
  if (!charset.empty()) return "the text is not valid " + charset;
  if (!likely_charset.empty() && likely_charset != kWesternCharset)
    return fmt::format("the text is not valid UTF-8: save the file as UTF-8, or name its charset, which looks like "
                       "?charset={} (for a Western European language, use {})",
                       likely_charset, kWesternCharset);
  return "the text is not valid UTF-8: save the file as UTF-8, or name its charset, as in ?charset=windows-1252";
}

}  // namespace flexi::formats
