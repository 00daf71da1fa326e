// SPDX-License-Identifier: Apache-2.0
#include "expressions/row_changes.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "drivers/changes/debezium/envelope.hpp"
#include "expressions/change_view.hpp"

namespace flexi::expressions {

namespace {

/// The members of "source" that all changes of a table share.
constexpr std::array<std::string_view, 6> kTableMembers{"connector", "name", "db", "schema", "table", "collection"};

std::vector<std::string_view> unchanged_columns(Document& event, const ChangeView& change) {
  auto names = event_names(event, "unchanged");
  if (change.op == 'r' || !change.source.find("version")) return names;
  for (const auto& [name, literal, value] : change.after.members())
    if (value.text == drivers::changes::kUnavailableText || value.text == drivers::changes::kUnavailableBytes)
      names.push_back(name);
  return names;
}

/// Lists only those of the columns that are still null.
void keep_json_nulls(Document& event, std::string_view member, const Value& row) {
  auto names = event_names(event, member);
  std::erase_if(names, [&row](auto name) { return !row.find(name) || !row[name].is_null(); });
  set_event_names(event, member, names);
}

bool names_its_table(const ChangeView& change) {
  return !change.source.is_unknown() &&
         std::ranges::none_of(kTableMembers, [&change](auto name) { return change.source[name].is_unknown(); });
}

}  // namespace

class RowChange::Rewriter {
 public:
  Rewriter(const RowChange& change, const ChangeView& view, Documents& outputs, const Run& run)
      : change_(change), policy_(change.policy_), effects_(change.effects_), in_(view), arena_(change.input_.arena()),
        outputs_(outputs), run_(run) {}

  core::Result<void> rewrite() {
    if (!in_.has_new_row()) return finish_removal();
    if (outputs_.empty()) return in_.op == 'u' ? remove_leaving_row() : core::ok();
    if (!change_.unchanged_.empty()) {
      FLEXI_TRY(list_unchanged_columns());
    }
    if (outputs_.size() != 1) return core::ok();  // finish_removal() reports a split
    const auto out = ChangeView::of(outputs_.front());
    if (!out) return core::ok();
    keep_json_nulls(outputs_.front(), "json_nulls", out->after);
    if (!out->has_key()) return in_.op == 'u' ? replace_former_row(*out) : core::ok();
    hide_former_values(*out);
    return touches_key(*out) ? replace_key(*out) : core::ok();
  }

 private:
  /// What the steps made of the row before this change.
  struct Former {
    RowPass pass{.is_recomputing = true};
    bool is_filtered = false;
    Value key = kUnknown, row = kUnknown;
  };

  void warn(core::Code code, const std::string& problem, const std::string& remedy = {}) const {
    policy_.diagnostics.report(code, "table " + in_.table() + ": " + problem, remedy);
  }

  core::Result<void> object_to(const std::string& problem) const {
    if (!policy_.rejects) {
      warn("steps-not-mirrored"_code, problem);
      return core::ok();
    }
    auto error = core::invalid_argument("table " + in_.table() + ": " + problem);
    error.code = kUnmirrorableCode;
    return error;
  }

  /// The steps then see the event like any other message.
  core::Result<void> run_plainly() {
    outputs_.assign(1, change_.input_);
    return run_(outputs_);
  }

  core::Result<Former> recompute() const {
    Former former;
    if (in_.has_key()) former.pass.row = RowPass::Row::key_only;
    Documents documents{change_.input_};
    auto& event = documents.front();
    auto source = in_.source;
    for (const auto& member : in_.source.members())
      if (std::ranges::count(kTableMembers, member.name) == 0)
        source = with_member(source, member.name, kUnknown, arena_);
    set_event_member(event, "source", source);
    set_event_member(event, "op", in_.has_key() ? Value::string("c") : kUnknown);
    set_event_member(event, "before", in_.has_key() ? Value() : kUnknown);
    set_event_member(event, "after", in_.has_key() ? with_unknown_rest(in_.key, arena_) : in_.before);
    event.set_row_pass(&former.pass);
    FLEXI_TRY(run_(documents));
    former.is_filtered = documents.empty();
    if (former.is_filtered) return former;
    former.key = event_member(documents.front(), "key");
    former.row = event_member(documents.front(), "after");
    return former;
  }

  /// The mirror may have the row, because the update need not show its former values.
  core::Result<void> remove_leaving_row() {
    RowPass pass{.row = RowPass::Row::none};
    auto& event = outputs_.emplace_back(change_.input_);
    set_event_member(event, "op", Value::string("d"));
    set_event_member(event, "after", {});
    if (in_.has_key()) set_event_member(event, "before", in_.key);
    for (const auto* name : {"unchanged", "json_nulls", "updateDescription"}) set_event_member(event, name, kUnknown);
    event.set_row_pass(&pass);
    mark_missing_columns(event);
    const auto ran = run_(outputs_);
    if (!ran && ran.error().kind != core::ErrorKind::invalid_argument) return ran;
    if (!pass.undecided[change_.pass_.step]) {
      outputs_.clear();  // the filter that dropped the update does not depend on the row
      return core::ok();
    }
    FLEXI_TRY(ran);
    return finish_removal();
  }

  /// Of a delete or a truncate.
  core::Result<void> finish_removal() {
    if (outputs_.empty()) return core::ok();
    auto& event = outputs_.front();
    const auto out = ChangeView::of(event);
    if (outputs_.size() > 1 || !out || !names_its_table(*out)) {
      FLEXI_TRY(object_to(
          "the steps split a row or choose its table by its values, so deletes cannot follow it (use a "
          "flow with `where` for each table, or drop deletes first with `where $.op IN ('r', 'c', 'u')`)"));
      return run_plainly();
    }
    const bool is_soft_delete = out->op != in_.op && out->has_new_row();
    if (!is_soft_delete) set_event_member(event, "after", {});
    if (in_.op == 't') return core::ok();
    if (!out->has_key() && !out->key.is_unknown()) return replace_former_row(*out);
    hide_former_values(*out);
    return replace_key(*out);
  }

  core::Result<void> list_unchanged_columns() {
    if (effects_.needs_whole_rows && !policy_.has_whole_rows)
      warn("steps-lack-value"_code,
           "an update lacks the unchanged column " + excerpt(change_.unchanged_.front()) +
               ", so the mirror's row may be incomplete or outdated",
           "give the source table REPLICA IDENTITY FULL");
    if (change_.pass_.undecided.any()) outputs_.clear();
    for (auto& event : outputs_) {
      const auto row = event_member(event, "after");
      if (row.is_unknown()) return run_plainly();
      std::vector<std::string_view> names;
      for (const auto& column : row.members())
        if (column.value.is_unknown()) names.push_back(column.name);
      for (const auto name : change_.unchanged_)
        if (!row.find(name) && !effects_.removed_columns.contains(name)) names.push_back(name);
      set_event_names(event, "unchanged", names);
      // The row may be entering the filter, and has since been deleted. Unlike an update, an insert that lacks columns
      // need not create it, which a NOT NULL column would refuse.
      if (effects_.filters && policy_.has_whole_rows) set_event_member(event, "op", Value::string("c"));
    }
    return core::ok();
  }

  /// A mirror ignores `before` if there is a key, but dead letters and other destinations would show it.
  void hide_former_values(const ChangeView& out) {
    const auto kept = members_where(out.before, arena_, [&](const Member& column) {
      const bool is_masked = effects_.written_columns.contains(column.name);
      return !is_masked || out.key.find(column.name) || !is_same_value(column.value, in_.before[column.name]);
    });
    if (kept.size != out.before.size) set_event_member(outputs_.front(), "before", kept);
  }

  bool touches_key(const ChangeView& out) const {
    return std::ranges::any_of(in_.key.members(), [&](const Member& column) {
      return !is_same_value(out.after[column.name], in_.after[column.name]);
    });
  }

  core::Result<void> replace_key(const ChangeView& out) {
    FLEXI_TRY(const auto former, recompute());
    if (former.is_filtered) {
      if (!out.has_new_row()) outputs_.clear();
      return core::ok();
    }
    const auto needs_unknown = [&former](const Member& column) { return former.row[column.name].is_unknown(); };
    if (former.pass.failure && std::ranges::any_of(out.key.members(), needs_unknown)) {
      if (out.has_new_row() || former.pass.undecided.none()) return *former.pass.failure;
      outputs_.clear();  // a filter has kept this row from the step that fails
      return core::ok();
    }
    auto key = contains_unknown(out.key) ? former.key : out.key;
    if (contains_unknown(key) || key.size == 0) {
      FLEXI_TRY(object_to("the steps compute $.key from values that a delete lacks (use only the key's own columns)"));
      return run_plainly();
    }
    for (const auto& column : key.members()) {
      if (!is_same_value(column.value, in_.key[column.name])) continue;  // a step has set `$.key` itself
      FLEXI_TRY(const auto value, key_value(column, out, former));
      key = with_member(key, column.name, value, arena_);
    }
    if (is_same_value(key, out.key)) return core::ok();
    auto before = event_member(outputs_.front(), "before");
    for (const auto& column : key.members())
      if (before.find(column.name)) before = with_member(before, column.name, column.value, arena_);
    set_event_member(outputs_.front(), "before", before);
    return set_event_key(outputs_.front(), key);
  }

  /// @return empty if deletes and updates agree on the column's value
  std::string_view key_problem(const Member& column, const ChangeView& out, const Value& computed) const {
    if (effects_.removed_columns.contains(column.name) && column.name != "_id") return "remove";
    const auto is_constant = [this](const Member& each) { return effects_.constant_columns.contains(each.name); };
    if (std::ranges::all_of(out.key.members(), is_constant)) return "give every row the same value in";
    const auto* written = in_.has_new_row() && out.has_new_row() ? out.after.find(column.name) : nullptr;
    const bool is_changed = written && !is_same_value(*written, in_.after[column.name]);
    if (contains_unknown(computed) || (is_changed && !is_same_value(*written, computed)))
      return "use another column, a service or a changing value for";
    return {};
  }

  core::Result<Value> key_value(const Member& column, const ChangeView& out, const Former& former) const {
    const auto computed = former.row.find(column.name) ? former.row[column.name] : column.value;
    const auto subject = [&column] { return "the key column " + excerpt(column.name); };
    if (const auto problem = key_problem(column, out, computed); !problem.empty()) {
      const auto field = "$.after." + std::string(column.name);
      FLEXI_TRY(object_to("the steps " + std::string(problem) + " " + subject() +
                          ", so the mirror can find its rows only by storing the source's values (compute it from the "
                          "key alone, as in `set " +
                          field + " = sha256(" + field + ")`)"));
      return column.value;
    }
    if (is_same_value(computed, column.value)) return computed;
    if (policy_.keys == MirrorPolicy::Keys::of_source) {
      warn("steps-need-snapshot"_code,
           "the steps do not apply to " + subject() +
               ", because version 0.3.0 began this mirror with the source's values",
           "copy it again with --restart; for a server, see docs/guides/mirror-steps.md");
      return column.value;
    }
    if (policy_.keys == MirrorPolicy::Keys::newly_computed)
      warn("steps-need-snapshot"_code,
           "the steps have changed and compute " + subject() + ", so rows with their former keys stay in the mirror",
           "take a new snapshot of the table");
    if (computed.is_null()) return core::invalid_argument("the steps make " + subject() + " null");
    return computed;
  }

  /// Of a table without a key, whose mirror looks for a row that equals `before`.
  core::Result<void> replace_former_row(const ChangeView& out) {
    if (in_.has_key() || in_.before.size == 0) return core::ok();
    FLEXI_TRY(const auto former, recompute());
    auto& event = outputs_.front();
    // A row for which a step fails was a dead letter, so the mirror lacks it too.
    if (former.is_filtered || former.pass.failure) {
      set_event_member(event, "op", Value::string("c"));
      set_event_member(event, "before", {});
      set_event_names(event, "before_json_nulls", {});
      if (!in_.has_new_row() || !out.has_new_row()) outputs_.clear();
      return core::ok();
    }
    // An added column, such as the time of the copy, is not needed to find the row.
    auto row = members_where(former.row, arena_, [](const Member& column) { return !contains_unknown(column.value); });
    bool is_known = former.pass.undecided.none() && !former.row.is_unknown();
    for (const auto& [name, literal, value] : in_.before.members()) {
      if (!contains_unknown(former.row[name])) continue;
      const auto* written = out.before.find(name);  // the steps may have set `$.before` themselves
      is_known &= written && !contains_unknown(*written) && (value.is_null() || !is_same_value(*written, value));
      row = with_member(row, name, out.before[name], arena_);
    }
    if (!is_known) {
      FLEXI_TRY(object_to("it has no key, and a filter or column depends on $.op, a service or a changing value, so "
                          "updates and deletes cannot find their row (give the table a primary key)"));
      return run_plainly();
    }
    set_event_member(event, "before", row);
    keep_json_nulls(event, "before_json_nulls", row);
    return core::ok();
  }

  const RowChange& change_;
  const MirrorPolicy& policy_;
  const RowEffects& effects_;
  const ChangeView& in_;
  Arena& arena_;
  Documents& outputs_;
  const Run& run_;
};

RowChange::RowChange(Document& document, const MirrorPolicy& policy, const RowEffects& effects)
    : input_(document), policy_(policy), effects_(effects) {
  const auto view = ChangeView::of(input_);
  if (!view) return;
  document = input_;  // it is parsed now
  document.set_row_pass(&pass_);
  if (!view->has_new_row()) {
    pass_.row = RowPass::Row::none;
    mark_missing_columns(document);
    return;
  }
  unchanged_ = unchanged_columns(input_, *view);
  auto row = view->after;
  for (const auto name : unchanged_) row = with_member(row, name, kUnknown, document.arena());
  if (!unchanged_.empty()) set_event_member(document, "after", row);
}

void RowChange::mark_missing_columns(Document& document) {
  const auto* pass = document.row_pass();
  if (!pass || pass->row == RowPass::Row::whole) return;
  auto row = event_member(document, "after");
  if (row.kind != Value::Kind::object) {
    set_event_member(document, "after", {.presence = Value::Presence::unknown_as_null});
    return;
  }
  // A step that tests `$.op` has computed these from the missing row.
  if (pass->row == RowPass::Row::none)
    for (const auto& column : row.members())
      if (column.value.is_null() && !column.value.is_unknown())
        row = with_member(row, column.name, {.presence = Value::Presence::unknown_as_null}, document.arena());
  set_event_member(document, "after", with_unknown_rest(row, document.arena()));
}

core::Result<void> RowChange::finish(Documents& outputs, const Run& run) {
  const auto view = ChangeView::of(input_);
  if (!view) return core::ok();
  auto result = Rewriter(*this, *view, outputs, run).rewrite();
  for (auto& output : outputs) output.set_row_pass(nullptr);
  return result;
}

}  // namespace flexi::expressions
