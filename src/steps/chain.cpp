// SPDX-License-Identifier: Apache-2.0
#include "steps/chain.hpp"

#include <set>

#include "core/diagnostics.hpp"
#include "expressions/ambiguous_names.hpp"
#include "expressions/change_view.hpp"
#include "expressions/hidden_values.hpp"
#include "expressions/mask_calls.hpp"
#include "expressions/mask_key.hpp"
#include "runtime/config/spelling.hpp"

namespace flexi::steps {

namespace {

constexpr std::size_t kMaxSteps = 100, kMaxPrefetchedInputs = 512;
constexpr std::size_t kMaxRunBytes = 32 << 20, kMaxWorkingBytes = 1 << 30;
static_assert(kMaxSteps <= expressions::RowPass::kMaxSteps);

const Verb* find_verb(const Token& token) {
  for (const auto* verb : all_verbs())
    if (token.is(verb->name)) return verb;
  return token.is(kRowMask.name) ? &kRowMask : nullptr;
}

SyntaxError unknown_verb(const Token& token) {
  std::set<std::string> names;
  std::string list;
  for (const auto* verb : all_verbs()) list += (list.empty() ? "" : ", ") + *names.emplace(verb->name).first;
  const auto* nearest = runtime::nearest_name(token.value, names);
  return {token.offset, "a step begins with one of " + list +
                            (nearest && nearest->front() == token.value[0] ? "; did you mean " + *nearest + "?" : "")};
}

/// A table reads every string of a CSV row by the source's conventions, so it would take a computed "1.234" for 1234.
core::Result<void> check_computed_cells(Document& document) {
  const core::Headers format{document.entry().cell_format};
  if (!document.has_cells() || !document.is_changed() || format.find("decimal") != ",") return core::ok();
  FLEXI_TRY(const auto root, document.root());
  for (const auto& [name, literal, value] : root.members())
    if (value.kind == Value::Kind::string && value.cell != Value::Cell::from_source &&
        value.text.find('.') != value.text.npos && runtime::is_json_number(value.text) &&
        runtime::read_number(value.text, {.decimal = ","}))
      return core::invalid_argument(
          std::string(literal) + " is " + describe(value) +
          ", which is ambiguous in a row with decimal commas (write number(…, ',') or number(…, '.'))");
  return core::ok();
}

/// @param index from 0
core::Diagnostics about_step(const Environment& environment, std::size_t index) {
  return environment.diagnostics.about("step " + std::to_string(index + 1));
}

/// Empty unless the path is like `$.after.email`.
std::string_view row_column(const Path& path) {
  const auto field = expressions::EventField::of(path);
  return field.member == "after" && field.is_whole_column ? field.column : "";
}

/// Warns if the first record has a field that the step names without `$.`.
class ColumnCheck final : public Step {
 public:
  ColumnCheck(std::unique_ptr<Step> step, std::vector<std::string> names, const Environment& environment)
      : step_(std::move(step)), names_(std::move(names)), environment_(environment) {}

  core::Result<void> apply(Document& document, Documents& outputs, const Context& context) override {
    if (!names_.empty()) expressions::report_ambiguous_names(names_, document, about_step(environment_, context.step));
    names_.clear();
    return step_->apply(document, outputs, context);
  }
  core::Result<void> apply_unknown(Document& document, Documents& outputs) override {
    return step_->apply_unknown(document, outputs);
  }
  core::Result<void> open() override { return step_->open(); }
  bool takes_tombstones() const override { return step_->takes_tombstones(); }
  bool is_parallel() const override { return step_->is_parallel(); }

 private:
  const std::unique_ptr<Step> step_;
  std::vector<std::string> names_;
  const Environment& environment_;
};

}  // namespace

std::string StepError::text() const {
  if (step == 0) return message;
  return "step " + std::to_string(step) + (column == 0 ? "" : ", column " + std::to_string(column)) + ": " + message;
}

Chain::Checked<std::unique_ptr<Chain>> Chain::compile(std::span<const std::string> texts, Environment environment) {
  if (texts.size() > kMaxSteps)
    return StepError{.step = kMaxSteps + 1, .message = "an action has at most " + std::to_string(kMaxSteps) + " steps"};
  auto chain = std::make_unique<Chain>();
  chain->environment_ = std::move(environment);
  for (std::size_t i = 0; i < texts.size(); ++i) {
    if (const auto added = chain->add(texts[i]); !added)
      return StepError{.step = i + 1,
                       .column = expressions::column_at(texts[i], added.error().offset),
                       .message = added.error().message};
    chain->has_masks_ |= expressions::calls_mask(texts[i]);
    expressions::report_unexpanded_key(texts[i], chain->environment_.diagnostics);
    if (!chain->environment_.read_file) continue;
    if (const auto key = expressions::mask_key(); !key && expressions::uses_mask_key(texts[i]))
      return StepError{.step = i + 1, .message = key.error().message};
    if (const auto opened = chain->links_.back().step->open(); !opened)
      return StepError{.step = i + 1, .message = opened.error().message};
  }
  return chain;
}

std::unique_ptr<core::Steps> Chain::copy() const {
  std::vector<std::string> texts;
  std::ranges::transform(links_, std::back_inserter(texts), &Link::text);
  auto chain = compile(texts, environment_).value();
  for (std::size_t step = 0; step < links_.size(); ++step)
    for (std::size_t i = 0; i < links_[step].read_fields.size(); ++i)
      chain->links_[step].read_fields[i].usage->original = links_[step].read_fields[i].usage;
  return chain;
}

Parsed<void> Chain::add(const std::string& text) {
  if (const auto at = text.find('\b'); at != text.npos)
    return SyntaxError{at, "this is a backspace (in TOML, write a step that has backslashes between ''' and ''')"};
  FLEXI_TRY(const auto tokens, expressions::tokenize(text));
  const bool precedes_other_steps = links_.empty() || !links_.back().table.empty();
  if (tokens.front().is("table") && precedes_other_steps) return add_table_step(text, tokens);
  const auto* verb = find_verb(tokens.front());
  if (!verb) return unknown_verb(tokens.front());
  has_masks_ |= verb == &kRowMask;
  StepParser parser(text, std::span(tokens).subspan(1), verb->usage);
  FLEXI_TRY(auto step, verb->make(parser, environment_));
  if (!parser.at_end()) return parser.expected("the end of the step");
  note_row_use(*step, parser);
  if (input_access_ == Verb::Access::reads_fields) {
    input_access_ = verb->access;
    for (const auto& path : parser.read_fields) projection_.add(path);
  }
  if (step->prefetches()) max_inputs_ = kMaxPrefetchedInputs;
  else if (environment_.diagnostics.is_enabled() && !parser.read_columns.empty())
    step = std::make_unique<ColumnCheck>(std::move(step), parser.read_columns, environment_);
  links_.push_back({std::move(step), std::move(parser.read_fields), text, parser.event_use.tests_operation,
                    parser.failed_column});
  return core::ok();
}

Parsed<void> Chain::add_table_step(const std::string& text, std::span<const Token> tokens) {
  StepParser parser(text, tokens.subspan(1), "one expression for each mask or filter");
  FLEXI_TRY(const auto table, parser.name("a table"));
  FLEXI_TRY(auto step, make_table_step(parser, environment_, table, table_uses_));
  if (!parser.at_end()) return parser.expected("the end of the step");
  auto& effects = table_effects_[table];
  step->add_effects(effects, parser.event_use);
  if (table == kEveryTable) {
    step->add_effects(row_effects_, parser.event_use);
    for (auto& [name, own] : table_effects_) step->add_effects(own, parser.event_use);
  }
  has_masks_ |= !effects.written_columns.empty();
  row_effects_.edits |= effects.edits;
  row_effects_.needs_whole_rows |= effects.needs_whole_rows;
  names_row_ = true;
  input_access_ = Verb::Access::whole;
  if (!environment_.mirror) environment_.mirror.emplace();  // keys and former rows are masked for any destination
  links_.push_back({.step = std::move(step),
                    .read_fields = {},
                    .text = text,
                    .failed_column = parser.failed_column,
                    .table = table});
  return core::ok();
}

void Chain::begin_change(Work& work) {
  auto& document = work.documents.front();
  const auto* effects = &row_effects_;
  if (!table_effects_.empty()) {
    const auto change = expressions::ChangeView::of(document);
    work.table = change ? change->table() : "";
    if (work.table.empty() && !document.is_tombstone())
      return fail(work, links_.size(), core::invalid_argument("masks and row filters need a table's change events"));
    if (const auto own = table_effects_.find(work.table); own != table_effects_.end()) effects = &own->second;
  }
  work.change = std::make_unique<expressions::RowChange>(document, *environment_.mirror, *effects);
}

void Chain::note_row_use(const Step& step, const StepParser& parser) {
  for (const auto& path : parser.read_fields)
    if (const auto column = row_column(path); !column.empty())
      read_columns_.push_back({std::string(column), links_.size() + 1, row_effects_.edits});
  step.add_effects(row_effects_, parser.event_use);
  for (auto& [table, effects] : table_effects_) step.add_effects(effects, parser.event_use);
  names_row_ |= parser.event_use.names_row;
  for (const auto& path : parser.written_fields) {
    const auto field = expressions::EventField::of(path);
    sets_operation_ |= field.member == "op";
    if (field.member != "after") continue;
    names_row_ = true;
    row_effects_.written_columns.emplace(field.column);
    for (auto& [table, effects] : table_effects_) effects.written_columns.emplace(field.column);
  }
}

core::Result<void> Chain::run(std::span<const core::Entry> inputs, Sink& sink) {
  arena_.clear();
  work_.resize(inputs.size());
  for (std::size_t i = 0; i < inputs.size(); ++i) {
    work_[i].failure.reset();
    work_[i].attempts = 1;
    work_[i].documents.clear();
    work_[i].documents.emplace_back(inputs[i], environment_.action, arena_);
    if (input_access_ != Verb::Access::whole) work_[i].documents.front().project(&projection_);
    if (feeds_mirror()) begin_change(work_[i]);
    if (inputs[i].schema.empty() || work_[i].failure) continue;
    const auto root = work_[i].documents.front().root();
    work_[i].input = root ? root.value() : Value();
  }
  for (std::size_t step = 0; step < links_.size(); ++step) run_step(step, sink);
  if (feeds_mirror()) finish_changes(sink);

  core::Result<void> result = core::ok();
  std::size_t finished = 0;
  for (auto& work : work_) {
    if (const auto written = write_outputs(work.documents, work.input); !written)
      fail(work, links_.size() - 1, written.error());
    if (work.failure && work.failure->kind != core::ErrorKind::invalid_argument) result = std::move(*work.failure);
    else if (work.failure) sink.reject_after(inputs[finished++], std::move(*work.failure), work.attempts);
    else if (!sink.finish(inputs[finished++], outputs_) || arena_.used() > kMaxWorkingBytes) break;
  }
  if (max_inputs_ == 1) return result;
  work_.clear();
  for (const auto& link : links_) link.step->end_run(finished == inputs.size());
  return result;
}

/// A row of a snapshot is whole and has no former values, so it needs no RowChange.
core::CellSteps::Outcome Chain::run_on_cells(const core::Entry& event, Cells& cells, const Sink& sink) {
  arena_.clear();
  work_.resize(1);
  auto& work = work_.front();
  auto& documents = work.documents;
  documents.clear();
  documents.emplace_back(event, environment_.action, arena_);
  cell_masks_.begin_row(cells.layout, documents.front(), table_uses_);
  if (cell_masks_.needs_events()) return Outcome::needs_event;
  work.table = cell_masks_.table();
  for (std::size_t step = 0; step < links_.size(); ++step) {
    if (skips(work, step)) continue;
    const bool is_parsed = documents.front().root().has_value();  // once, instead of in each copy that a step makes
    if (!is_parsed || !apply(documents, {.sink = sink, .step = step})) return Outcome::needs_event;
    if (documents.empty()) return Outcome::filtered;
  }
  return cell_masks_.apply(documents.front(), cells) ? Outcome::kept : Outcome::needs_event;
}

void Chain::finish_changes(const Sink& sink) {
  std::size_t step = 0, i = 0;
  const expressions::RowChange::Run run_again = [&](Documents& documents) -> core::Result<void> {
    for (step = 0; step < links_.size(); ++step) {
      if (skips(work_[i], step)) continue;
      FLEXI_TRY(apply(documents, {.sink = sink, .step = step}));
    }
    return core::ok();
  };
  for (; i < work_.size(); ++i) {
    auto& work = work_[i];
    if (work.failure) continue;
    step = links_.size();
    const auto finished = work.change->finish(work.documents, run_again);
    if (finished) continue;
    fail(work, step, finished.error());
    if (finished.error().kind != core::ErrorKind::invalid_argument) work_.resize(i + 1);
  }
}

void Chain::enter_step(Document& document, std::size_t step) const {
  auto* pass = document.row_pass();
  if (!pass) return;
  pass->step = step;
  const bool may_become_row = sets_operation_ && pass->row == expressions::RowPass::Row::none;
  pass->reads_unknown_as_null = !pass->is_recomputing && (links_[step].tests_operation || may_become_row);
}

core::Result<void> Chain::apply_to_change(Document& document, const Context& context) {
  auto& step = *links_[context.step].step;
  const auto earlier = std::ssize(next_);
  enter_step(document, context.step);
  if (auto applied = step.apply(document, next_, context); !applied) {
    const bool is_unknown = document.row_pass()->absorb(applied.error());
    if (!is_unknown) return applied;
    next_.erase(next_.begin() + earlier, next_.end());
    FLEXI_TRY(step.apply_unknown(document, next_));
  }
  std::for_each(next_.begin() + earlier, next_.end(), expressions::RowChange::mark_missing_columns);
  return core::ok();
}

void Chain::run_step(std::size_t step, const Sink& sink) {
  if (auto& current = *links_[step].step; current.prefetches())
    for (auto& work : work_)
      for (std::size_t i = 0; i < work.documents.size(); ++i) {
        if (work.documents[i].is_tombstone()) continue;
        enter_step(work.documents[i], step);
        current.prefetch(work.documents[i], {.sink = sink, .step = step, .index = i});
      }
  const auto byte_limit = arena_.used() + kMaxRunBytes;
  for (std::size_t i = 0, documents = 0; i < work_.size(); ++i) {
    auto& work = work_[i];
    if (work.documents.empty() || skips(work, step)) continue;
    if (const auto applied = apply(work.documents, {.sink = sink, .step = step, .attempts = &work.attempts}); !applied)
      fail(work, step, applied.error());
    else if (observer_.applied) observer_.applied(step, work.documents);
    documents += work.documents.size();
    const bool waits = work.failure && work.failure->kind != core::ErrorKind::invalid_argument;
    if (waits || documents > kMaxOutputs || arena_.used() > byte_limit) work_.resize(i + 1);
  }
}

core::Result<void> Chain::apply(Documents& documents, Context context) {
  const expressions::HiddenValues hidden(has_masks_);
  auto& step = *links_[context.step].step;
  next_.clear();
  for (; context.index < documents.size(); ++context.index) {
    auto& document = documents[context.index];
    if (document.is_tombstone() && !step.takes_tombstones()) {
      next_.push_back(document);
    } else if (document.row_pass()) {
      FLEXI_TRY(apply_to_change(document, context));
    } else if (auto applied = step.apply(document, next_, context); !applied) {
      if (documents.size() > 1 && applied.error().kind == core::ErrorKind::invalid_argument)
        applied.error().message +=
            " (in part " + std::to_string(context.index + 1) + " of " + std::to_string(documents.size()) + ")";
      return applied;
    }
    if (next_.size() > kMaxOutputs)
      return core::invalid_argument("one message may have at most " + std::to_string(kMaxOutputs) + " outputs");
    if (arena_.used() > kMaxWorkingBytes) return core::invalid_argument("the message needs more than 1 GiB of memory");
  }
  documents.swap(next_);
  return core::ok();
}

void Chain::fail(Work& work, std::size_t step, core::Error error) {
  StepError located{.step = step < links_.size() ? step + 1 : 0, .message = std::move(error.message)};
  if (error.code == Argument::kFailed && step < links_.size()) located.column = *links_[step].failed_column;
  if (observer_.failed) observer_.failed(located);
  error.message = located.text();
  if (step < links_.size() && !links_[step].table.empty())
    error.message = "a mask or filter of " + work.table + ": " + located.message;
  work.failure = std::move(error);
  work.documents.clear();
}

core::Result<void> Chain::write_outputs(Documents& documents, const Value& input) {
  outputs_.clear();
  std::size_t bytes = 0;
  for (auto& document : documents) {
    FLEXI_TRY(check_computed_cells(document));
    FLEXI_TRY(auto record, document.result(buffer_));
    bytes += record.value_bytes().size() + record.key_bytes().size() + record.headers.encoded.size() +
             document.entry().origin.encoded.size();
    if (bytes > expressions::kMaxValueBytes)
      return core::invalid_argument(
          "the outputs of one message may have at most 64 MiB (remove large fields before split)");
    if (record.value && &document != &documents.back()) record.value = arena_.keep(*record.value);
    auto schema = document.entry().schema;
    if (row_effects_.edits) {
      FLEXI_TRY(schema, kept_types_.schema_of(document, input));
    }
    outputs_.push_back({.record = record, .is_csv_row = document.has_cells(), .schema = schema});
  }
  return core::ok();
}

void Chain::report_warnings() {
  const bool has_all_columns = environment_.mirror && *environment_.mirror->has_all_columns;
  for (std::size_t i = 0; i < links_.size(); ++i) {
    const auto diagnostics = about_step(environment_, i);
    for (const auto& field : links_[i].read_fields)
      if (!has_all_columns || row_column(field).empty()) field.report_if_never_found(diagnostics);
  }
}

}  // namespace flexi::steps
