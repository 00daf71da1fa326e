// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/line_cutter.hpp"

#include <algorithm>

namespace flexi::connectors::file {

using runtime::Encoding;

TextForm TextForm::of(std::string_view head, bool whole) {
  TextForm form{.start = runtime::start_of_text(head)};
  if (!whole) return form;
  std::string decoded;
  if (form.start.encoding != Encoding::utf8) runtime::append_utf16(decoded, head.substr(form.start.mark_bytes), form.start.encoding), head = decoded;
  // Spreadsheets of old Macs, and some of today's that save for them.
  std::size_t feeds = 0, lone_returns = 0;
  for (std::size_t i = 0; i < head.size(); ++i) {
    if (head[i] == '\n') ++feeds;
    if (head[i] == '\r' && i + 1 < head.size() && head[i + 1] != '\n') ++lone_returns;
  }
  if (lone_returns > feeds) form.end = '\r';
  return form;
}

LineCutter::LineCutter(TextForm form, std::int64_t offset) : form_(form), mark_left_(offset == 0 ? form.start.mark_bytes : 0), offset_(offset) {}

void LineCutter::add(std::string_view bytes) {
  text_.erase(0, begin_);
  searched_ -= begin_;
  line_ = begin_ = 0;
  const auto mark = std::min(mark_left_, bytes.size());
  mark_left_ -= mark;
  offset_ += static_cast<std::int64_t>(mark);
  bytes.remove_prefix(mark);
  if (text_.empty() && form_.start.encoding == Encoding::utf8) {
    const auto zeros = std::min(bytes.find_first_not_of('\0'), bytes.size());
    offset_ += static_cast<std::int64_t>(zeros);
    bytes.remove_prefix(zeros);
  }
  text_.append(bytes);
}

/// @return behind the end of the next line; npos: it is not there yet
std::size_t LineCutter::find_end() const {
  const auto encoding = form_.start.encoding;
  for (auto at = text_.find(form_.end, searched_); at != text_.npos; at = text_.find(form_.end, at + 1)) {
    if (encoding == Encoding::utf8) return at + 1;
    // Its two bytes, not the half of another character.
    const bool first = (at - begin_) % 2 == 0;
    if (encoding == Encoding::utf16_le && first && at + 1 < text_.size() && text_[at + 1] == '\0') return at + 2;
    if (encoding == Encoding::utf16_be && !first && text_[at - 1] == '\0') return at + 1;
  }
  return text_.npos;
}

core::Result<bool> LineCutter::next(std::string_view& line, bool ended) {
  auto end = find_end();
  const bool has_end = end != text_.npos;
  if (!has_end) {
    const std::size_t half = form_.start.encoding == Encoding::utf8 ? 0 : 1;  // of a character that is not there yet
    searched_ = std::max(begin_ + half, text_.size()) - half;
    if (text_.size() - begin_ > kMostBytes) return core::invalid_argument("has a line of more than 64 MiB at byte " + std::to_string(offset_));
    if (!ended || begin_ == text_.size()) return false;
    end = text_.size();
  }
  const auto at = offset_;
  line_ = begin_;
  begin_ = searched_ = end;
  offset_ += static_cast<std::int64_t>(end - line_);
  if (form_.start.encoding == Encoding::utf8) {
    line = raw().substr(std::min(raw().find_first_not_of('\0'), raw().size()));
  } else {
    decoded_.clear();
    if (runtime::append_utf16(decoded_, raw(), form_.start.encoding) != raw().size())
      return core::invalid_argument("is UTF-16, but not in the line at byte " + std::to_string(at));
    line = decoded_;
  }
  if (has_end && line.ends_with(form_.end)) line.remove_suffix(1);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return true;
}

}  // namespace flexi::connectors::file
