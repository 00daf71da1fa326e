// SPDX-License-Identifier: Apache-2.0
#include "formats/guessed_charset.hpp"

#include <re2/re2.h>
#include <uchardet/uchardet.h>

#include <algorithm>
#include <utility>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/charset.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats {

namespace {

bool is_ascii_byte(char byte) { return (byte & 0x80) == 0; }

/// ISO 8859 has control characters there.
bool has_bytes_of_windows(std::string_view head) {
  return std::ranges::any_of(head, [](unsigned char byte) { return byte >= 0x80 && byte < 0xa0; });
}

std::string ask_uchardet(std::string_view head) {
  const std::unique_ptr<uchardet, decltype(&uchardet_delete)> detector(uchardet_new(), uchardet_delete);
  uchardet_handle_data(detector.get(), head.data(), head.size());
  uchardet_data_end(detector.get());
  return runtime::in_lower_case(uchardet_get_charset(detector.get()));
}

/// uchardet takes a text with few accents for Western, but these letters would then be garbled without an error.
std::string_view checked_western(std::string_view head, bool has_language) {
  static const RE2 kPolish(R"(\pL[\xa3\xa5\xaf\xb3\xb9\xba\xbf][a-z])", RE2::Latin1);  // ł as ³, and the like
  const bool may_be_hungarian = !has_language && head.find_first_of("\xd5\xdb\xf5\xfb") != head.npos;  // ő and ű
  if (may_be_hungarian || RE2::PartialMatch({head.data(), head.size()}, kPolish)) return "windows-1250";
  return head.find_first_of("\xd0\xdd\xde\xf0\xfd\xfe") != head.npos ? "windows-1254" : kWesternCharset;  // ğ, ı and ş
}

class CharsetCheck final : public RecordParser {
 public:
  explicit CharsetCheck(std::unique_ptr<RecordParser> csv) : csv_(std::move(csv)) {}

  Parsed parse(std::string_view text, More more) override {
    auto parsed = csv_->parse(text, more);
    const auto row = text.substr(0, parsed.bytes);
    if (!std::ranges::all_of(row, is_ascii_byte) && runtime::is_utf8(row)) {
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

std::string guess_charset(std::string_view head, const TextForm& form) {
  while (!head.empty() && !is_ascii_byte(head.back())) head.remove_suffix(1);
  if (form.start.mark_bytes > 0 || form.unit_bytes() > 1 || runtime::is_utf8(head)) return {};
  auto name = ask_uchardet(head);
  const bool is_windows = has_bytes_of_windows(head);
  // Without such bytes, windows-1252 is its answer for a language that it has not recognised.
  if (name == kWesternCharset || name == "iso-8859-1" || name == "iso-8859-15")
    return std::string(checked_western(head, is_windows || name != kWesternCharset));
  if (is_windows && name == "iso-8859-2") name = "windows-1250";
  if (is_windows && name == "iso-8859-9") name = "windows-1254";
  if (name.empty() || name == "utf-8") return {};
  const auto guessed = runtime::to_utf8(head, name), western = runtime::to_utf8(head, kWesternCharset);
  return guessed && western && guessed.value() == western.value() ? std::string(kWesternCharset) : name;
}

std::unique_ptr<RecordParser> with_charset_check(std::unique_ptr<RecordParser> csv) {
  return std::make_unique<CharsetCheck>(std::move(csv));
}

}  // namespace flexi::formats
