// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "core/diagnostics.hpp"
#include "expressions/value.hpp"

namespace flexi::expressions {

class Projection;

/// A field reference, such as `$.lines[0].sku`. Edits return a new value that shares the rest with the old one, and
/// views this path's names.
struct Path {
  struct Segment {
    std::string name{}, literal{};        ///< as in Member
    std::optional<std::int64_t> index{};  ///< negative: from the end
    static Segment named(std::string name);
    friend bool operator==(const Segment&, const Segment&) = default;
  };
  /// What find() has seen, to detect misspelt names. Copies of a path share it.
  struct Usage {
    std::atomic<bool> found = false, missed = false;
    std::shared_ptr<Usage> original{};       ///< of the same path in the steps that were copied, which is told too
    const Projection* projection = nullptr;  ///< the one that has this path
  };

  std::string text{};
  std::vector<Segment> segments{};
  std::shared_ptr<Usage> usage = std::make_shared<Usage>();

  /// Of members with the same name, the last one counts.
  /// @return null if it is missing
  const Value* find(const Value& root) const;
  /// Creates missing objects on the way.
  /// @return invalid_argument if something else is in their place
  core::Result<Value> assign(const Value& root, const Value& value, Arena& arena) const;
  Value erase(const Value& root, Arena& arena) const;
  /// Reports if it has been looked for but never found.
  void report_if_never_found(const core::Diagnostics& diagnostics) const;
};

/// The members of both objects. Those of `added` replace those with the same name, in place.
Value merge(const Value& object, const Value& added, Arena& arena);

}  // namespace flexi::expressions
