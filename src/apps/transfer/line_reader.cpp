// SPDX-License-Identifier: Apache-2.0
#include "apps/transfer/line_reader.hpp"

#include <filesystem>

#include "apps/transfer/export_lines.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/charset.hpp"

namespace flexi::apps::transfer {

using core::Result;

namespace {

constexpr std::size_t kReadBytes = 256 * 1024;

}  // namespace

Result<std::unique_ptr<LineReader>> LineReader::open(const std::string& file) {
  std::error_code ec;
  if (!std::filesystem::exists(file, ec)) return core::not_found("there is no file " + file);
  const auto size = std::filesystem::file_size(file, ec);
  std::ifstream in(file, std::ios::binary);
  if (ec || !in) return core::unavailable("can't read " + file);
  return std::unique_ptr<LineReader>(new LineReader(std::move(in), size));
}

Result<std::optional<std::string_view>> LineReader::next() {
  for (;;) {
    FLEXI_TRY(const auto size, find_end());
    if (size == 0) return std::optional<std::string_view>();
    const auto begin = std::exchange(position_, position_ + size);
    offset_ += size;
    ++number_;
    auto line = std::string_view(buffer_).substr(begin, size);
    if (line.ends_with("\r\n")) {
      buffer_[begin + size - 2] = '\n';
      line.remove_suffix(1);
      edited_ = true;
    }
    if (!runtime::trimmed(line).empty()) return std::optional(line);
    edited_ = true;
  }
}

Result<std::size_t> LineReader::find_end() {
  std::size_t looked_at = position_;
  for (;;) {
    if (const auto end = buffer_.find('\n', looked_at); end != buffer_.npos) return end + 1 - position_;
    buffer_.erase(0, std::exchange(position_, 0));
    looked_at = buffer_.size();
    if (looked_at > kMaxLineBytes) return core::invalid_argument("the line is longer than " + std::to_string(kMaxLineBytes) + " bytes");
    FLEXI_TRY(const bool more, read_more());
    if (more) continue;
    if (buffer_.empty()) return std::size_t{0};
    buffer_ += '\n';
    edited_ = has_no_end_ = true;
  }
}

Result<bool> LineReader::read_more() {
  std::string bytes(kReadBytes, '\0');
  in_.read(bytes.data(), kReadBytes);
  bytes.resize(static_cast<std::size_t>(in_.gcount()));
  if (in_.bad()) return core::unavailable("the file can't be read");
  if (bytes.empty() && rest_.empty()) return false;
  if (!start_) {
    start_ = runtime::start_of_text(bytes);
    edited_ = start_->mark_bytes > 0;
    offset_ = start_->mark_bytes;
    bytes.erase(0, start_->mark_bytes);
    if (start_->encoding != runtime::Encoding::utf8) size_ /= 2;  // what is mostly ASCII takes half of it here
  }
  if (start_->encoding == runtime::Encoding::utf8) {
    buffer_ += bytes;
    return true;
  }
  const bool at_end = bytes.empty();
  rest_ += bytes;
  rest_.erase(0, runtime::append_as_utf8(buffer_, rest_, runtime::charset_of(start_->encoding)));
  edited_ = true;
  if (rest_.size() >= 4 || (at_end && !rest_.empty())) return core::invalid_argument("the file is UTF-16 only up to this line");
  return true;
}

}  // namespace flexi::apps::transfer
