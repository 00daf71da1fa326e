// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/mirrors/masked_steps.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "apps/flows/mirrors/mask_rules.hpp"
#include "expressions/change_view.hpp"
#include "steps/chain.hpp"

namespace flexi::apps {

using core::Result;

namespace {

/// How the events of one table pass. It is replaced when they show a further column.
struct TableRoute {
  rows::Schema table{};
  TableAdmission::Verdict verdict{};
  tables::ColumnDecisions decisions{};
  std::shared_ptr<steps::Chain> chain{};

  Result<void> check_members(const expressions::ChangeView& change, expressions::Arena& arena) const {
    for (const auto& [name, literal, value] : change.after.members()) {
      if (!value.is_container() && !value.text.contains('{')) continue;
      if (std::ranges::contains(verdict.left_out_columns, name)) continue;
      FLEXI_TRY(const auto text, expressions::text_of(value, arena));
      FLEXI_TRY(decisions.check_members(table.table, name, text));
    }
    return core::ok();
  }
};

/// Rejects an input unless the steps have removed what it reveals, for example with its whole row.
class MemberCheckSink final : public core::Steps::Sink {
 public:
  MemberCheckSink(const TableRoute& route, expressions::Arena& arena, Sink& next)
      : route_(route), arena_(arena), next_(next) {}

  bool finish(const core::Entry& input, std::span<const core::Steps::Output> outputs) override {
    for (const auto& output : outputs) {
      const core::Entry entry{.record = output.record};
      expressions::Document event(entry, "", arena_);
      const auto change = expressions::ChangeView::of(event);
      const auto checked = change ? route_.check_members(*change, arena_) : core::ok();
      if (checked) continue;
      next_.reject(input, checked.error());
      return true;
    }
    return next_.finish(input, outputs);
  }
  void reject(const core::Entry& input, core::Error error) override { next_.reject(input, std::move(error)); }
  bool stopping() const override { return next_.stopping(); }

 private:
  const TableRoute& route_;
  expressions::Arena& arena_;
  Sink& next_;
};

class MaskedSteps final : public core::Steps, public core::CellSteps {
 public:
  MaskedSteps(MaskRules rules, steps::Environment environment, std::shared_ptr<TableAdmission> admission,
              std::shared_ptr<steps::Chain> literal)
      : rules_(std::move(rules)), environment_(std::move(environment)), admission_(std::move(admission)),
        literal_(std::move(literal)) {}

  std::size_t max_inputs() const override { return literal_->max_inputs(); }
  void report_warnings() override { literal_->report_warnings(); }
  bool has_side_effects() const override { return literal_->has_side_effects(); }
  bool is_parallel() const override { return literal_->is_parallel(); }
  bool takes_cells() const override { return literal_->takes_cells(); }

  std::unique_ptr<core::Steps> copy() const override {
    auto chain = std::static_pointer_cast<steps::Chain>(std::shared_ptr<core::Steps>(literal_->copy()));
    return std::make_unique<MaskedSteps>(rules_, environment_, admission_, std::move(chain));
  }

  /// Takes the first inputs that have the same chain.
  Result<void> run(std::span<const core::Entry> inputs, Sink& sink) override {
    FLEXI_TRY(const auto first, pass_of(inputs.front()));
    if (first.route->verdict.is_left_out) {
      sink.finish(inputs.front(), {});
      return core::ok();
    }
    if (first.may_reveal) {
      MemberCheckSink checking(*first.route, arena_, sink);
      return first.route->chain->run(inputs.first(1), checking);
    }
    std::size_t count = 1;
    for (; count < inputs.size(); ++count) {
      const auto next = pass_of(inputs[count]);
      if (!next || next.value().may_reveal || next.value().route->chain != first.route->chain) break;
    }
    return first.route->chain->run(inputs.first(count), sink);
  }

  Outcome run_on_cells(const core::Entry& event, Cells& cells, const Sink& sink) override {
    // The rows of one layout have the same table and columns.
    if (cells.layout != layout_ || cells.row.contains('{') || generation_ != admission_->generation()) {
      const auto pass = pass_of(event);
      if (!pass || pass.value().may_reveal) return Outcome::needs_event;
      layout_ = cells.layout;
      route_of_layout_ = pass.value().route;
    }
    if (route_of_layout_->verdict.is_left_out) return Outcome::filtered;
    return route_of_layout_->chain->run_on_cells(event, cells, sink);
  }

 private:
  using Route = std::shared_ptr<const TableRoute>;
  struct Pass {
    Route route;
    bool may_reveal = false;
  };

  Result<Pass> pass_of(const core::Entry& input) {
    if (const auto generation = admission_->generation(); generation != generation_) {
      generation_ = generation;
      routes_.clear();
      layout_.clear();
    }
    arena_.clear();
    expressions::Document event(input, "", arena_);
    const auto change = expressions::ChangeView::of(event);
    if (!change || change->table().empty()) return Pass{.route = other_messages_};  // the chain rejects them
    FLEXI_TRY(const auto route, route_of(*change));
    for (const auto& column : change->key.members())
      if (std::ranges::contains(route->verdict.left_out_columns, column.name)) {
        const tables::Addition addition{.table = route->table.table, .column = std::string(column.name)};
        return core::conflict(fmt::format("{} has no mask, and cannot be left out, because it is in the key. {}",
                                          addition.str(), addition.choices()));
      }
    const bool is_checked = admission_->checks_members() && !route->verdict.is_left_out;
    return Pass{.route = route, .may_reveal = is_checked && !route->check_members(*change, arena_)};
  }

  Result<Route> route_of(const expressions::ChangeView& change) {
    const auto name = change.table();
    auto& route = routes_[name];
    const auto has_known_columns = [&route](const expressions::Value& row) {
      std::size_t next = 0;
      return std::ranges::all_of(row.members(), [&](auto& each) { return route->table.find(each.name, next); });
    };
    const auto parts = {change.after, change.before, change.key};
    if (route && std::ranges::all_of(parts, has_known_columns)) return route;

    rows::Schema table{.table = name, .document = change.source.find("collection") ? "document" : ""};
    if (route && table.document.empty()) table.columns = route->table.columns;
    for (const auto& row : parts)
      for (const auto& member : row.members())
        if (!table.find(member.name)) table.columns.push_back({.name = std::string(member.name)});
    FLEXI_TRY(route, make_route(std::move(table), route));
    return route;
  }

  /// @param earlier of that table, or null
  Result<Route> make_route(rows::Schema table, const Route& earlier) {
    // Documents may have any number of different fields, but their verdict and decisions depend on none.
    const bool is_judged = earlier && !table.document.empty();
    TableRoute route = is_judged ? *earlier : TableRoute();
    if (!is_judged) {
      FLEXI_TRY(route.verdict, admission_->judge(table));
      table.objects = route.verdict.ancestors;
      route.decisions = rules_.decisions(table);
    }
    route.table = std::move(table);
    if (!route.verdict.is_left_out && (!is_judged || rules_.has_patterns())) {
      FLEXI_TRY(route.chain, chain_of(route));
    }
    return std::make_shared<const TableRoute>(std::move(route));
  }

  Result<std::shared_ptr<steps::Chain>> chain_of(const TableRoute& route) {
    constexpr std::size_t kMaxChains = 1'000;
    auto masks = rules_.hiding_masks(route.table);
    for (const auto& column : route.verdict.left_out_columns) masks.emplace(column, "NULL");
    if (masks == rules_.literal_masks(route.table)) return literal_;
    const auto texts = rules_.steps_of(route.table.table, masks);
    if (const auto found = chains_.find(texts); found != chains_.end()) return found->second;
    auto chain = steps::Chain::compile(texts, environment_);
    if (!chain) return core::conflict(fmt::format("the masks of {}: {}", route.table.table, chain.error().text()));
    if (chains_.size() == kMaxChains) chains_.clear();
    return chains_[texts] = std::move(chain).value();
  }

  const MaskRules rules_;
  const steps::Environment environment_;
  const std::shared_ptr<TableAdmission> admission_;
  // Chains and routes are shared, because one run may replace those that it uses.
  const std::shared_ptr<steps::Chain> literal_;
  const Route other_messages_ = std::make_shared<const TableRoute>(TableRoute{.chain = literal_});
  std::map<std::vector<std::string>, std::shared_ptr<steps::Chain>> chains_;
  std::map<std::string, Route> routes_;
  std::uint64_t generation_ = 0;
  std::string layout_;
  Route route_of_layout_;
  expressions::Arena arena_{64 << 10};
};

}  // namespace

Result<std::unique_ptr<core::Steps>> make_masked_steps(std::vector<std::string> texts, steps::Environment environment,
                                                       std::shared_ptr<TableAdmission> admission) {
  auto chain = steps::Chain::compile(texts, environment);
  if (!chain) return core::invalid_argument(chain.error().text());
  MaskRules rules(texts);
  if (!rules.hides_values()) return std::unique_ptr<core::Steps>(std::move(chain).value());
  return std::unique_ptr<core::Steps>(std::make_unique<MaskedSteps>(std::move(rules), std::move(environment),
                                                                    std::move(admission), std::move(chain).value()));
}

}  // namespace flexi::apps
