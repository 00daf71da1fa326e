// SPDX-License-Identifier: Apache-2.0
#include "tables/sync/sql_sink.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "tables/sync/sink_sessions.hpp"
#include "tables/sync/sql_transaction.hpp"
#include "tables/sync/surveyor.hpp"
#include "tables/write/foreign_keys.hpp"
#include "tables/write/options.hpp"

namespace flexi::tables {

using core::Result;

namespace {

class SqlSink final : public TableSink {
 public:
  SqlSink(std::vector<OpenTable> open, TriggerMode triggers)
      : open_(std::move(open)), spellings_(open_.size()), state_rows_(open_.size()),
        triggers_(open_.size(), {.mode = triggers}) {}

  Result<void> open_all() {
    for (const auto& open : open_) {
      FLEXI_TRY(tables_.emplace_back(), open(""));
      names_.push_back(tables_.back()->write_options().table);
    }
    is_server_ = MergeSession(tables_.front()->table_store()).dialect.is_server();
    return core::ok();
  }

  Traits traits() const override {
    return {.matches_rows = true, .joins_tables = true, .is_concurrent = is_server_, .is_atomic = true};
  }
  void limit_to(const Partition& partition) override { partition_ = partition; }
  std::string name_of(std::size_t table) const override { return tables_[table]->address_name(); }

  Result<std::vector<Names>> other_spellings() override {
    const bool ignores_case = tables_.front()->table_store().canonical_name("A") == "a";
    if (ignores_case) return std::vector<Names>();
    return read<std::vector<Names>>(0, [this](MergeSession& session) {
      return session.dialect.other_spellings(names_);
    });
  }

  Result<void> use_spelling(std::size_t table, const std::string& name) override {
    if (name == spellings_[table]) return core::ok();
    FLEXI_TRY(tables_[table], open_[table](name));
    names_[table] = tables_[table]->write_options().table;
    spellings_[table] = name;
    return core::ok();
  }

  Result<std::vector<Group>> groups() override {
    const auto list = [this](MergeSession& session) -> Result<std::vector<Reference>> {
      FLEXI_TRY(read_triggers(session));
      return session.replacing.references(names_);
    };
    if (tables_.size() > 1) {
      FLEXI_TRY(references_, read<std::vector<Reference>>(0, list));
      if (is_server_) references_expire_at_ = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    }
    auto group_of = whole_group(tables_.size());
    const auto join = [&group_of](std::size_t one, std::size_t other) {
      const auto joined = group_of[one], kept = group_of[other];
      std::ranges::replace(group_of, joined, kept);
    };
    for (const auto& reference : references_)
      if (reference.child && reference.parent) join(*reference.child, *reference.parent);
    for (const auto& [table, target] : trigger_links_) join(table, target);
    std::vector<Group> groups(tables_.size());
    for (const auto index : parents_first(tables_.size(), references_)) groups[group_of[index]].push_back(index);
    for (auto& group : groups) std::ranges::reverse(group);
    std::erase(groups, Group());
    return groups;
  }

  Result<SyncSurvey> survey(std::size_t table, const core::Diagnostics& diagnostics) override {
    const auto work = [&](MergeSession& session) -> Result<SurveyedTable> {
      auto* own = tables_[table].get();
      FLEXI_TRY(auto surveyed, survey_tables(session, {&own, 1}, names_, partition_, diagnostics));
      // With several tables, groups() has read them.
      const bool exists = surveyed.front() && surveyed.front().value().survey.exists;
      FLEXI_TRY(tables_.size() == 1 && exists ? read_triggers(session) : core::ok());
      return std::move(surveyed.front());
    };
    FLEXI_TRY(auto surveyed, read<SurveyedTable>(table, work));
    if (!surveyed.state_row.creation.empty()) sessions_.forget_state_table(surveyed.state_row);
    state_rows_[table] = std::move(surveyed.state_row);
    surveyed.survey.partition = partition_;  // also if the database does not exist yet
    return std::move(surveyed.survey);
  }

  std::vector<std::optional<SyncSurvey>> survey_all(const core::Diagnostics& diagnostics) override {
    std::vector<std::optional<SyncSurvey>> surveys(tables_.size());
    if (!is_server_) return surveys;
    std::vector<ReplaceableTable*> all;
    for (const auto& table : tables_) all.push_back(table.get());
    const auto work = [&](MergeSession& session) {
      return survey_tables(session, all, names_, partition_, diagnostics);
    };
    auto surveyed = read<std::vector<Result<SurveyedTable>>>(0, work);
    for (std::size_t table = 0; surveyed && table < tables_.size(); ++table) {
      auto& own = surveyed.value()[table];
      if (!own) continue;
      state_rows_[table] = std::move(own.value().state_row);
      surveys[table] = std::move(own.value().survey);
    }
    return surveys;
  }

  Result<std::int64_t> count_rows(std::size_t table, const SyncSurvey& survey) override {
    return read<std::int64_t>(table, [&](MergeSession& session) -> Result<std::int64_t> {
      FLEXI_TRY(session.dialect.allow_long_query());
      return session.count(session.surveyed_rows(names_[table], survey));
    });
  }

  /// With several tables, the reads run ahead anyway, and groups() has listed the references.
  Result<void> expect_load() override {
    if (!is_server_ || tables_.size() > 1) return core::ok();
    const auto prepare = [this](MergeSession& session) -> Result<std::vector<Reference>> {
      FLEXI_TRY(session.dialect.expect_transaction());
      return session.replacing.references(names_);
    };
    FLEXI_TRY(references_, read<std::vector<Reference>>(0, prepare));
    references_expire_at_ = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    return core::ok();
  }

  Result<std::unique_ptr<SinkTransaction>> begin(const Group& group, std::span<const TableContent> contents,
                                                 const LoadContext& context) override {
    SqlGroup members{.sessions = sessions_,
                     .references = references_of(group),
                     .references_expire_at = references_expire_at_};
    for (const auto index : group) {
      members.tables.push_back(tables_[index].get());
      members.state_rows.push_back(state_rows_[index]);
      members.triggers.push_back(triggers_[index]);
    }
    FLEXI_TRY(auto session, take_session(group.front()));
    return begin_sql_transaction(std::move(session), std::move(members), contents, context);
  }

  Result<std::vector<SyncState>> list_states() override {
    using States = std::vector<SyncState>;
    return read<States>(0, [this](MergeSession& session) -> Result<States> {
      FLEXI_TRY(const auto row, session.dialect.find_state(names_.front()));
      return session.load_states(row);
    });
  }

 private:
  Result<std::unique_ptr<SinkSession>> take_session(std::size_t table) {
    return SinkSession::take(sessions_, [this, table] { return open_[table](spellings_[table]); });
  }

  /// A database that does not exist yet gives the default.
  template <class Value>
  Result<Value> read(std::size_t table, const std::function<Result<Value>(MergeSession&)>& work) {
    FLEXI_TRY(const auto session, take_session(table));
    auto value = [&]() -> Result<Value> {
      FLEXI_TRY(const bool exists, session->connect_to_read());
      if (!exists) return Value();
      return work(session->sql());
    }();
    if (value) {
      session->release();
      return value;
    }
    value.error().message.insert(0, name_of(table) + ": ");
    value.error().sent = core::Sent::no;
    return value;
  }

  Result<void> read_triggers(MergeSession& session) {
    const auto mode = triggers_.front().mode;
    if (mode == TriggerMode::all) return core::ok();
    FLEXI_TRY(const auto texts, session.dialect.trigger_texts(names_));
    for (std::size_t table = 0; table < texts.size(); ++table)
      triggers_[table] = {.mode = mode, .has_own = !texts[table].empty()};
    trigger_links_.clear();
    if (mode == TriggerMode::none || std::ranges::none_of(triggers_, &TableTriggers::has_own)) return core::ok();
    FLEXI_TRY(const auto programs, session.dialect.stored_programs());
    for (std::size_t table = 0; table < texts.size(); ++table) {
      for (const auto target : find_trigger_targets(texts[table], programs, names_)) {
        triggers_[target].is_target = true;
        trigger_links_.emplace_back(table, target);
      }
    }
    return core::ok();
  }

  /// By their positions in the group.
  std::vector<Reference> references_of(const Group& group) const {
    const auto position_of = [&group](std::optional<std::size_t> table) -> std::optional<std::size_t> {
      const auto found = table ? std::ranges::find(group, *table) : group.end();
      return found == group.end() ? std::nullopt : std::optional(static_cast<std::size_t>(found - group.begin()));
    };
    std::vector<Reference> own;
    for (const auto& reference : references_) {
      const auto child = position_of(reference.child), parent = position_of(reference.parent);
      if (!child && !parent) continue;
      own.push_back(reference);
      own.back().child = child;
      own.back().parent = parent;
    }
    return own;
  }

  const std::vector<OpenTable> open_;
  std::vector<std::unique_ptr<ReplaceableTable>> tables_;
  Names names_, spellings_;
  Partition partition_;
  bool is_server_ = false;
  std::vector<StateRow> state_rows_;  ///< of each table's last survey
  std::vector<TableTriggers> triggers_;
  std::vector<std::pair<std::size_t, std::size_t>> trigger_links_;  ///< a table, and one that its triggers may write
  std::vector<Reference> references_;
  std::chrono::steady_clock::time_point references_expire_at_{};
  SinkSessions sessions_;
};

}  // namespace

Result<std::unique_ptr<TableSink>> make_sql_sink(std::vector<OpenTable> tables, TriggerMode triggers) {
  auto sink = std::make_unique<SqlSink>(std::move(tables), triggers);
  FLEXI_TRY(sink->open_all());
  return std::unique_ptr<TableSink>(std::move(sink));
}

}  // namespace flexi::tables
