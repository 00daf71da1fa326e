// SPDX-License-Identifier: Apache-2.0
#include "formats/guessed_charset.hpp"

#include <uchardet/uchardet.h>

#include <algorithm>
#include <utility>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats {

namespace {

bool is_ascii_byte(char byte) { return (byte & 0x80) == 0; }

/// uchardet also answers windows-1252 if it has recognised no language. Short Hungarian texts are such a case, whose ő
/// and ű would become õ and û.
bool may_be_hungarian(std::string_view head) {
  const auto is_only_in_windows = [](unsigned char byte) { return byte >= 0x80 && byte < 0xa0; };
  return head.find_first_of("\xd5\xdb\xf5\xfb") != head.npos && std::ranges::none_of(head, is_only_in_windows);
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
  const std::unique_ptr<uchardet, decltype(&uchardet_delete)> detector(uchardet_new(), uchardet_delete);
  uchardet_handle_data(detector.get(), head.data(), head.size());
  uchardet_data_end(detector.get());
  auto name = runtime::in_lower_case(uchardet_get_charset(detector.get()));
  if (name == kWesternCharset && may_be_hungarian(head)) return "windows-1250";
  if (name == "iso-8859-1" || name == "iso-8859-15") return std::string(kWesternCharset);
  return name == "utf-8" ? "" : name;
}

std::unique_ptr<RecordParser> with_charset_check(std::unique_ptr<RecordParser> csv) {
  return std::make_unique<CharsetCheck>(std::move(csv));
}

}  // namespace flexi::formats
