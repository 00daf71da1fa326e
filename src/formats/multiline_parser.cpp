// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include "formats/logs/multiline.hpp"

namespace flexi::formats {

namespace {

/// The lines of Java, Python, Go, .NET, Node.js and PHP traces that are not indented.
bool is_part_of_trace(std::string_view line) {
  constexpr std::string_view kStarts[] = {"Caused by:", "Traceback (",  "During handling of", "The above exception",
                                          "goroutine ", "Stack trace:", "created by ",        "[signal "};
  if (line.front() == ' ' || line.front() == '\t' || line == "}") return true;
  if (std::ranges::any_of(kStarts, [line](auto start) { return line.starts_with(start); })) return true;
  if (line.size() > 2 && line.front() == '#' && std::isdigit(static_cast<unsigned char>(line[1]))) return true;
  const auto word = line.substr(0, line.find_first_of(": "));
  const bool is_call = std::isalpha(static_cast<unsigned char>(line.front())) && line.ends_with(')') &&
                       word.contains('(') && word.find('.') < word.find('(');
  const bool names_exception =
      word.ends_with("Exception") || (word.ends_with("Error") && word != "Error") || word == "KeyboardInterrupt";
  return is_call || (names_exception && (word.size() == line.size() || line[word.size()] == ':'));
}

/// As in `shop.OutOfStock: sku 7`, or `StopIteration`.
bool starts_with_class_name(std::string_view line) {
  const auto is_in_name = [](unsigned char c) {
    return std::isalnum(c) || c == '_' || c == '.' || c == '<' || c == '>';
  };
  return std::ranges::all_of(line.substr(0, line.find(": ")), is_in_name);
}

bool starts_with_time(std::string_view line) {
  const auto start = line.substr(0, 40);
  for (auto at = start.find(':', 2); at != start.npos && at + 2 < start.size(); at = start.find(':', at + 1))
    if (std::ranges::all_of(std::array{start[at - 2], start[at - 1], start[at + 1], start[at + 2]},
                            [](unsigned char c) { return std::isdigit(c); }))
      return line.front() != ' ' && line.front() != '\t';
  return false;
}

class MultilineParser final : public RecordParser {
 public:
  MultilineParser(TextForm form, bool by_time) : lines_(make_line_parser(std::move(form))), by_time_(by_time) {}

  Parsed parse(std::string_view text, More more) override {
    while (entry_.bytes < text.size() && entry_.bytes < kMaxEntryBytes) {
      const auto line = lines_->parse(text.substr(entry_.bytes), more);
      if (line.bytes == 0) return more == More::coming ? Parsed() : finish();
      if (entry_.bytes == 0 && (line.value.empty() || !line.defect.empty())) return line;
      if (entry_.bytes > 0 && !continues(line)) return finish();
      if (entry_.bytes == 0) value_.clear();
      value_.append(line.value).push_back('\n');
      entry_lines_.add(line.value);
      entry_.bytes += line.bytes;
      entry_.line_ends += line.line_ends;
      entry_.unterminated = line.unterminated;
    }
    return more == More::coming && entry_.bytes < kMaxEntryBytes ? Parsed() : finish();
  }

  void reset() override { finish(); }

 private:
  bool continues(const Parsed& line) const {
    return line.defect.empty() && entry_lines_.continues_with(line.value, by_time_);
  }

  Parsed finish() {
    lines_->reset();
    entry_lines_ = {};
    entry_.value = std::string_view(value_).substr(0, entry_.bytes == 0 ? 0 : value_.find_last_not_of('\n') + 1);
    return std::exchange(entry_, {});
  }

  const std::unique_ptr<RecordParser> lines_;
  const bool by_time_;
  Parsed entry_;
  EntryLines entry_lines_;
  std::string value_;
};

}  // namespace

bool EntryLines::continues_with(std::string_view line, bool by_time) const {
  if (line.empty()) return true;
  if (by_time && starts_with_time(line)) return false;
  if (by_time && has_time_ == true) return true;
  return is_part_of_trace(line) || (awaits_exception_ && starts_with_class_name(line));
}

void EntryLines::add(std::string_view line) {
  if (!has_time_.has_value()) has_time_ = starts_with_time(line);
  if (!line.empty() && !line.starts_with(' ')) awaits_exception_ = line.ends_with("Traceback (most recent call last):");
}

std::unique_ptr<RecordParser> make_multiline_parser(TextForm form, bool by_time) {
  return std::make_unique<MultilineParser>(std::move(form), by_time);
}

}  // namespace flexi::formats
