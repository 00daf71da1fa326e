// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/charset.hpp"

#include <iconv.h>

#include <algorithm>
#include <span>

namespace flexi::runtime {

namespace {

/// By how their names begin: iconv knows hundreds, some of which have cost others dearly.
constexpr std::string_view kOneByte[] = {"iso-8859-",   "iso8859-", "iso_8859-", "latin",
                                         "windows-125", "cp125",    "koi8-"};
constexpr std::string_view kManyBytes[] = {"shift_jis", "shift-jis", "sjis",    "euc-jp", "euc-kr",
                                           "gb2312",    "gbk",       "gb18030", "big5"};

bool begins_as_one_of(std::span<const std::string_view> names, std::string_view name) {
  return std::any_of(names.begin(), names.end(), [name](auto known) { return name.starts_with(known); });
}

struct Converter {
  explicit Converter(const std::string& charset) : handle(iconv_open("UTF-8", charset.c_str())) {}
  ~Converter() {
    if (known()) iconv_close(handle);
  }
  Converter(const Converter&) = delete;
  Converter& operator=(const Converter&) = delete;
  bool known() const {
    return handle != reinterpret_cast<iconv_t>(-1);
  }  // NOLINT(performance-no-int-to-ptr): as POSIX has it
  const iconv_t handle;
};

}  // namespace

bool is_one_byte_charset(std::string_view name) { return begins_as_one_of(kOneByte, name); }
bool is_many_byte_charset(std::string_view name) { return begins_as_one_of(kManyBytes, name); }

core::Result<std::string> to_utf8(std::string_view bytes, const std::string& charset) {
  const Converter converter(charset);
  if (!converter.known()) return core::invalid_argument("the charset " + charset + " is not supported: send UTF-8");
  std::string text(bytes.size() * 3, '\0');  // no character of these takes more
  auto* in = const_cast<char*>(bytes.data());
  auto* out = text.data();
  std::size_t left = bytes.size(), room = text.size();
  if (iconv(converter.handle, &in, &left, &out, &room) == static_cast<std::size_t>(-1))
    return core::invalid_argument("the body is not valid " + charset);
  text.resize(text.size() - room);
  return text;
}

}  // namespace flexi::runtime
