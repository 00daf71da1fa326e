// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "core/steps.hpp"
#include "expressions/document.hpp"
#include "steps/environment.hpp"
#include "steps/step_parser.hpp"

namespace flexi::steps {

using expressions::Document;
using expressions::Value;
using Documents = std::vector<Document>;

inline constexpr std::size_t kMaxOutputs = 100'000;  ///< of one input

struct Context {
  const core::Steps::Sink& sink;
  std::size_t step = 0, index = 0;   ///< from 0: of the step, and of the record among those that it gets of one input
  std::int64_t* attempts = nullptr;  ///< if not null, a step that gives up on the record stores how often it failed
};

/// Lifetime/threads: one thread at a time; outlives the documents that it changes
class Step {
 public:
  virtual ~Step() = default;
  /// Reads what it needs before the first record.
  virtual core::Result<void> open() { return core::ok(); }
  /// Appends what becomes of the record.
  /// @return invalid_argument if that concerns this record only; see core::Steps::run() for others
  virtual core::Result<void> apply(Document& document, Documents& outputs, const Context& context) = 0;
  /// Otherwise a record without a value passes unchanged.
  virtual bool takes_tombstones() const { return false; }
  /// Whether copies of it may run at once: it is small, and fails only because of a record.
  virtual bool is_parallel() const { return !prefetches(); }

  // For change events on their way to a mirror; see expressions/row_changes.hpp.
  /// Takes the place of apply() if that needs an unknown value. Marks what it would have written as unknown.
  virtual core::Result<void> apply_unknown(Document& document, Documents& outputs) {
    outputs.push_back(document);
    return core::ok();
  }
  /// @param use of its expressions
  virtual void add_effects(expressions::RowEffects& effects, const expressions::EventUse& use) const {
    effects.edits = true;
    effects.needs_whole_rows |= use.names_row;
  }

  // For a step that waits. It sees many records in prefetch() before apply() is called for each, and then end_run().
  virtual bool prefetches() const { return false; }
  virtual void prefetch(Document& /*document*/, const Context& /*context*/) {}
  /// @param is_complete otherwise some of the records come again
  virtual void end_run(bool /*is_complete*/) {}
};

/// A step that has one output for each input.
class EditStep : public Step {
 public:
  core::Result<void> apply(Document& document, Documents& outputs, const Context&) final {
    return edit(outputs.emplace_back(document));
  }

 private:
  virtual core::Result<void> edit(Document& document) = 0;
};

struct Verb {
  std::string_view name, usage;
  /// Reads what follows the name. The environment outlives the step.
  Parsed<std::unique_ptr<Step>> (*make)(StepParser& parser, const Environment& environment);
  /// What it does with the record's value. This decides only how much is parsed at first.
  enum class Access { whole, reads_fields, replaces_by_fields } access = Access::whole;
};

/// Verb::make of a step that has `Parsed<void> parse(StepParser&, const Environment&)`.
template <class T>
Parsed<std::unique_ptr<Step>> make_step(StepParser& parser, const Environment& environment) {
  auto step = std::make_unique<T>();
  FLEXI_TRY(step->parse(parser, environment));
  return std::unique_ptr<Step>(std::move(step));
}

std::span<const Verb* const> all_verbs();

/// Stores a result at `target`, or without one adds its fields to the record.
inline core::Result<void> store(Document& document, const std::optional<Path>& target, const Value& result) {
  if (target) return document.set_field(*target, result);
  FLEXI_TRY(const auto root, document.root());
  if (result.is_unknown()) {
    document.set_root(with_unknown_rest(root, document.arena()));
    return core::ok();
  }
  if (result.kind != Value::Kind::object)
    return core::invalid_argument("the result is " + describe(result) +
                                  ", which has no fields to add (write `as $.name`)");
  if (root.kind != Value::Kind::object)
    return core::invalid_argument("the message is " + describe(root) + ", so no fields can be added to it");
  document.set_root(merge(root, result, document.arena()));
  return core::ok();
}

}  // namespace flexi::steps
