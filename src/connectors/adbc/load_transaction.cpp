// SPDX-License-Identifier: Apache-2.0
#include "connectors/adbc/load_transaction.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "connectors/adbc/catalog.hpp"
#include "connectors/adbc/old_table.hpp"
#include "connectors/adbc/staged_table.hpp"
#include "rows/exact_types.hpp"
#include "tables/sync/repeated_key.hpp"

namespace flexi::connectors::adbc {

using core::Result;

namespace {

class LoadTransaction final : public tables::SinkTransaction {
 public:
  LoadTransaction(SharedSession& shared, Session& session, const Address& address, const tables::TableContent& content,
                  tables::LoadContext context)
      : shared_(shared), session_(session), address_(address), content_(content), context_(std::move(context)) {
    context_.diagnostics = context_.diagnostics.about(address.name);
  }

  Result<Outcome> stage(bool is_trial) override { return done(stage_rows(is_trial)); }
  Result<Outcome> compare() override { return done(comparison_.is_complete ? compare_rows() : core::ok()); }
  const tables::Comparison& comparison(std::size_t) const override { return comparison_; }

  Result<std::int64_t> count_respelled_keys(std::size_t, const tables::KeySuspects& suspects) override {
    return address_.about(session_.count(table_->key().respelled_keys(suspects)));
  }

  Result<Outcome> publish(std::span<tables::Decision> decisions) override {
    return done(comparison_.is_complete ? publish_rows(decisions.front()) : core::ok());
  }

  void end() override { (void)drop_table(session_, stage_); }  // or else the next run does

  core::Error abandon(core::Error error) override {
    const auto was_overtaken = clean_up();
    shared_.reset();
    if (!was_overtaken || !was_overtaken.value()) return error;
    return address_.about(Result<void>(overtaken())).error();
  }

 private:
  Result<Outcome> done(Result<void> phase) const {
    FLEXI_TRY(address_.about(std::move(phase)));
    return Outcome::done;
  }

  bool keeps_rows() const { return content_.mode == tables::LoadMode::keep; }
  std::int64_t unmatched_rows() const { return comparison_.old_rows - comparison_.matched_rows(); }
  const tables::Partition& partition() const { return content_.survey.partition; }
  void open_table() { table_.emplace(session_, StagedTable::Tables{name_, stage_, old_.columns, staged_, content_}); }

  Result<void> count_old_rows() {
    FLEXI_TRY(comparison_.old_rows, count_partition(session_, name_, old_.columns, partition()));
    FLEXI_TRY(const auto all,
              partition().is_set() ? session_.count(name_.sql(session_.vendor())) : comparison_.old_rows);
    rows_elsewhere_ = all - comparison_.old_rows;
    return core::ok();
  }

  /// Its run may be alive, and must not change the table after this one has looked at it.
  Result<void> end_claim() {
    const auto claim = old_.states.table.run;
    FLEXI_TRY(log_.drop_stages_except({}));
    FLEXI_TRY(old_, OldTable::of(session_, log_, name_, partition()));
    if (old_.states.table.run != claim) return overtaken();
    return core::ok();
  }

  Result<void> stage_rows(bool is_trial) {
    FLEXI_TRY(old_, OldTable::of(session_, log_, name_, partition()));
    if (old_.survey.state.run != content_.survey.state.run) return overtaken();
    FLEXI_TRY(is_claim(old_.states.table) && !is_trial ? end_claim() : core::ok());
    if (old_.is_altered && content_.survey.hazards.empty()) return core::unavailable("it has been altered meanwhile");
    StagingTask task{.old_columns = old_.columns,
                     .key = content_.key,
                     .cast = address_.cast,
                     .keeps_rows = keeps_rows() || partition().is_set(),
                     .on_table = [this](bool exists) { has_stage_ = exists; }};
    if (old_.survey.exists || !is_trial) {
      task.table = stage_;
      FLEXI_TRY(log_.create());
    }
    FLEXI_TRY(staged_, adbc::stage_rows(session_, task, *content_.rows, context_));
    // The read may have taken hours.
    FLEXI_TRY(old_.survey.exists ? count_old_rows() : core::ok());
    if (content_.is_partial && comparison_.old_rows != content_.survey.rows)
      return core::unavailable("somebody else has written it meanwhile");
    comparison_.new_rows = staged_.count;
    comparison_.is_complete = task.table && !staged_.columns.empty();
    if (staged_.columns.empty()) changes_.remarks = {"not created, because there are no rows"};
    else changes_ = {.inserted = staged_.count, .is_created = !old_.survey.exists, .key = staged_.key};
    return core::ok();
  }

  Result<void> compare_rows() {
    compare_columns();
    open_table();
    FLEXI_TRY(const auto own,
              partition().is_set() ? count_partition(session_, stage_, staged_.columns, partition()) : staged_.count);
    if (own != staged_.count) return partition().respelled_value();
    comparison_.text_key = table_->key().text_columns();
    FLEXI_TRY(staged_.key.empty() ? compare_contents() : match_rows());
    const bool deletes_rows = !keeps_rows() && unmatched_rows() > 0;
    FLEXI_TRY(deletes_rows ? table_->refuse_cascades() : core::ok());
    if (rows_elsewhere_ == 0 && (deletes_rows || unmatched_rows() == 0)) return core::ok();
    std::string conversions;
    for (const auto& column : staged_.columns)
      if (!column.keeps_values())
        conversions += (conversions.empty() ? "the column \"" : ", and \"") + column.type.name +
                       "\" would change from " + column.old_type->str() + " to " + column.type.str();
    if (!conversions.empty())
      comparison_.hazards.push_back({conversions, "To let the database convert the kept rows,"});
    return core::ok();
  }

  Result<void> compare_contents() {
    if (old_.is_altered || staged_.count == 0 || comparison_.old_rows != staged_.count) return core::ok();
    FLEXI_TRY(const bool is_equal, table_->has_equal_rows());
    if (is_equal) changes_.unchanged = std::exchange(changes_.inserted, 0);
    return core::ok();
  }

  void compare_columns() {
    for (const auto& column : staged_.columns) {
      const auto& name = column.type.name;
      comparison_.columns.push_back(name);
      if (changes_.is_created) continue;
      if (!column.old_type) changes_.added.push_back(name);
      if (column.is_retyped() && !column.was_empty) changes_.widened.push_back(name);
      if (!column.is_given) comparison_.absent_columns.push_back(name);
    }
  }

  /// @return why the old rows cannot be found by the key, or nothing
  Result<std::string> find_key_problem() {
    for (const auto& column : staged_.columns)
      if (tables::has_name(staged_.key, column.type.name) && (column.was_empty || !column.keeps_values()))
        return "the key \"" + column.type.name + "\" is new, or has another type";
    FLEXI_TRY(const auto repeated, table_->find_repeated_key(StagedTable::Side::table));
    return repeated ? "several of its rows have the key (" + *repeated + ")" : "";
  }

  Result<void> match_rows() {
    FLEXI_TRY(const auto repeated, table_->find_repeated_key(StagedTable::Side::stage));
    if (repeated) return tables::repeated_key_error(staged_.key, *repeated, /*is_primary_key=*/false);
    if (comparison_.old_rows + rows_elsewhere_ == 0) return core::ok();
    FLEXI_TRY(const auto problem, find_key_problem());
    matches_rows_ = problem.empty();
    if (matches_rows_) return table_->compare(comparison_);
    comparison_.key_problem = {problem, "correct that"};
    return core::ok();
  }

  /// Without a state.
  Result<LoadRecord> make_record() {
    std::vector<DataType> types;
    for (const auto& column : staged_.columns)
      if (column.has_values || !column.was_empty || column.type.kind != Kind::text) types.push_back(column.type);
    FLEXI_TRY(const auto signature, signature_of(session_, stage_));
    return LoadRecord{name_.table, stage_.table, {}, rows::fields_text(types), signature};
  }

  /// @param state as the engine has decided it
  tables::SyncState state_of_table(const tables::SyncState& state, std::int64_t run) const {
    auto whole =
        partition().is_set() ? old_.states.after({content_.survey.state, state, changes_.is_created}).table : state;
    whole.columns = state.columns;
    whole.run = run;
    return whole;
  }

  /// @return the claim's run
  Result<std::int64_t> claim(LoadRecord record, const tables::Decision& decision) {
    auto state = decision.state;
    state.rows = std::max(state.rows, comparison_.old_rows);
    state.has_other_rows = decision.had_other_rows;
    state.synced_at = old_.states.table.synced_at;
    state.position.clear();
    record.state = state_of_table(state, old_.states.table.run);
    FLEXI_TRY(state.run, log_.claim(std::move(record)));
    FLEXI_TRY(partition().is_set() ? log_.write_partition(partition(), state) : core::ok());
    return state.run;
  }

  Result<void> complete(LoadRecord record, tables::SyncState state, std::int64_t claimed_run) {
    record.state = state_of_table(state, claimed_run);
    state.run = claimed_run + 1;
    FLEXI_TRY(partition().is_set() ? log_.write_partition(partition(), state) : core::ok());
    return log_.complete(std::move(record));
  }

  /// Gives the staging table all that the table is to have.
  Result<void> stage_whole_table(const tables::SyncChanges& changes) {
    const bool keeps_stamps = !content_.stamp_field.empty() && changes_.unchanged > 0;
    if (matches_rows_ && (changes_.superseded > 0 || keeps_stamps)) {
      const auto first_stage = std::exchange(stage_, log_.new_stage());
      FLEXI_TRY(create_table(session_, stage_, staged_.columns, staged_.key));
      FLEXI_TRY(table_->copy_winning_rows(stage_));
      FLEXI_TRY(drop_table(session_, first_stage));
      open_table();
    }
    const auto kept = unmatched_rows() - changes.deleted + rows_elsewhere_ - comparison_.matched_elsewhere;
    return table_->stage_kept_rows(kept, matches_rows_);
  }

  Result<void> publish_rows(tables::Decision& decision) {
    auto changes = decision.changes;
    if (!matches_rows_) changes.key.clear();
    const bool replaces = !changes.is_created && (old_.is_altered || !table_->can_change_in_place(changes));
    FLEXI_TRY(replaces ? stage_whole_table(changes) : core::ok());
    FLEXI_TRY(const auto record, make_record());
    FLEXI_TRY(const auto run, claim(record, decision));
    if (changes.is_created) {
      FLEXI_TRY(publish_new());
      return complete(record, decision.state, run);
    }
    FLEXI_TRY(replaces ? table_->replace() : table_->change_in_place(changes));
    FLEXI_TRY(const auto rows, count_partition(session_, name_, staged_.columns, partition()));
    if (rows != decision.state.rows)
      return core::conflict("it now has " + std::to_string(rows) + " rows instead of " +
                            std::to_string(decision.state.rows) + ": look for a trigger or another writer");
    if (replaces && session_.vendor().has_transactions)
      decision.changes.remarks.emplace_back("recreated, without any indexes or grants");
    return complete(record, decision.state, run);
  }

  Result<void> publish_new() {
    FLEXI_TRY(table_->publish_new());
    tables::Names columns;
    for (const auto& column : staged_.columns)
      columns.push_back(column.type.name + " " + StoredType::of(column.type, session_.vendor()).sql);
    context_.diagnostics.report("table-created"_code, "created with the columns " + tables::comma_separated(columns));
    return core::ok();
  }

  /// With a new connection, because the old one may be within a load or a transaction.
  /// @return whether another run may have caused the failure
  Result<bool> clean_up() {
    shared_.reset();
    FLEXI_TRY(auto* session, shared_.get(address_));
    FLEXI_TRY(const auto stage, find_table(*session, stage_));
    FLEXI_TRY(stage ? drop_table(*session, stage_) : core::ok());
    FLEXI_TRY(const auto records, LoadLog(*session, name_).read());
    // A run that has met a claim drops all staging tables before it has a record of its own.
    if (has_stage_ && !stage) return true;
    return std::ranges::any_of(records, [&](const LoadRecord& record) {
      if (record.stage == stage_.table) return !stage;
      return record.state.run > std::max(old_.states.table.run, content_.survey.state.run);
    });
  }

  SharedSession& shared_;
  Session& session_;  ///< until abandon()
  const Address& address_;
  const tables::TableContent& content_;
  tables::LoadContext context_;
  const TableName name_ = qualified_name(session_, address_.table);
  LoadLog log_{session_, name_};
  TableName stage_ = log_.new_stage();
  OldTable old_;
  StagedRows staged_;
  std::optional<StagedTable> table_;
  tables::Comparison comparison_;
  tables::SyncChanges& changes_ = comparison_.changes;
  std::int64_t rows_elsewhere_ = 0;  ///< in other partitions
  bool has_stage_ = false;           ///< unless another run has dropped it
  bool matches_rows_ = false;        ///< otherwise all old rows are replaced
};

}  // namespace

SharedSession::SharedSession() = default;
SharedSession::~SharedSession() = default;

Result<Session*> SharedSession::get(const Address& table) {
  if (!session_) {
    FLEXI_TRY(session_, table.about(Session::open(table)));
  }
  return session_.get();
}

void SharedSession::reset() { session_.reset(); }

Result<std::unique_ptr<tables::SinkTransaction>> begin_load(SharedSession& session, const Address& table,
                                                            const tables::TableContent& content,
                                                            const tables::LoadContext& context) {
  FLEXI_TRY(auto* connected, session.get(table));
  return std::unique_ptr<tables::SinkTransaction>(std::make_unique<LoadTransaction>(session, *connected, table, content,
                                                                                    context));
}

}  // namespace flexi::connectors::adbc
