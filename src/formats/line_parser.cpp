// SPDX-License-Identifier: Apache-2.0
#include "formats/record_parser.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats {

namespace {

class LineParser final : public RecordParser {
 public:
  explicit LineParser(TextForm form) : form_(std::move(form)), encoding_problem_(form_.encoding_problem()) {}

  Parsed parse(std::string_view text, More more) override {
    const auto end = form_.find_line_end(text, searched_);
    const bool unterminated = end == text.npos;
    if (unterminated && more != More::none) {
      searched_ = text.size() - text.size() % form_.unit_bytes();
      return {};
    }
    searched_ = 0;
    const auto raw = text.substr(0, end);
    Parsed parsed{.bytes = raw.size(), .line_ends = unterminated ? 0U : 1U, .value = raw, .unterminated = unterminated};
    if (const auto line = form_.decode(raw, decoded_)) parsed.value = form_.without_line_end(*line);
    else parsed.defect = encoding_problem_;
    if (unterminated && parsed.value.starts_with("{\"") && !parsed.value.ends_with('}') &&
        !runtime::is_json(parsed.value))
      parsed.defect = "the JSON object is not closed";
    return parsed;
  }

  void reset() override { searched_ = 0; }

 private:
  const TextForm form_;
  const std::string encoding_problem_;
  std::size_t searched_ = 0;
  std::string decoded_;
};

}  // namespace

std::unique_ptr<RecordParser> make_line_parser(TextForm form) { return std::make_unique<LineParser>(std::move(form)); }

}  // namespace flexi::formats
