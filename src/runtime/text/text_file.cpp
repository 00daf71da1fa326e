// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/text_file.hpp"

#include <string.h>
#include <unistr.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fstream>

#include "runtime/text/charset.hpp"

namespace flexi::runtime {

namespace {

constexpr std::size_t kReadBytes = 64 * 1024, kMaxSecretBytes = 64 * 1024;
constexpr std::string_view kBlanks = " \t\r\n\f\v";

const std::uint8_t* bytes_of(std::string_view text) { return reinterpret_cast<const std::uint8_t*>(text.data()); }

std::string hex(char byte) {
  static constexpr char kHex[] = "0123456789ABCDEF";
  const auto value = static_cast<unsigned char>(byte);
  return {'0', 'x', kHex[value >> 4], kHex[value & 15]};
}

core::Result<std::string> read_bytes(const std::string& named, std::size_t max_bytes) {
  const auto file = expand_home(named);
  errno = 0;
  std::ifstream in(file, std::ios::binary);
  std::string bytes;
  for (std::size_t size = 0; in && size <= max_bytes; size = bytes.size()) {
    bytes.resize(size + kReadBytes);
    in.read(bytes.data() + size, kReadBytes);
    bytes.resize(size + static_cast<std::size_t>(in.gcount()));
  }
  if (!in.is_open() || in.bad())
    return core::unavailable(file + " can't be read: " + ::strerror(errno != 0 ? errno : EIO));
  if (bytes.size() > max_bytes)
    return core::invalid_argument(file + " is larger than " + std::to_string(max_bytes) + " bytes");
  return bytes;
}

/// Nearly any bytes at random can be read as UTF-16, but hardly as letters that people type.
bool is_typed(std::string_view utf8) {
  return std::count_if(utf8.begin(), utf8.end(), [](unsigned char c) { return c >= 0x20 && c < 0x7f; }) * 2 >
         static_cast<std::ptrdiff_t>(utf8.size());
}

core::Result<std::string> without_mark(std::string bytes, OtherBytes others) {
  const auto start = start_of_text(bytes);
  if (start.encoding != Encoding::utf8) {
    std::string text;
    const auto whole =
        start.mark_bytes +
        append_as_utf8(text, std::string_view(bytes).substr(start.mark_bytes), charset_of(start.encoding));
    if (whole == bytes.size()) return text;
    return core::invalid_argument(place_in(text, text.size()) + ": the text is UTF-16 up to here, and " +
                                  hex(bytes[whole]) + " is not valid in it: save it as UTF-8");
  }
  bytes.erase(0, start.mark_bytes);
  const auto* wrong = others == OtherBytes::keep ? nullptr : ::u8_check(bytes_of(bytes), bytes.size());
  if (!wrong) return bytes;
  const auto at = static_cast<std::size_t>(wrong - bytes_of(bytes));
  return core::invalid_argument(place_in(bytes, at) + ": the byte " + hex(bytes[at]) +
                                " is not valid UTF-8: save the text as UTF-8");
}

std::string_view without_ends(std::string_view text, std::string_view before, std::string_view behind) {
  text.remove_prefix(std::min(text.find_first_not_of(before), text.size()));
  return text.substr(0, text.find_last_not_of(behind) + 1);
}

}  // namespace

TextStart start_of_text(std::string_view bytes) {
  if (bytes.starts_with("\xEF\xBB\xBF")) return {Encoding::utf8, 3};
  if (bytes.starts_with("\xFF\xFE")) return {Encoding::utf16_le, 2};
  if (bytes.starts_with("\xFE\xFF")) return {Encoding::utf16_be, 2};
  if (bytes.size() < 2 || (bytes[0] == '\0') == (bytes[1] == '\0')) return {};
  return {bytes[1] == '\0' ? Encoding::utf16_le : Encoding::utf16_be, 0};
}

std::string_view charset_of(Encoding encoding) {
  if (encoding == Encoding::utf8) return "utf-8";
  return encoding == Encoding::utf16_le ? "utf-16le" : "utf-16be";
}

core::Result<std::string> decode_text(std::string bytes, OtherBytes others) {
  FLEXI_TRY(auto text, without_mark(std::move(bytes), others));
  if (!text.contains('\n')) std::replace(text.begin(), text.end(), '\r', '\n');
  return text;
}

std::string place_in(std::string_view text, std::size_t offset) {
  const auto before = text.substr(0, offset);
  const auto line = before.substr(before.rfind('\n') + 1);  // npos + 1 is 0
  const auto characters = std::count_if(line.begin(), line.end(), [](unsigned char c) { return (c & 0xc0) != 0x80; });
  return "line " + std::to_string(std::count(before.begin(), before.end(), '\n') + 1) + ", column " +
         std::to_string(characters + 1);
}

core::Result<std::string> read_text_file(const std::string& file, std::size_t max_bytes, OtherBytes others) {
  FLEXI_TRY(auto bytes, read_bytes(file, max_bytes));
  auto text = decode_text(std::move(bytes), others);
  if (!text) return core::invalid_argument(file + ", " + text.error().message);
  return text;
}

core::Result<std::string> read_secret_file(const std::string& file) {
  FLEXI_TRY(auto bytes, read_bytes(file, kMaxSecretBytes));
  const auto text = decode_text(bytes);
  const bool is_text = text && (start_of_text(bytes).encoding == Encoding::utf8 || is_typed(text.value()));
  std::string secret(is_text ? without_ends(text.value(), "\r\n", kBlanks) : without_ends(bytes, "", "\r\n"));
  if (secret.empty()) return core::invalid_argument(file + " is empty");
  return secret;
}

std::string expand_home(const std::string& path) {
  const char* home = std::getenv("HOME");
  const bool meant = path == "~" || path.starts_with("~/");
  return meant && home && *home ? home + path.substr(1) : path;
}

}  // namespace flexi::runtime
