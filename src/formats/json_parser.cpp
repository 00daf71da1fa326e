// SPDX-License-Identifier: Apache-2.0
// Finds the boundaries of JSON values by their brackets and quotes, so that an array of any size is read one element at a time.
// Each value is then validated, and its line breaks are removed.

#include "formats/line_format.hpp"
#include "formats/record_parser.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats {

namespace {

bool is_json_space(unsigned c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; }

class JsonParser final : public RecordParser {
 public:
  JsonParser(TextForm form, std::string_view head, bool resumes) : form_(std::move(form)), unit_(form_.unit_bytes()) {
    auto at = form_.start.mark_bytes;
    while (at + unit_ <= head.size() && is_json_space(form_.unit_at(head, at))) at += unit_;
    has_arrays_ = at + unit_ <= head.size() && form_.unit_at(head, at) == '[';
    in_array_ = has_arrays_ && resumes;
  }

  Parsed parse(std::string_view text, More more) override {
    if (scan_.position == 0)
      if (const auto skipped = skip_separators(text); skipped.bytes > 0) return skipped;
    const bool complete = scan(text);
    if (!complete && more != More::none) return {};
    Parsed parsed{.bytes = complete ? scan_.position : text.size(), .line_ends = scan_.line_ends, .unterminated = !complete};
    reset();
    parsed.value = text.substr(0, parsed.bytes);
    const auto json = form_.decode(parsed.value, decoded_);
    if (!json || !runtime::is_utf8(*json)) parsed.defect = defect_ = form_.encoding_problem();
    else if (!runtime::is_json(*json)) parsed.defect = complete ? "the value is not valid JSON" : "the JSON value is not closed";
    if (json) parsed.value = *json;
    if (parsed.defect.empty() && has_line_break(parsed.value)) {
      one_line_.clear();
      append_without_whitespace(one_line_, parsed.value);
      parsed.value = one_line_;
    }
    return parsed;
  }

  void reset() override { scan_ = {}; }
  std::string_view missing_end() const override { return in_array_ ? "the JSON array is not closed" : ""; }

 private:
  struct Scan {
    std::size_t position = 0, depth = 0;
    std::uint64_t line_ends = 0;
    bool in_string = false, escaped = false;
  };

  Parsed skip_separators(std::string_view text) {
    constexpr unsigned kRecordSeparator = 0x1e;  // RFC 7464
    Parsed skipped;
    for (; skipped.bytes + unit_ <= text.size(); skipped.bytes += unit_) {
      const auto c = form_.unit_at(text, skipped.bytes);
      if (has_arrays_ && c == (in_array_ ? ']' : '[')) in_array_ = !in_array_;
      else if (!is_json_space(c) && c != ',' && c != kRecordSeparator) break;
      skipped.line_ends += c == static_cast<unsigned>(form_.line_end);
    }
    return skipped;
  }

  /// @return whether the value ends at scan_.position
  bool scan(std::string_view text) {
    auto& [position, depth, line_ends, in_string, escaped] = scan_;
    while (position + unit_ <= text.size()) {
      const auto c = form_.unit_at(text, position);
      const bool opens = c == '{' || c == '[', closes = c == '}' || c == ']';
      if (!in_string && depth == 0 && position > 0 && (opens || closes || c == ',' || is_json_space(c))) return true;
      position += unit_;
      line_ends += c == static_cast<unsigned>(form_.line_end);
      if (in_string) {
        // A string cannot contain a line break, so a missing quote spoils only its own value.
        in_string = c != '\n' && (escaped || c != '"');
        escaped = in_string && !escaped && c == '\\';
        if (!in_string && depth == 0) return true;
      } else if (c == '"') {
        in_string = true;
      } else if (opens) {
        ++depth;
      } else if (closes && (depth == 0 || --depth == 0)) {
        return true;
      }
    }
    return false;
  }

  const TextForm form_;
  const std::size_t unit_;
  bool has_arrays_ = false, in_array_ = false;
  Scan scan_;
  std::string decoded_, one_line_, defect_;
};

}  // namespace

std::unique_ptr<RecordParser> make_json_parser(TextForm form, std::string_view head, bool resumes) {
  return std::make_unique<JsonParser>(std::move(form), head, resumes);
}

}  // namespace flexi::formats
