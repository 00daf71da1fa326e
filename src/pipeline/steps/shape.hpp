// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "core/batch.hpp"
#include "core/diagnostics.hpp"
#include "core/record.hpp"
#include "core/transport.hpp"
#include "runtime/telemetry/metrics.hpp"

namespace flexi::expressions {
struct MirrorPolicy;
}

namespace flexi::pipeline {

/// What a service or destination gets of an action's messages: those for which `when` is true, made into what `shape`
/// says. Both are expressions as in a step; empty: all, as they are.
class Shape {
 public:
  /// @param mirror set if the destination applies changes, so that a `when` on `$.after` selects rows
  /// @return invalid_argument that names the expression
  static core::Result<std::shared_ptr<const Shape>> make(const std::string& when, const std::string& shape,
                                                         const core::Diagnostics& diagnostics = {},
                                                         const expressions::MirrorPolicy* mirror = nullptr);
  ~Shape();

  bool reshapes() const;
  /// @param entry without an envelope
  /// @param texts owns what the result views besides the entry
  /// @return none if the record is left out; invalid_argument if an expression cannot read it
  core::Result<std::optional<core::Record>> evaluate(const core::Entry& entry, std::string_view label,
                                                     std::deque<std::string>& texts) const;

 private:
  struct Impl;
  explicit Shape(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

/// `inner` behind a shape. What is left out is answered "filtered".
std::unique_ptr<core::Client> shaped(std::shared_ptr<const Shape> shape, std::unique_ptr<core::Client> inner,
                                     runtime::Metrics& metrics, const std::string& action);

}  // namespace flexi::pipeline
