// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/sql_transaction.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <utility>

#include "tables/sync/table_merge.hpp"
#include "tables/sync/table_refill.hpp"
#include "tables/write/foreign_keys.hpp"

namespace flexi::tables {

using core::Result;

namespace {

/// Holds notes back, because they may describe a table that is then rolled back.
class HeldNotes final : public core::DiagnosticSink {
 public:
  /// @param advances_sequences before the commit
  HeldNotes(core::Diagnostics next, bool advances_sequences)
      : next_(std::move(next)), advances_sequences_(advances_sequences) {}

  void accept(core::Diagnostic diagnostic) override {
    if (advances_sequences_ && diagnostic.code == "sequence-behind"_code) return;
    if (diagnostic.code->severity == core::Severity::note) notes_.push_back(std::move(diagnostic));
    else next_.report(std::move(diagnostic));
  }
  bool is_silenced(core::Code code) const override { return next_.is_silenced(code); }
  void discard() { notes_.clear(); }
  void release() const {
    for (const auto& note : notes_) next_.report(note);
  }

 private:
  const core::Diagnostics next_;
  const bool advances_sequences_;
  std::vector<core::Diagnostic> notes_;
};

class SqlTransaction final : public SinkTransaction {
 public:
  SqlTransaction(std::unique_ptr<SinkSession> session, SqlGroup group, std::span<const TableContent> contents,
                 const LoadContext& context)
      : connection_(std::move(session)), group_(std::move(group)), contents_(contents),
        notes_(std::make_shared<HeldNotes>(context.diagnostics, !replaces())),
        context_{context.may_continue, context.approve_columns, core::Diagnostics(notes_)},
        comparisons_(tables_.size()), searches_(tables_.size()) {
    // A database that cannot alter a table within a transaction may still create one there.
    const bool only_creates = contents.size() == 1 && has_new_table() && !replaces();
    if (!only_creates || !session_.dialect.can_undo_creation()) expect_alterations();
  }

  Result<Outcome> stage(bool is_trial) override {
    connection_->disconnect();
    attempt_.is_trial = is_trial;
    is_dry_run_ &= is_trial;
    is_staged_ = false;
    return outcome_of(replaces() ? begin_refills() : begin_merges());
  }

  Result<Outcome> compare() override {
    return outcome_of(is_staged_ ? for_each(merges_, order_, &TableMerge::compare) : core::ok());
  }

  const Comparison& comparison(std::size_t table) const override { return comparisons_[table]; }

  Result<std::int64_t> count_respelled_keys(std::size_t table, const KeySuspects& suspects) override {
    return session_.count(merges_[table].staged_key().respelled_keys(suspects));
  }

  Result<Outcome> publish(std::span<Decision> decisions) override {
    FLEXI_TRY(const auto outcome, outcome_of(replaces() ? refill_rows() : publish_merges(decisions)));
    if (outcome != Outcome::done) return outcome;
    FLEXI_TRY(context_.may_continue());
    may_have_committed_ = true;
    FLEXI_TRY(session_.execute("COMMIT"));
    // The rows are stored, so a failure does not matter.
    if (replaces() && !session_.dialect.is_server()) (void)session_.store.release();
    return outcome;
  }

  void end() override {
    const bool is_idle =
        may_have_committed_ || (is_staged_ && session_.dialect.is_server() && session_.store.roll_back());
    if (is_idle) connection_->release();
    else connection_->disconnect();
    if (may_have_committed_) std::ranges::for_each(merges_, &TableMerge::recover_types);
    notes_->release();
  }

  core::Error abandon(core::Error error) override {
    connection_->disconnect();
    if (ddl_commits() && replaces()) notes_->release();  // their tables stay
    if (ddl_commits() && !may_have_committed_ && !is_dry_run_) (void)drop_created_tables();
    connection_->disconnect();
    error.sent = may_have_committed_ ? core::Sent::maybe : core::Sent::no;
    return error;
  }

 private:
  using Order = std::vector<std::size_t>;

  bool replaces() const { return contents_.front().mode == LoadMode::replace; }
  bool ddl_commits() const { return attempt_.commits_ddl; }
  bool has_new_table() const {
    return std::ranges::any_of(contents_, [](const TableContent& content) { return !content.survey.exists; });
  }
  const std::string& name_of(std::size_t index) const { return tables_[index]->write_options().table; }
  Order children_first() const { return {order_.rbegin(), order_.rend()}; }

  void expect_alterations() {
    attempt_.commits_ddl = session_.store.traits().ddl_commits;
    attempt_.fits_first |= attempt_.commits_ddl && has_new_table();
  }

  Result<Outcome> outcome_of(const Result<void>& phase) {
    if (phase) return Outcome::done;
    const auto retry = std::exchange(retry_, Retry::none);
    if (retry == Retry::none && phase.error().code != kWriteAgain) return phase.error();
    connection_->disconnect();
    if (!ddl_commits()) notes_->discard();
    if ((retry == Retry::none || retry == Retry::widen) && attempt_.is_trial) return give_up_trial();
    expect_alterations();
    attempt_.is_repeated = true;
    attempt_.fits_first |= retry == Retry::fit_first;
    attempt_.stages_all |= retry == Retry::stage_all;
    attempt_.waits_for_rows |= retry == Retry::wait;
    attempt_.locks_first |= retry == Retry::lock_first;
    attempt_.is_rehearsed |= retry == Retry::rehearse;
    return retry == Retry::rehearse ? Outcome::rehearse : Outcome::again;
  }

  /// The store would alter a column before it repeats the transaction.
  Outcome give_up_trial() {
    is_staged_ = false;
    for (auto& comparison : comparisons_) {
      comparison.is_complete = false;
      comparison.changes.remarks = {"not compared, because a column may have to be widened first"};
    }
    return Outcome::done;
  }

  Result<void> connect() {
    FLEXI_TRY(connection_->connect(context_.diagnostics));
    current_table_.reset();
    Names names;
    for (std::size_t i = 0; i < tables_.size(); ++i) {
      names.push_back(name_of(i));
      FLEXI_TRY(replaces() ? core::ok() : prepare_state(i));
    }
    const bool knows_references = std::chrono::steady_clock::now() < group_.references_expire_at;
    FLEXI_TRY(references_, knows_references ? group_.references : session_.replacing.references(names));
    session_.replacing.note_references(names, references_);
    order_ = parents_first(names.size(), references_);
    return core::ok();
  }

  Result<void> prepare_state(std::size_t index) {
    auto& row = group_.state_rows[index];
    if (row.name.empty()) {
      FLEXI_TRY(row, session_.dialect.find_state(name_of(index)));
    }
    return attempt_.is_trial ? core::ok() : group_.sessions.create_state_table(session_, row);
  }

  Result<void> begin() {
    const bool may_write_nothing = !replaces() && !attempt_.locks_first && (attempt_.is_trial || !has_new_table());
    FLEXI_TRY(is_unlocked_, may_write_nothing ? session_.dialect.begin_unlocked() : false);
    FLEXI_TRY(is_unlocked_ ? core::ok() : about(0, session_.store.begin()));
    return session_.replacing.begin_replacing();
  }

  /// Only a source that is quick from the start is loaded while it is being read.
  Result<void> await_rows() {
    constexpr std::uint64_t kRowsOfFirstSecond = 16'000;
    if (!session_.dialect.can_undo_creation() || attempt_.fits_first || contents_.size() > 1)
      attempt_.waits_for_rows = true;
    for (const auto& content : contents_) {
      // Without a key, the number of rows decides whether they are compared.
      attempt_.waits_for_rows |= content.key.empty() && content.survey.rows > 0;
      FLEXI_TRY(content.rows->visit_first([](auto) -> Result<void> { return core::ok(); }));
      if (!attempt_.waits_for_rows && content.rows->wait_for_rows(kRowsOfFirstSecond, std::chrono::seconds(1)))
        continue;
      attempt_.waits_for_rows = true;
      FLEXI_TRY(content.rows->wait());
    }
    return core::ok();
  }

  Result<void> begin_merges() {
    FLEXI_TRY(await_rows());
    const auto exists = [](const TableContent& content) { return content.survey.exists; };
    if (attempt_.is_trial && std::ranges::none_of(contents_, exists)) return count_new_tables();
    merges_.clear();
    for (std::size_t i = 0; i < tables_.size(); ++i)
      merges_.emplace_back(session_,
                           TableMerge::Task{*tables_[i], contents_[i], comparisons_[i], searches_[i], retry_, i,
                                            references_, group_.state_rows[i], group_.triggers[i]},
                           attempt_, context_);
    FLEXI_TRY(about(0, connect()));
    FLEXI_TRY(ddl_commits() ? lock_and_fit() : core::ok());
    FLEXI_TRY(begin());
    FLEXI_TRY(ddl_commits() ? core::ok() : lock_and_fit());
    is_staged_ = true;
    return for_each(merges_, order_, &TableMerge::load);
  }

  /// Without a connection, which would create a missing file.
  Result<void> count_new_tables() {
    for (std::size_t i = 0; i < contents_.size(); ++i) {
      FLEXI_TRY(const auto count, contents_[i].rows->wait());
      comparisons_[i] = {.changes = {.inserted = count, .is_created = true, .key = contents_[i].key},
                         .is_complete = false};
    }
    return core::ok();
  }

  Result<void> lock_and_fit() {
    FLEXI_TRY(for_each(merges_, order_, &TableMerge::lock));
    return for_each(merges_, order_, &TableMerge::fit);
  }

  /// A table that changes has taken the lock already. The others need only their states to be as they were.
  Result<void> lock_states() {
    if (const auto locked = session_.dialect.lock_database(); !locked) return about(0, locked.error());
    return for_each(merges_, order_, &TableMerge::lock);
  }

  Result<void> publish_merges(std::span<const Decision> decisions) {
    FLEXI_TRY(is_unlocked_ ? lock_states() : core::ok());
    for (std::size_t i = 0; i < decisions.size(); ++i) merges_[i].follow(decisions[i]);
    FLEXI_TRY(change_rows(decisions));
    FLEXI_TRY(session_.replacing.end_replacing());
    FLEXI_TRY(context_.may_continue());
    return for_each(merges_, order_, &TableMerge::finish);
  }

  Result<void> change_rows(std::span<const Decision> decisions) {
    const auto has_changes = [](auto& each) { return each.inserted + each.updated + each.deleted > 0; };
    if (std::ranges::none_of(decisions, has_changes, &Decision::changes)) return core::ok();
    const auto closes_cycle = [&](const Reference& reference) {
      if (reference.suspend.empty() || !reference.parent || !reference.child) return false;
      if (decisions[*reference.parent].changes.inserted == 0) return false;
      return std::ranges::find(order_, *reference.child) < std::ranges::find(order_, *reference.parent);
    };
    FLEXI_TRY(for_each(merges_, order_, &TableMerge::prepare_triggers));
    FLEXI_TRY(suspend_references(session_.replacing, references_, closes_cycle));
    FLEXI_TRY(for_each(merges_, children_first(), &TableMerge::delete_unreferenced));
    FLEXI_TRY(for_each(merges_, order_, &TableMerge::write));
    FLEXI_TRY(for_each(merges_, children_first(), &TableMerge::delete_remaining));
    return restore_references(session_.replacing, references_, closes_cycle, context_.diagnostics);
  }

  Result<void> begin_refills() {
    refills_.clear();
    for (std::size_t i = 0; i < tables_.size(); ++i)
      refills_.emplace_back(session_, TableRefill::Task{*tables_[i], *contents_[i].rows, i, references_}, context_);
    FLEXI_TRY(connect());
    FLEXI_TRY(ddl_commits() ? for_each(refills_, order_, &TableRefill::fit) : core::ok());
    FLEXI_TRY(begin());
    FLEXI_TRY(for_each(refills_, order_, &TableRefill::lock));
    return ddl_commits() ? core::ok() : for_each(refills_, order_, &TableRefill::fit);
  }

  Result<void> refill_rows() {
    // Suspending a key may block readers, so it stays wherever the order of the tables satisfies it.
    const auto must_suspend = [this](const Reference& reference) {
      if (reference.suspend.empty() || !reference.parent) return false;
      if (!reference.child || reference.slows_deletes) return true;
      return std::ranges::find(order_, *reference.child) <= std::ranges::find(order_, *reference.parent);
    };
    FLEXI_TRY(suspend_references(session_.replacing, references_, must_suspend));
    FLEXI_TRY(for_each(refills_, children_first(), &TableRefill::clear));
    FLEXI_TRY(for_each(refills_, order_, &TableRefill::load));
    FLEXI_TRY(session_.replacing.end_replacing());
    return restore_references(session_.replacing, references_, must_suspend, context_.diagnostics);
  }

  template <class Part>
  Result<void> for_each(std::deque<Part>& parts, const Order& order, Result<void> (Part::*phase)()) {
    for (const auto index : order) {
      FLEXI_TRY(use_table(index));
      FLEXI_TRY(about(index, (parts[index].*phase)()));
    }
    return core::ok();
  }

  Result<void> use_table(std::size_t index) {
    if (current_table_ == index) return core::ok();
    current_table_ = index;
    return session_.replacing.use_table_of(tables_[index]->table_store());
  }

  Result<void> about(std::size_t index, Result<void> result) const {
    if (!result) result.error().message.insert(0, tables_[index]->address_name() + ": ");
    return result;
  }

  /// Or else a mistaken key or type would outlast the run that has failed because of it.
  Result<void> drop_created_tables() {
    const auto is_created = [](const Comparison& table) { return table.changes.is_created; };
    if (merges_.empty() || std::ranges::none_of(comparisons_, is_created)) return core::ok();
    FLEXI_TRY(connection_->connect({}));
    for (std::size_t i = 0; i < tables_.size(); ++i) {
      if (!is_created(comparisons_[i])) continue;
      FLEXI_TRY(merges_[i].lock());
      FLEXI_TRY(const bool has_rows, session_.store.has_rows(name_of(i)));
      FLEXI_TRY(has_rows ? core::ok() : session_.execute("DROP TABLE " + session_.store.names_of(name_of(i)).sql));
    }
    return core::ok();
  }

  const std::unique_ptr<SinkSession> connection_;
  MergeSession& session_ = connection_->sql();
  SqlGroup group_;
  const std::vector<ReplaceableTable*>& tables_ = group_.tables;
  const std::span<const TableContent> contents_;
  const std::shared_ptr<HeldNotes> notes_;
  const LoadContext context_;
  std::vector<Comparison> comparisons_;
  std::vector<RowSearch> searches_;
  bool is_dry_run_ = true;  ///< all attempts have been trials
  bool may_have_committed_ = false;
  // Of the current attempt.
  MergeAttempt attempt_;
  bool is_staged_ = false;
  bool is_unlocked_ = false;                  ///< it has begun with MergeDialect::begin_unlocked()
  std::optional<std::size_t> current_table_;  ///< of the store
  Retry retry_ = Retry::none;
  std::vector<Reference> references_;
  Order order_;
  std::deque<TableMerge> merges_;
  std::deque<TableRefill> refills_;
};

}  // namespace

std::unique_ptr<SinkTransaction> begin_sql_transaction(std::unique_ptr<SinkSession> session, SqlGroup group,
                                                       std::span<const TableContent> contents,
                                                       const LoadContext& context) {
  return std::make_unique<SqlTransaction>(std::move(session), std::move(group), contents, context);
}

}  // namespace flexi::tables
