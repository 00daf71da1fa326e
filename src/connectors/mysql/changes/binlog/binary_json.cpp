// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/binary_json.hpp"

#include <bit>

#include "connectors/mysql/changes/binlog/value_text.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/hex.hpp"

namespace flexi::connectors::mysql::binlog {

namespace {

class BinaryJsonPrinter {
 public:
  BinaryJsonPrinter(std::string& out, std::size_t stored_size)
      : out_(out), max_size_(out.size() + kMaxGrowth * stored_size) {}

  bool print(std::uint64_t type, WireReader in, int depth) {
    if (depth > kMaxDepth || out_.size() > max_size_) return false;
    switch (type) {
      case small_object:
      case large_object:
      case small_array:
      case large_array: return print_container(type, in.rest(), depth);
      case literal: {
        const auto value = in.little(1);
        out_ += value == 0 ? "null" : value == 1 ? "true" : "false";
        break;
      }
      case int16:
      case int32:
      case int64: out_ += std::to_string(in.little_signed(2U << (type - int16) / 2)); break;
      case uint16:
      case uint32:
      case uint64: out_ += std::to_string(in.little(2U << (type - uint16) / 2)); break;
      case real: {
        const auto start = out_.size();
        if (!append_double(out_, std::bit_cast<double>(in.little(8)))) return false;
        if (out_.find_first_of(".e", start) == std::string::npos) out_ += ".0";
        break;
      }
      case string: print_string(in.sized()); break;
      case opaque: {
        const auto sql_type = in.little(1);
        if (!print_opaque(sql_type, WireReader(in.sized()))) return false;
        break;
      }
      default: return false;
    }
    return !in.failed();
  }

 private:
  enum Type {
    small_object,
    large_object,
    small_array,
    large_array,
    literal,
    int16,
    uint16,
    int32,
    uint32,
    int64,
    uint64,
    real,
    string,
    opaque = 15
  };
  static constexpr int kMaxDepth = 128;
  /// Only damaged offsets, which share a value, can exceed it.
  static constexpr std::size_t kMaxGrowth = 8;

  bool print_container(std::uint64_t type, std::string_view data, int depth) {
    const bool is_object = type <= large_object, is_large = type % 2 == 1;
    const std::size_t width = is_large ? 4 : 2;
    const auto at = [data](std::size_t offset) { return WireReader(data.substr(std::min(offset, data.size()))); };
    WireReader entries(data);
    const auto count = entries.little(width);
    entries.bytes(width);
    WireReader keys(entries.bytes(is_object ? count * (width + 2) : 0));
    out_ += is_object ? '{' : '[';
    for (std::size_t i = 0; i < count && !entries.failed(); ++i) {
      if (i > 0) out_ += ", ";
      if (is_object) {
        auto key = at(keys.little(width));
        print_string(key.bytes(keys.little(2)));
        if (key.failed()) return false;
        out_ += ": ";
      }
      const auto element = entries.little(1);
      const bool is_inline = element >= literal && element <= (is_large ? uint32 : uint16);
      if (!print(element, is_inline ? WireReader(entries.bytes(width)) : at(entries.little(width)), depth + 1))
        return false;
    }
    out_ += is_object ? '}' : ']';
    return !entries.failed();
  }

  bool print_opaque(std::uint64_t sql_type, WireReader in) {
    enum SqlType { timestamp = 7, date = 10, time = 11, datetime = 12, decimal = 246, var_string = 253 };
    constexpr std::size_t kBytesPerLine = 57;
    if (sql_type == decimal) {
      const auto precision = in.little(1), scale = in.little(1);
      return append_decimal(out_, in.rest(), precision, scale);
    }
    std::string text;
    if (sql_type == timestamp || (sql_type >= date && sql_type <= datetime)) {
      using Logged = LoggedColumn::Type;
      append_packed_time(text, in.little_signed(8),
                         sql_type == date   ? Logged::date
                         : sql_type == time ? Logged::time
                                            : Logged::datetime,
                         6);
    } else if (sql_type == var_string) {
      text = in.rest();
    } else {
      text = "base64:type" + std::to_string(sql_type) + ":";
      while (in.remaining() > 0) {
        text += runtime::base64_encode(in.bytes(std::min(kBytesPerLine, in.remaining())));
        if (in.remaining() > 0) text += '\n';
      }
    }
    print_string(text);
    return !in.failed();
  }

  void print_string(std::string_view text) {
    constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
    out_ += '"';
    for (const char c : text) {
      if (static_cast<unsigned char>(c) >= ' ' && c != '"' && c != '\\') out_ += c;
      else if (const auto at = kEscaped.find(c); at != kEscaped.npos) out_.append("\\").push_back(kLetters[at]);
      else out_ += "\\u00" + runtime::to_hex(std::string_view(&c, 1));
    }
    out_ += '"';
  }

  std::string& out_;
  const std::size_t max_size_;
};

}  // namespace

bool append_binary_json(std::string& out, std::string_view stored) {
  if (stored.empty()) {  // what a non-strict session leaves in a NOT NULL column
    out += "null";
    return true;
  }
  return BinaryJsonPrinter(out, stored.size())
      .print(static_cast<unsigned char>(stored.front()), WireReader(stored.substr(1)), 0);
}

}  // namespace flexi::connectors::mysql::binlog
