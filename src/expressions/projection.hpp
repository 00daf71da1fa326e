// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "expressions/path.hpp"

namespace flexi::expressions {

/// The parts of a JSON value that some paths read, as a tree of member names.
class Projection {
 public:
  /// The projection must not move afterwards.
  void add(const Path& path) {
    path.usage->projection = this;
    auto* node = this;
    for (const auto& segment : path.segments) {
      if (segment.index) break;
      node = &node->add_member(segment.name);
    }
    node->is_whole_ = true;
  }

  /// Whether the path, or a copy of it, was added.
  bool covers(const Path& path) const { return path.usage->projection == this; }
  bool is_whole() const { return is_whole_; }

  /// @return null if no path reads this member
  const Projection* find(std::string_view name) const {
    if ((filter_ & filter_bit(name)) == 0) return nullptr;
    for (const auto& member : members_)
      if (member.name_bit_ == filter_bit(name) && member.name_ == name) return &member;
    return nullptr;
  }

 private:
  static std::uint64_t filter_bit(std::string_view name) {
    return std::uint64_t{1} << (name.empty() ? 0 : (name.size() * 7 + static_cast<unsigned char>(name.back())) % 64);
  }

  Projection& add_member(const std::string& name) {
    for (auto& member : members_)
      if (member.name_ == name) return member;
    auto& member = members_.emplace_back();
    member.name_ = name;
    member.name_bit_ = filter_bit(name);
    filter_ |= member.name_bit_;
    return member;
  }

  std::string name_;
  std::uint64_t name_bit_ = 0;
  std::uint64_t filter_ = 0;  ///< excludes most other names without a comparison
  bool is_whole_ = false;
  std::vector<Projection> members_;
};

}  // namespace flexi::expressions
