// SPDX-License-Identifier: Apache-2.0
#include "engine/child_rows.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/error_codes.hpp"
#include "core/input_observer.hpp"
#include "engine/retries.hpp"
#include "expressions/json_parser.hpp"
#include "rows/row_renderer.hpp"
#include "runtime/text/json.hpp"
#include "tables/similar_name.hpp"

namespace flexi::engine {

using core::Result;
using expressions::Value;

namespace {

/// Takes the pages of one child request.
class RequestIntake final : public core::Intake, private core::InputObserver {
 public:
  using Visit = std::function<Result<void>(std::string_view item)>;
  RequestIntake(core::Intake& table, Visit visit) : table_(table), visit_(std::move(visit)) {
    report_to(table.diagnostics());
  }

  int pages() const { return pages_; }

  /// Continues at the last checkpoint if it is called again.
  Result<void> read(const ApiScan::ReadPages& read_pages) {
    items_.clear();
    const auto outcome = read_pages(*this);
    return visited_ ? outcome : visited_;
  }

  bool add(const core::Record& record, const core::Origin& origin) override {
    if (!origin.defect.empty()) visited_ = core::invalid_argument(std::string(origin.defect));
    items_.emplace_back(record.value_bytes());
    return items_.size() < capacity();
  }
  bool push(std::string_view checkpoint) override {
    for (const auto& item : std::exchange(items_, {}))
      if (visited_) visited_ = visit_(item);
    if (!checkpoint.empty()) checkpoint_ = checkpoint;
    return !stopping();
  }
  std::size_t capacity() const override { return table_.capacity(); }
  std::uint64_t committed_count() const override { return table_.committed_count(); }
  bool wait_committed(std::uint64_t, std::chrono::milliseconds) override { return true; }
  bool flush(std::chrono::milliseconds) override { return true; }
  std::string checkpoint() const override { return checkpoint_; }
  core::InputObserver* input_observer() const override { return observer_; }
  bool needs_dedup_keys() const override { return false; }
  bool sleep(std::chrono::milliseconds time) override { return table_.sleep(time); }
  bool stopping() const override { return !visited_ || table_.stopping(); }
  void report_connected() override {}
  void report_lost(std::uint64_t count, std::string_view reason) override { table_.report_lost(count, reason); }
  void report_notice(std::string_view text) override { table_.report_notice(text); }

 private:
  void observe_record(const core::Record&, const core::Origin&) override {}
  void observe_header(std::string_view, const core::FileHeader&) override {}
  void observe_page(std::size_t) override {
    ++pages_;
    core::report_page(table_, 0);
  }

  core::InputObserver* const observer_ = this;
  core::Intake& table_;
  int pages_ = 0;
  const Visit visit_;
  Result<void> visited_ = core::ok();
  std::vector<std::string> items_;
  std::string checkpoint_;
};

class ChildRows final : public tables::TableScan {
 public:
  explicit ChildRows(ChildTable table) : table_(std::move(table)), options_(table_.api.child(table_.position)) {}

  Result<void> run(core::Intake& intake) override {
    intake_ = &intake;
    const auto outcome = table_.replay_parents([this](std::span<const rows::Row> parents) -> Result<void> {
      for (const auto& parent : parents) {
        if (intake_->stopping()) return core::cancelled("the run was interrupted");
        if (const auto added = add_children(renderer_.json(parent)); !added) return about_parent(added.error());
      }
      return core::ok();
    });
    if (outcome) return core::ok();
    return after_last_attempt(outcome.error());
  }

 private:
  core::Error about_parent(core::Error error) const {
    Names values;
    for (const auto& field : key_) values.push_back(std::string(field.name) + " " + std::string(field.value.text));
    error.message.insert(0, options_.name + (values.empty() ? "" : " of ") + tables::comma_separated(values) + ": ");
    return error;
  }

  Result<void> read_key(const Value& parent) {
    Names names;
    for (const auto& member : parent.members()) names.emplace_back(member.name);
    for (const auto& field : table_.link.parent_key) {
      const auto* name = parent.find(field) ? &field : tables::find_similar_name(names, field, std::identity());
      if (!name || parent[*name].is_null())
        return core::invalid_argument("a parent has no value for its key \"" + field + "\"");
      key_.push_back({.name = table_.link.columns[key_.size()], .value = parent[*name]});
    }
    return core::ok();
  }

  Result<void> add_children(std::string_view row) {
    key_.clear();
    count_ = 0;
    parent_arena_.clear();
    FLEXI_TRY(const auto parent, expressions::parse_json(row, parent_arena_));
    FLEXI_TRY(read_key(parent));
    const auto& path = options_.array;
    if (!path) return add_requested(parent);
    const auto* array = path->find(parent);
    if (!array || array->is_null()) return core::ok();
    if (array->kind != Value::Kind::array)
      return core::invalid_argument(path->text + " is " + expressions::describe(*array) + ", not an array");
    report_if_cut_off(parent, *path);
    for (const auto& element : array->members()) {
      FLEXI_TRY(add_row(element.value));
    }
    return core::ok();
  }

  void report_if_cut_off(const Value& parent, const expressions::Path& array) {
    const expressions::Path outer{.segments = {array.segments.begin(), array.segments.end() - 1}};
    const auto* owner = outer.find(parent);
    if (is_cut_off_ || !owner || owner->kind != Value::Kind::object) return;
    const auto sign = table_.api.find_paging_sign(*owner, array.segments.back().name, outer.segments.empty());
    if (sign.empty()) return;
    is_cut_off_ = true;
    const auto& name = options_.name;
    intake_->diagnostics().report("pages-missed"_code,
                                  array.text + " holds only the first items, as its " + sign + " shows",
                                  "to get all, request them, as in child." + name + "=/PATH/{id}/" + name);
  }

  Result<void> add_requested(const Value& parent) {
    FLEXI_TRY(url_, table_.api.child_url(table_.position, parent));
    if (url_.empty()) return core::ok();
    if (!read_pages_) read_pages_ = table_.api.open_child(table_.position, url_);
    auto outcome = read_list();
    const bool is_missing = !outcome && count_ == 0 && (outcome.error().status == 404 || outcome.error().status == 410);
    if (!is_missing) return outcome;
    if (options_.is_optional) return core::ok();
    return core::invalid_argument(outcome.error().message + " (if that means no rows, add child." + options_.name +
                                  ".optional=yes)");
  }

  Result<void> read_list() {
    RequestIntake first(*intake_, std::bind_front(&ChildRows::add_item, this));
    FLEXI_TRY(read_with_retries(first));
    if (first.pages() == 1 || !table_.deletes_rows() || !table_.link.index_column.empty()) return core::ok();
    RequestIntake second(*intake_, std::bind_front(&ChildRows::add_item, this));
    return read_with_retries(second);
  }

  Result<void> read_with_retries(RequestIntake& request) {
    for (Retries retries(table_.observer);;) {
      const auto earlier = count_;
      auto outcome = request.read(read_pages_);
      if (count_ > earlier) retries.reset();
      if (outcome || request.stopping() || !retries.pause_after(outcome.error())) return outcome;
    }
  }

  Result<void> add_item(std::string_view text) {
    item_arena_.clear();
    const auto item = expressions::parse_json(text, item_arena_);
    if (!item) return core::invalid_argument("the response " + item.error().message);
    return add_row(item.value());
  }

  Result<void> add_row(const Value& item) {
    const auto index = std::to_string(count_++);
    auto fields = key_;
    if (const auto& name = table_.link.index_column; !name.empty())
      fields.push_back({.name = name, .value = Value::number(index)});
    const auto added = fields.size();
    const expressions::Member wrapped{.name = "value", .value = item};
    for (const auto& member : item.kind == Value::Kind::object ? item.members() : std::span(&wrapped, 1)) {
      const auto own = std::span(fields).first(added);
      const auto namesake = std::ranges::find(own, member.name, &expressions::Member::name);
      if (namesake == own.end()) fields.push_back(member);
      else if (namesake->value.text != member.value.text)
        return core::invalid_argument("an item has another value in \"" + std::string(member.name) +
                                      "\", which sync adds: rename that table");
    }
    row_.clear();
    for (const auto& field : fields) {
      runtime::append_json_string(row_.append(row_.empty() ? "{" : ","), field.name);
      FLEXI_TRY(append_json(row_.append(":"), field.value));
    }
    if (intake_->add({.value = row_.append("}")}, {}) || intake_->push()) return core::ok();
    return core::cancelled("the run was interrupted");
  }

  const ChildTable table_;
  const ApiScan::Child options_;
  core::Intake* intake_ = nullptr;
  rows::RowRenderer renderer_;
  std::string url_, row_;
  ApiScan::ReadPages read_pages_;
  expressions::Arena parent_arena_, item_arena_;
  bool is_cut_off_ = false;
  // Of the current parent.
  std::vector<expressions::Member> key_;
  std::int64_t count_ = 0;
};

}  // namespace

std::shared_ptr<tables::TableScan> make_child_rows(ChildTable table) {
  return std::make_shared<ChildRows>(std::move(table));
}

}  // namespace flexi::engine
