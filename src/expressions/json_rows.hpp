// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "expressions/value.hpp"

namespace flexi::expressions {

/// The rows of json_each() or json_tree(), with exact values. Source: https://sqlite.org/json1.html#jeach
/// Lifetime/threads: one thread
class JsonRows {
 public:
  enum class Column { key, value, type, atom, id, parent, fullkey, path, json, root };
  enum class Depth { members, tree };

  explicit JsonRows(Depth depth) : depth_(depth) {}

  /// @param root in SQLite's syntax
  core::Result<void> start(std::string_view json, std::string_view root);
  void clear() { nodes_.clear(); }
  bool at_end() const { return nodes_.empty(); }
  void next();
  std::int64_t row_number() const { return row_number_; }
  /// Valid until the next call.
  Value read(Column column);

 private:
  struct Node {
    const Value* value = nullptr;
    std::uint32_t index = 0;  ///< among its parent's members
    std::int64_t id = 0;
  };

  /// Follows the first segment of `path`, and removes it.
  /// @return whether that member exists
  core::Result<bool> follow(std::string_view& path);
  bool descend(std::int64_t index);
  Value key();
  Value number(std::int64_t number);
  Value path_of(std::size_t node_count);

  const Depth depth_;
  Arena arena_;
  Value document_;
  std::string_view json_, root_;
  std::vector<Node> nodes_;     ///< from the document to the current row
  std::size_t root_nodes_ = 0;  ///< how many of them lead to the root
  std::int64_t last_id_ = 0, row_number_ = 0;
  std::string text_;
};

}  // namespace flexi::expressions
