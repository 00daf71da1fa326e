// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/text/json_reader.hpp"

namespace flexi::rows {

/// The names of the last JSON object. The next row mostly has the same, and comparing them is quicker than reading
/// them.
class FieldNames {
 public:
  /// As JsonReader::for_each_member().
  [[gnu::always_inline]] const char* for_each_field(runtime::JsonReader& reader, const char* at, auto visit) {
    if (!at || *at != '{') return nullptr;
    std::size_t count = 0;
    const auto visit_field = [&](const char* field) __attribute__((always_inline)) -> const char* {
      Name name;
      if (count < labels_.size() && labels_[count].begins(field)) [[likely]]
        name = {.text = {field + 1, labels_[count].size - kSyntaxBytes}, .end = field + labels_[count].size};
      else name = read_name(reader, field, count);
      ++count;
      return name.end ? visit(name.text, runtime::skip_json_space(name.end)) : nullptr;
    };
    const char* const end = reader.for_each_name(at, visit_field);
    if (count != count_) ++version_;
    count_ = count;
    return end;
  }

  /// Rows with the same version have the same names in the same order. It is never 0.
  std::uint64_t version() const { return version_; }

 private:
  static constexpr std::size_t kSyntaxBytes = 3;  ///< two quotes and a colon

  struct Name {
    std::string_view text{};
    const char* end = nullptr;  ///< after the colon; null: it is not JSON
  };

  /// `"name":`
  struct Label {
    runtime::ByteVector head{};
    unsigned head_mask = ~0U;  ///< the bytes that count; no text matches all bits
    std::size_t size = 0;
    std::string tail{};

    [[gnu::always_inline]] bool begins(const char* at) const {
      const auto same = runtime::match_mask(runtime::load_bits<runtime::ByteVector>(at) == head);
      if ((same & head_mask) != head_mask) return false;
      return size <= sizeof head || std::strncmp(at + sizeof head, tail.data(), tail.size()) == 0;
    }
  };

  Name read_name(runtime::JsonReader& reader, const char* at, std::size_t index);

  std::vector<Label> labels_;
  std::size_t count_ = 0;
  std::uint64_t version_ = 1;
};

}  // namespace flexi::rows
