// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rows/packed_row.hpp"
#include "runtime/text/byte_buffer.hpp"
#include "runtime/text/byte_search.hpp"
#include "runtime/values/value_text.hpp"

namespace flexi::rows {

/// With it, a source writes its rows in the encoding that their reader takes. Each row gets a value for each of its
/// first fields, in order.
/// Lifetime/threads: one thread
class RowWriter {
 public:
  RowWriter() = default;
  RowWriter(std::span<const std::string> names, RowEncoding encoding);
  /// @param name_of gives the name of each of the columns
  static RowWriter of(const auto& columns, auto name_of, RowEncoding encoding) {
    std::vector<std::string> names;
    for (const auto& column : columns) names.emplace_back(std::invoke(name_of, column));
    return {names, encoding};
  }
  /// Writes the JSON of packed rows that have these Row::names.
  static RowWriter rendering(std::string_view packed_names);

  bool is_packed() const { return !names_.empty(); }
  /// Row::names
  std::string_view names() const { return names_; }

  [[gnu::always_inline]] void begin_row() {
    out_.clear();
    next_label_ = labels_.data();
  }
  /// Leaves a field out of a JSON object.
  void skip() { ++next_label_; }
  [[gnu::always_inline]] void add_null() { add_as(PackedKind::null, "null"); }
  /// @param json a number, true or false
  [[gnu::always_inline]] void add_scalar(std::string_view json) { add_as(PackedKind::scalar, json); }
  /// @param text is UTF-8
  [[gnu::always_inline]] void add_valid_text(std::string_view text) {
    if (is_packed()) PackedValue{PackedKind::text, text}.append_to(out_);
    else runtime::append_json_string(begin_value(), text);
  }
  /// @return false: it is not UTF-8, and its invalid bytes have been replaced
  [[gnu::always_inline]] bool add_text(std::string_view text) {
    if (!is_packed()) return runtime::append_json_string(begin_value(), text);
    if (runtime::has_byte(text, [](runtime::ByteVector bytes) { return bytes > 0x7f; })) return add_checked_text(text);
    add_valid_text(text);
    return true;
  }
  void add_json(std::string_view json) {
    begin_value().append(json);
    end_value();
  }

  /// The caller appends one JSON value, and then calls end_value().
  [[gnu::always_inline]] runtime::ByteBuffer& begin_value() {
    if (is_packed()) {
      out_.end_at(out_.room(2) + 2);
      value_start_ = out_.size();
    } else {
      append_label();
    }
    return out_;
  }
  [[gnu::always_inline]] void end_value() {
    if (is_packed()) complete_header();
  }

  /// The one that begin_value() returns.
  runtime::ByteBuffer& buffer() { return out_; }
  /// Of the row so far.
  std::size_t size() const { return out_.size(); }
  /// @return Row::value, valid until the next row begins
  [[gnu::always_inline]] std::string_view end_row() {
    if (!is_packed()) out_ += out_.size() == 0 ? "{}" : "}";
    out_.room(kRowPadding);
    return out_.view();
  }

 private:
  static constexpr std::size_t kLabelStride = 32;  ///< so many bytes of a label are copied at once

  struct Label {
    std::string padded;  ///< from a comma to the colon, and then kLabelStride bytes
    std::size_t size;
  };

  [[gnu::always_inline]] void append_label() {
    const auto& label = *next_label_++;
    const bool is_first = out_.size() == 0;
    char* const to = out_.room(label.size + kLabelStride);
    std::memcpy(to, label.padded.data(), kLabelStride);
    if (label.size > kLabelStride) [[unlikely]]
      std::memcpy(to, label.padded.data(), label.size);
    if (is_first) *to = '{';
    out_.end_at(to + label.size);
  }

  [[gnu::always_inline]] void add_as(PackedKind kind, std::string_view json) {
    if (is_packed()) PackedValue{kind, json}.append_to(out_);
    else begin_value().append(json);
  }

  [[gnu::always_inline]] void complete_header() {
    const auto size = out_.size() - value_start_;
    char* const value = out_.room(0) - size;
    value[-2] = static_cast<char>(kind_of_json({value, size}));
    value[-1] = static_cast<char>(size);
    if (size >= kLongLength) [[unlikely]]
      insert_long_length();
  }

  [[gnu::always_inline]] static PackedKind kind_of_json(std::string_view json) {
    if (json.front() <= ' ' || json.back() <= ' ') [[unlikely]]
      return PackedKind::other_json;
    if (json.front() == '"') {
      const bool has_escapes = runtime::has_byte(json, [](runtime::ByteVector bytes) { return bytes == '\\'; });
      return has_escapes ? PackedKind::other_json : PackedKind::quoted_text;
    }
    if (json.front() <= '9') return PackedKind::scalar;
    if (json.front() == '{') return PackedKind::object;
    if (json.front() == '[') return PackedKind::array;
    return json.front() == 'n' ? PackedKind::null : PackedKind::scalar;
  }

  void add_label(std::string label);
  bool add_checked_text(std::string_view text);
  void insert_long_length();

  std::string names_;
  std::vector<Label> labels_;
  const Label* next_label_ = nullptr;
  runtime::ByteBuffer out_;
  std::size_t value_start_ = 0;
};

}  // namespace flexi::rows
