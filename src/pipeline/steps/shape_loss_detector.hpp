// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>

#include "core/diagnostics.hpp"
#include "expressions/expression.hpp"

namespace flexi::pipeline {

/// `when` and `shape` keep their released results, also where those lose data. This finds the first such result of
/// each kind.
/// Lifetime/threads: any thread
class ShapeLossDetector {
 public:
  /// Reports what the text alone shows. Either expression may be null.
  ShapeLossDetector(const expressions::Expression* when, const expressions::Expression* shape,
                    core::Diagnostics diagnostics);

  /// Before `when`.
  /// @return whether this record is among those that are checked thoroughly
  bool check_input(expressions::Document& document);
  void check_result(expressions::Document& document, std::string_view json, bool is_sampled);
  /// After `when`.
  void check_fields();

 private:
  /// A constant path that `shape` reads from the payload.
  struct Extraction {
    expressions::Path path;
    bool converts = false;  ///< by ->> or json_extract()
  };

  void inspect_shape(const expressions::Expression& shape);

  const core::Diagnostics diagnostics_;
  std::shared_ptr<const expressions::Expression> text_operand_;
  std::vector<Extraction> extractions_;
  std::vector<expressions::Path> fields_;
  std::vector<std::string> ambiguous_names_;
  std::atomic<std::uint64_t> evaluations_ = 0;
  std::atomic<bool> found_operand_ = false, found_text_ = false, found_null_ = false, found_rounding_ = false;
};

}  // namespace flexi::pipeline
