// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns what steps or `when` do to `$.after` into changes for a mirror.
//
// Invariant: after the changes, the mirror holds the steps' result for each row of the source.
//
// An event first passes the steps with unknown values for what it lacks, so a filter on the row keeps deletes and
// truncates. Where the mirror must find a row that it got earlier, that row is recomputed in a second pass: from the
// key alone, or from `before` if the table has no key. An update that a filter on the row drops becomes a delete.
// Nothing is remembered between events.

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/diagnostics.hpp"
#include "expressions/document.hpp"
#include "expressions/unknown_values.hpp"

namespace flexi::expressions {

/// Error::code of a change for which the invariant cannot be kept.
inline constexpr std::string_view kUnmirrorableCode = "unmirrorable-step";

/// What the mirror expects.
struct MirrorPolicy {
  enum class Keys {
    computed,
    newly_computed,  ///< the mirror has rows from other steps
    of_source,       ///< release 0.3.0 has written its rows
  };
  Keys keys = Keys::computed;
  bool rejects = false;  ///< kUnmirrorableCode is an error, instead of a warning
  /// The source reads unchanged large values, so an event lacks one only if its row has since been deleted.
  bool has_whole_rows = false;
  core::Diagnostics diagnostics{};
  /// Set once the source's tables are known to have each column that the steps read, which other tables may lack.
  std::shared_ptr<std::atomic<bool>> has_all_columns = std::make_shared<std::atomic<bool>>(false);
};

/// What the steps' text shows.
struct RowEffects {
  bool filters = false, edits = false;
  bool needs_whole_rows = false;  ///< a column's value affects more than that column
  std::set<std::string, std::less<>> removed_columns{}, constant_columns{}, written_columns{};
};

/// One change event on its way to a mirror.
/// Lifetime/threads: one thread; views its arguments
class RowChange {
 public:
  using Documents = std::vector<Document>;
  /// Replaces the documents by the steps' outputs.
  using Run = std::function<core::Result<void>(Documents&)>;

  /// Prepares the first pass. A document that is no change event is left as it is.
  RowChange(Document& document, const MirrorPolicy& policy, const RowEffects& effects);
  RowChange(const RowChange&) = delete;
  RowChange& operator=(const RowChange&) = delete;

  /// Call it for each output of each step, which may have replaced `after`.
  static void mark_missing_columns(Document& document);
  /// @param outputs of the first pass; afterwards, what the mirror gets
  core::Result<void> finish(Documents& outputs, const Run& run);

 private:
  class Rewriter;

  Document input_;
  const MirrorPolicy& policy_;
  const RowEffects& effects_;
  RowPass pass_;
  std::vector<std::string_view> unchanged_;
};

}  // namespace flexi::expressions
