// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/charset.hpp"

#include <fmt/format.h>
#include <iconv.h>

#include <algorithm>
#include <cstdint>
#include <span>

namespace flexi::runtime {

namespace {

/// By how their names begin: iconv knows hundreds, some of which have cost others dearly.
constexpr std::string_view kOneByte[] = {"iso-8859-", "iso8859-", "iso_8859-", "latin",   "windows-125", "cp125",
                                         "koi8-",     "mac",      "ibm8",      "tis-620", "viscii"};
constexpr std::string_view kManyBytes[] = {"shift_jis", "shift-jis", "sjis", "euc-jp", "euc-kr", "gb2312",
                                           "gbk",       "gb18030",   "big5", "uhc",    "euc-tw"};

bool begins_as_one_of(std::span<const std::string_view> names, std::string_view name) {
  return std::any_of(names.begin(), names.end(), [name](auto known) { return name.starts_with(known); });
}

/// Opening one costs more than converting a line, so each thread keeps its last.
class Converter {
 public:
  Converter() = default;
  ~Converter() { close(); }
  Converter(const Converter&) = delete;
  Converter& operator=(const Converter&) = delete;

  /// In its initial state. Null: the system does not know the charset.
  iconv_t from(std::string_view charset) {
    if (charset != charset_) {
      close();
      charset_ = charset;
      auto* opened = iconv_open("UTF-8", charset_.c_str());
      handle_ = reinterpret_cast<std::intptr_t>(opened) == -1 ? nullptr : opened;
    }
    if (handle_) iconv(handle_, nullptr, nullptr, nullptr, nullptr);
    return handle_;
  }

 private:
  void close() {
    if (handle_) iconv_close(handle_);
  }

  std::string charset_;
  iconv_t handle_ = nullptr;
};

}  // namespace

bool is_one_byte_charset(std::string_view name) { return begins_as_one_of(kOneByte, name); }
bool is_many_byte_charset(std::string_view name) { return begins_as_one_of(kManyBytes, name); }

std::size_t append_as_utf8(std::string& utf8, std::string_view bytes, std::string_view charset) {
  constexpr std::size_t kMaxGrowth = 3;
  thread_local Converter converter;
  auto* handle = converter.from(charset);
  if (!handle) return 0;
  auto* in = const_cast<char*>(bytes.data());
  std::size_t left = bytes.size(), room = left * kMaxGrowth;
  utf8.resize(utf8.size() + room);
  auto* out = utf8.data() + utf8.size() - room;
  iconv(handle, &in, &left, &out, &room);
  iconv(handle, nullptr, nullptr, &out, &room);  // it holds back a letter that an accent might follow
  utf8.resize(utf8.size() - room);
  return bytes.size() - left;
}

core::Result<std::string> to_utf8(std::string_view bytes, std::string_view charset) {
  std::string text;
  if (append_as_utf8(text, bytes, charset) == bytes.size()) return text;
  return core::invalid_argument(fmt::format("the body is not valid {}", charset));
}

}  // namespace flexi::runtime
