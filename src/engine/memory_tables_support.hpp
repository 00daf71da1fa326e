// SPDX-License-Identifier: Apache-2.0
#pragma once

// A source and a sink in memory, whose rows are {"id":…,"v":…}.

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/source.hpp"
#include "engine/sync.hpp"
#include "rows/row_parser.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::engine {

using MemoryRows = std::map<std::string, std::string>;

struct MemoryInput {
  MemoryRows rows{};
  std::deque<core::Error> failures{};  ///< each ends one scan after its first row
};

class MemorySource final : public tables::TableSource {
 public:
  explicit MemorySource(std::vector<MemoryInput*> inputs) : inputs_(std::move(inputs)) {}

  core::Result<Scans> open(std::span<const std::size_t> tables, const core::Diagnostics&) override {
    Scans scans;
    for (const auto table : tables) scans.push_back(std::make_shared<Scan>(*inputs_[table]));
    return scans;
  }

 private:
  struct Scan final : tables::TableScan {
    explicit Scan(MemoryInput& own) : input(own) {}

    core::Result<rows::Schema> describe() override {
      return rows::Schema{.columns = {{.name = "id"}, {.name = "v"}}, .key = {"id"}};
    }
    core::Result<void> run(core::Intake& intake) override {
      for (const auto& [id, value] : input.rows) {
        const auto row = R"({"id":")" + id + R"(","v":")" + value + R"("})";
        intake.add({.value = row}, {});
        if (!intake.push() || input.failures.empty()) continue;
        auto failure = std::move(input.failures.front());
        input.failures.pop_front();
        return failure;
      }
      return core::ok();
    }

    MemoryInput& input;
  };

  const std::vector<MemoryInput*> inputs_;
};

struct MemoryTable {
  MemoryRows rows{};
  tables::SyncState state{};
  std::vector<tables::Hazard> hazards{};
};

struct MemoryDatabase {
  std::map<std::string, MemoryTable> tables{};
  std::deque<tables::SinkTransaction::Outcome> outcomes{};  ///< of the next calls of stage()
  Names added_columns{};                                    ///< that each comparison reports
  Names calls{};
};

/// It takes one table at a time.
class MemoryTransaction final : public tables::SinkTransaction {
 public:
  MemoryTransaction(MemoryDatabase& database, std::string name, const tables::TableContent& content)
      : database_(database), name_(std::move(name)), content_(content) {}

  core::Result<Outcome> stage(bool is_trial) override {
    database_.calls.emplace_back(is_trial ? "try" : "stage");
    staged_.clear();
    rows::RowParser parser;
    FLEXI_TRY(content_.rows->replay([&](std::span<const rows::Row> batch) -> core::Result<void> {
      for (const auto& row : batch)
        if (parser.parse(row)) staged_.emplace(parser.members()[0].text, parser.members()[1].text);
      return core::ok();
    }));
    if (database_.outcomes.empty()) return Outcome::done;
    const auto outcome = database_.outcomes.front();
    database_.outcomes.pop_front();
    return outcome;
  }

  core::Result<Outcome> compare() override {
    const auto old = database_.tables.contains(name_) ? database_.tables.at(name_).rows : MemoryRows();
    comparison_ = {.changes = {.key = content_.key, .added = database_.added_columns},
                   .old_rows = std::ssize(old),
                   .new_rows = std::ssize(staged_),
                   .columns = {"id", "v"}};
    auto& changes = comparison_.changes;
    for (const auto& [id, value] : staged_)
      ++(!old.contains(id) ? changes.inserted : old.at(id) == value ? changes.unchanged : changes.updated);
    return Outcome::done;
  }

  const tables::Comparison& comparison(std::size_t) const override { return comparison_; }

  core::Result<Outcome> publish(std::span<tables::Decision> decisions) override {
    database_.calls.emplace_back("publish");
    auto& table = database_.tables[name_];
    if (content_.mode == tables::LoadMode::keep) staged_.merge(table.rows);
    table.rows = staged_;
    table.state = decisions.front().state;
    return Outcome::done;
  }

 private:
  MemoryDatabase& database_;
  const std::string name_;
  const tables::TableContent& content_;
  MemoryRows staged_;
  tables::Comparison comparison_;
};

class MemorySink final : public tables::TableSink {
 public:
  MemorySink(MemoryDatabase& database, const Names& names) : database_(database), own_names_(names), names_(names) {}

  Traits traits() const override { return {.matches_rows = true}; }
  std::string name_of(std::size_t table) const override { return names_[table]; }
  core::Result<std::vector<Group>> groups() override { return tables::single_groups(names_.size()); }

  core::Result<std::vector<Names>> other_spellings() override {
    std::vector<Names> spellings;
    for (const auto& own : own_names_) {
      auto& others = spellings.emplace_back();
      for (const auto& [name, table] : database_.tables)
        if (name != own && runtime::in_lower_case(name) == runtime::in_lower_case(own)) others.push_back(name);
    }
    return spellings;
  }

  core::Result<void> use_spelling(std::size_t table, const std::string& name) override {
    names_[table] = name.empty() ? own_names_[table] : name;
    return core::ok();
  }

  core::Result<tables::SyncSurvey> survey(std::size_t table, const core::Diagnostics&) override {
    if (!database_.tables.contains(names_[table])) return tables::SyncSurvey();
    const auto& found = database_.tables.at(names_[table]);
    return tables::SyncSurvey{.state = found.state,
                              .exists = true,
                              .rows = std::ssize(found.rows),
                              .columns = {"id", "v"},
                              .hazards = found.hazards};
  }

  core::Result<std::unique_ptr<tables::SinkTransaction>> begin(const Group& group,
                                                               std::span<const tables::TableContent> contents,
                                                               const tables::LoadContext&) override {
    return std::unique_ptr<tables::SinkTransaction>(std::make_unique<MemoryTransaction>(database_,
                                                                                        names_[group.front()],
                                                                                        contents.front()));
  }

 private:
  MemoryDatabase& database_;
  const Names own_names_;
  Names names_;
};

}  // namespace flexi::engine
