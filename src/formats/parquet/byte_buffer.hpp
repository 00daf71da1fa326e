// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

namespace flexi::formats::parquet {

/// For many short appends, which std::string does not inline.
class ByteBuffer {
 public:
  void reserve(std::size_t capacity) {
    if (capacity <= capacity_) return;
    capacity_ = std::max(capacity, 2 * capacity_);
    auto larger = std::make_unique_for_overwrite<char[]>(capacity_);
    std::copy_n(data_.get(), size_, larger.get());
    data_ = std::move(larger);
  }

  void append(std::string_view bytes) {
    if (size_ + bytes.size() > capacity_) reserve(size_ + bytes.size());
    std::copy_n(bytes.data(), bytes.size(), data_.get() + size_);
    size_ += bytes.size();
  }

  void append_bits(const auto& value) { append({reinterpret_cast<const char*>(&value), sizeof value}); }
  void clear() { size_ = 0; }
  std::string_view view() const { return {data_.get(), size_}; }

 private:
  std::unique_ptr<char[]> data_;
  std::size_t size_ = 0, capacity_ = 0;
};

}  // namespace flexi::formats::parquet
