// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/config/options.hpp"
#include "services/broker/list_entries.hpp"

namespace flexi::services::broker {

inline constexpr std::int64_t kMaxSyncJobs = 16;

/// `[actions.<name>.tables.<table>]`
struct JobTableOptions {
  std::string name{}, query{}, query_file{};
  std::vector<std::string> steps{};

  std::string name_or(const std::string& section) const { return name.empty() ? section : name; }
  bool has_query() const { return !query.empty() || !query_file.empty(); }
  void describe(runtime::OptionVisitor& v) {
    v.field("name", name, "The table's name, if it has other characters than letters, digits, - and _");
    v.field(
        "query", query,
        "A SELECT statement that gives its rows. The job then has only the tables of these sections and of include");
    v.field("query_file", query_file, "File with that statement");
    v.field("steps", steps, "What is done to each of its rows, before the steps of the action",
            {.continues = continues_step});
  }
  friend bool operator==(const JobTableOptions&, const JobTableOptions&) = default;
};

/// The settings of an action that are flags of `copy` or `sync`, and their schedule.
struct JobOptions {
  std::string query{}, query_file{}, table{}, upsert{};
  bool create = false, replace = false;
  std::string schedule{};
  bool sync = false;
  // Only with `sync`.
  std::vector<std::string> key{}, cursor{}, include{}, exclude{}, exclude_columns{}, cast{};
  std::string schema{}, partition{}, loaded_at{}, max_deletes{};
  std::chrono::milliseconds overlap{}, timeout{};
  std::int64_t jobs = 0;
  bool keep = false, deletes = false, force = false, strict = false;
  std::map<std::string, JobTableOptions> tables{};

  struct Patterns {
    std::vector<std::string> include{}, exclude{};
    friend bool operator==(const Patterns&, const Patterns&) = default;
  };
  /// Not a setting: those of the configured job, if flags have changed them.
  std::optional<Patterns> configured_patterns{};

  /// Whether the action consists of runs, instead of delivering each message.
  bool has_runs() const { return replace || sync; }

  void describe(runtime::OptionVisitor& v) {
    v.field("query", query, "A SELECT statement that its source reads; unlike in an address, it needs no encoding");
    v.field("query_file", query_file, "File with that statement");
    v.field("table", table, "The table of its destinations if they are databases, and otherwise of its source");
    v.field("create", create, "Its destinations create missing tables, add new columns and widen types");
    v.field("upsert", upsert, "The columns of a unique key, separated by commas; a row that has the key is updated");
    v.field(
        "replace", replace,
        "Each run reads the whole source, and replaces the content of its files or tables (docs/guides/replace.md)");
    v.field("schedule", schedule,
            "With sync or replace: when it runs, as in a crontab, e.g. 0 7 * * 1-5?zone=Europe/Berlin");
    v.field("sync", sync, "Each run makes its tables or files equal to the source (docs/guides/sync.md)");
    v.field("key", key, "With sync: what identifies a row, as COLUMNS or TABLE:COLUMNS; by default the primary key",
            {.continues = continues_key});
    v.field("cursor", cursor, "With sync: the time or number that shows changed rows, as COLUMN or TABLE:COLUMN");
    v.field("overlap", overlap, "With sync: how far a time cursor looks back for late rows; 0: usually 5s",
            {.or_zero = true});
    v.field("jobs", jobs, "With sync: how many tables, or parts of a large one, it works on at once; 0: four",
            {.least = 0, .most = kMaxSyncJobs});
    v.field("include", include, "With sync: only these tables, in which * stands for any characters");
    v.field("exclude", exclude, "With sync: not these tables");
    v.field("exclude_columns", exclude_columns, "With sync: columns that are never read, as TABLE.COLUMN");
    v.field("partition", partition, "With sync: the job owns only the rows that have this value, as COLUMN=VALUE");
    v.field("loaded_at", loaded_at, "With sync: a further column, with the time at which each row was last written");
    v.field("schema", schema, "With sync: the schema of the destination's tables");
    v.field("cast", cast, "With sync: the types of created columns, as TABLE.COLUMN=TYPE or SOURCE_TYPE=TYPE");
    v.field("keep", keep, "With sync: delete no rows");
    v.field("deletes", deletes, "With sync and cursor: also delete the rows whose keys the source no longer has");
    v.field("max_deletes", max_deletes,
            "With sync: the most rows that a run may delete from a table, such as 500, 10% or none; by default, a file "
            "or API may not halve it");
    v.field("force", force,
            "With sync: delete rows that came from elsewhere, take an empty file or API, or drop a mask");
    v.field("strict", strict, "With sync: fail a table at a warning, or if its columns have changed");
    v.field("timeout", timeout, "With sync: a run fails after this time; 0: no limit",
            {.least_bare = runtime::kForgetsByAge, .least = 0});
    v.sections("tables", "With sync: one table of the job", "query, query_file, steps, name", tables);
  }
  friend bool operator==(const JobOptions&, const JobOptions&) = default;
};

}  // namespace flexi::services::broker
