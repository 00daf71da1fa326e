// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "expressions/projection.hpp"
#include "steps/cell_masks.hpp"
#include "steps/kept_types.hpp"
#include "steps/step.hpp"
#include "steps/table_step.hpp"

namespace flexi::steps {

/// Where steps have failed. Numbers start at 1, and 0 is unknown.
struct StepError {
  std::size_t step = 0, column = 0;
  std::string message{};
  /// "step 2, column 7: …"
  std::string text() const;
};

/// Runs steps one after the other.
class Chain final : public core::Steps, public core::CellSteps {
 public:
  template <class T>
  using Checked = BOOST_OUTCOME_V2_NAMESPACE::basic_result<T, StepError, BOOST_OUTCOME_V2_NAMESPACE::policy::terminate>;

  /// For previews.
  struct Observer {
    std::function<void(std::size_t step, const Documents& outputs)> applied{};
    std::function<void(const StepError&)> failed{};
  };

  /// A column that a step reads from `$.after`.
  struct ReadColumn {
    std::string name;
    std::size_t step = 0;       ///< from 1
    bool may_be_added = false;  ///< by an earlier step
  };

  /// Also opens the steps, if the environment can read files.
  static Checked<std::unique_ptr<Chain>> compile(std::span<const std::string> texts, Environment environment);

  void observe(Observer observer) { observer_ = std::move(observer); }
  std::size_t max_inputs() const override { return max_inputs_; }
  core::Result<void> run(std::span<const core::Entry> inputs, Sink& sink) override;
  void report_warnings() override;
  bool has_side_effects() const override { return max_inputs_ > 1; }
  bool is_parallel() const override {
    return std::ranges::all_of(links_, [](auto& link) { return link.step->is_parallel(); });
  }
  std::unique_ptr<core::Steps> copy() const override;
  /// Only a mirror's masks and row filters do.
  bool takes_cells() const override {
    return std::ranges::none_of(links_, [](auto& link) { return link.table.empty(); });
  }
  Outcome run_on_cells(const core::Entry& event, Cells& cells, const Sink& sink) override;
  /// Whether a step reads or writes `$.after`.
  bool names_row() const { return names_row_; }
  /// These two leave out the columns of single tables' steps.
  const expressions::RowEffects& row_effects() const { return row_effects_; }
  const std::vector<ReadColumn>& read_columns() const { return read_columns_; }
  const TableUses& table_uses() const { return table_uses_; }

 private:
  struct Link {
    std::unique_ptr<Step> step;
    std::vector<Path> read_fields;
    std::string text;
    bool tests_operation = false;
    std::shared_ptr<const std::size_t> failed_column{};
    std::string table{};  ///< of a table step
  };
  /// One input on its way.
  struct Work {
    Documents documents{};
    std::optional<core::Error> failure{};
    Value input{};                                     ///< only if it has a schema
    std::unique_ptr<expressions::RowChange> change{};  ///< only for a mirror
    std::string table{};                               ///< only if there are table steps
    std::int64_t attempts = 1;                         ///< that led to `failure`
  };

  Parsed<void> add(const std::string& text);
  Parsed<void> add_table_step(const std::string& text, std::span<const Token> tokens);
  /// Prepares an input for a mirror.
  void begin_change(Work& work);
  /// Drops the inputs after one that must wait, or that exhausts the memory for a run.
  void run_step(std::size_t step, const Sink& sink);
  core::Result<void> apply(Documents& documents, Context context);
  core::Result<void> apply_to_change(Document& document, const Context& context);
  void note_row_use(const Step& step, const StepParser& parser);
  /// Tells a change event which step comes next.
  void enter_step(Document& document, std::size_t step) const;
  /// Drops the inputs after one that must wait.
  void finish_changes(const Sink& sink);
  bool feeds_mirror() const { return environment_.mirror && names_row_; }
  bool skips(const Work& work, std::size_t step) const {
    const auto& table = links_[step].table;
    return !table.empty() && table != work.table && table != kEveryTable;
  }
  void fail(Work& work, std::size_t step, core::Error error);
  core::Result<void> write_outputs(Documents& documents, const Value& input);

  Environment environment_;
  std::vector<Link> links_;
  std::size_t max_inputs_ = 1;
  Observer observer_;
  KeptTypes kept_types_;
  CellMasks cell_masks_;
  expressions::Projection projection_;                      ///< the fields that steps read from the input itself
  Verb::Access input_access_ = Verb::Access::reads_fields;  ///< of the last such step
  expressions::RowEffects row_effects_;
  TableUses table_uses_;
  std::map<std::string, expressions::RowEffects> table_effects_;  ///< of a table's own steps and all later ones
  std::vector<ReadColumn> read_columns_;
  bool names_row_ = false, sets_operation_ = false;
  bool has_masks_ = false;  ///< errors then quote no values

  // Of the current run.
  expressions::Arena arena_{64 << 10};
  std::vector<Work> work_;
  Documents next_;
  std::vector<Output> outputs_;
  std::string buffer_;
};

}  // namespace flexi::steps
