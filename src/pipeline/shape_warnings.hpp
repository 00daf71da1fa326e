// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>

#include "expressions/expression.hpp"
#include "pipeline/shape.hpp"

namespace flexi::pipeline {

/// `when` and `shape` keep their released results, also where those lose data. This warns of such results, once for
/// each kind. Lifetime/threads: any thread
class ShapeWarnings {
 public:
  /// Warns of what the text alone shows. Either expression may be null.
  ShapeWarnings(const expressions::Expression* when, const expressions::Expression* shape, Shape::Warn warn);

  /// Before `when`. @return whether this record is among those that are checked thoroughly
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
  void warn_once(std::atomic<bool>& warned, const std::string& warning) const;

  const Shape::Warn warn_;
  std::shared_ptr<const expressions::Expression> text_operand_;
  std::vector<Extraction> extractions_;
  std::vector<expressions::Path> fields_;
  std::vector<std::string> ambiguous_names_;
  std::atomic<std::uint64_t> evaluations_ = 0;
  std::atomic<bool> warned_of_operand_ = false, warned_of_text_ = false, warned_of_null_ = false,
                    warned_of_rounding_ = false;
};

}  // namespace flexi::pipeline
