// SPDX-License-Identifier: Apache-2.0
#include "formats/guessed_charset.hpp"

#include <algorithm>
#include <utility>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats {

namespace {

/// One character of Windows-1252, in lower case. From 0xA0, its code is that of Unicode.
struct WesternCharacter {
  char32_t code = ' ';

  static WesternCharacter at(std::string_view text, std::size_t index) {
    if (index >= text.size()) return {};
    const char32_t code = static_cast<unsigned char>(text[index]);
    const bool is_upper = (code >= 'A' && code <= 'Z') || (code >= U'À' && code <= U'Þ');
    return {is_upper ? code + 0x20 : code};
  }
  bool is_in(std::u32string_view set) const { return set.contains(code); }
  bool is_accented() const { return code >= U'ß' && code != U'÷'; }
  bool is_letter() const { return is_accented() || (code >= 'a' && code <= 'z'); }
};

/// The comments name what the same byte means in other code pages.
bool is_western_letter(WesternCharacter before, WesternCharacter c, WesternCharacter after) {
  if (!before.is_letter() && !after.is_letter()) return c.is_in(U"àéè") && before.code == ' ';
  if (after.is_accented() && !c.is_in(U"çñéä") && !after.is_in(U"çñßö")) return false;
  switch (c.code) {
    case U'ý':
    case U'þ':
    case U'ð':
    case U'ÿ': return false;  // ı, ş, ğ, я
    case U'ì':
    case U'ù': return !after.is_letter();                                                      // ě, ů
    case U'è': return before.is_letter() && !before.is_in(U"aeo") && !after.is_in(U"aeiouk");  // č
    case U'æ': return after.is_letter();                                                       // ć
    case U'ø': return !before.is_in(U"aeiou") && !after.is_in(U"aeiou");                       // ř
    case U'õ': return after.code == 'e';                                                       // ő
    case U'ã': return after.is_in(U"oe") || before.is_in(U"hmç");                              // ă
    case U'ñ': return after.is_in(U"aeiouáéíóú");                                              // ń
    default: return true;
  }
}

bool is_western_at(std::string_view text, std::size_t index) {
  const auto before = WesternCharacter::at(text, index - 1), c = WesternCharacter::at(text, index),
             after = WesternCharacter::at(text, index + 1);
  if (c.is_accented()) return is_western_letter(before, c, after);
  if (c.code == 0x92)  // an apostrophe, but í on a Mac
    return !after.is_in(U"aonz") || !WesternCharacter::at(text, index - 2).is_letter();
  if (c.code == 0x9C) return after.is_in(U"ui");                        // œ
  if (c.code == U'³') return before.code == 'm' && !after.is_letter();  // ł
  if (c.code == 0xA0) return true;
  if (c.code > 0xA0 && after.code > 0xA0 && !c.is_in(U"«¿¡")) return false;  // half of an East Asian character
  constexpr std::u32string_view kOpening = U"\x91\x93«¿¡µ°±©§", kClosing = U"\x80\x85\x94\x99»®²ºª°½¼¾¢£";
  if (c.is_in(kOpening) && !before.is_letter()) return true;
  if (c.is_in(kClosing) && !after.is_letter()) return true;
  return c.is_in(U"\x95\x96\x97·÷¥") && !before.is_letter() && !after.is_letter();
}

/// Whether a run of bytes beyond ASCII is UTF-8, or a word in another script.
bool contradicts_windows_1252(std::string_view text) {
  constexpr std::size_t kMaxAccentsInRun = 3;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto begin = at;
    std::size_t accents = 0;
    for (; at < text.size() && (text[at] & 0x80) != 0; ++at) accents += WesternCharacter::at(text, at).is_accented();
    if (accents > kMaxAccentsInRun || (at > begin && runtime::is_utf8(text.substr(begin, at - begin)))) return true;
  }
  return false;
}

class CharsetCheck final : public RecordParser {
 public:
  explicit CharsetCheck(std::unique_ptr<RecordParser> csv) : csv_(std::move(csv)) {}

  Parsed parse(std::string_view text, More more) override {
    auto parsed = csv_->parse(text, more);
    if (contradicts_windows_1252(text.substr(0, parsed.bytes))) {
      parsed.problem = parsed.defect =
          "the row has another encoding than the first rows: save the file as UTF-8, or "
          "name its charset, as in ?charset=windows-1252";
      parsed.is_fatal = true;
    } else if (!has_reported_ && !parsed.value.empty() && !parsed.guess) {
      parsed.guess = &note_;
      has_reported_ = true;
    }
    return parsed;
  }
  void reset() override { csv_->reset(); }
  std::string_view schema() const override { return csv_->schema(); }

 private:
  const std::unique_ptr<RecordParser> csv_;
  const core::Diagnostic note_{"charset-guessed"_code, "it is not UTF-8, and is read as windows-1252",
                               "if letters are wrong, add ?charset=NAME"};
  bool has_reported_ = false;
};

}  // namespace

bool is_unmarked_legacy_text(std::string_view head, const TextForm& form) {
  while (!head.empty() && (head.back() & 0x80) != 0) head.remove_suffix(1);
  return form.start.mark_bytes == 0 && form.unit_bytes() == 1 && !runtime::is_utf8(head);
}

bool is_mac_roman(std::string_view charset) {
  auto name = runtime::in_lower_case(charset);
  std::erase_if(name, [](char c) { return c == '-' || c == '_'; });
  return name == "macintosh" || name == "macroman";
}

bool looks_like_windows_1252(std::string_view head) {
  constexpr std::size_t kUsualPerOddity = 50;
  std::size_t usual = 0, odd = 0;
  for (std::size_t i = 0; i < head.size(); ++i)
    if ((head[i] & 0x80) != 0) ++(is_western_at(head, i) ? usual : odd);
  return usual >= odd * kUsualPerOddity && !contradicts_windows_1252(head);
}

std::unique_ptr<RecordParser> with_charset_check(std::unique_ptr<RecordParser> csv) {
  return std::make_unique<CharsetCheck>(std::move(csv));
}

}  // namespace flexi::formats
