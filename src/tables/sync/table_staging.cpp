// SPDX-License-Identifier: Apache-2.0
// The part of TableMerge that loads the rows, into the table itself or into temporary tables.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/error_codes.hpp"
#include "rows/row_parser.hpp"
#include "tables/sync/repeated_key.hpp"
#include "tables/sync/row_error.hpp"
#include "tables/sync/row_loader.hpp"
#include "tables/sync/source_pace.hpp"
#include "tables/sync/table_merge.hpp"
#include "tables/sync/unmatched_rows.hpp"

namespace flexi::tables {

using core::Result;

bool TableMerge::can_load_in_place() const {
  const auto concerns_it = [this](auto& each) { return each.parent == task_.index || each.child == task_.index; };
  if (attempt_.is_trial || attempt_.stages_all || std::ranges::any_of(task_.references, concerns_it)) return false;
  if (std::ranges::any_of(table_.columns, &TargetColumn::is_generated)) return false;
  if (!is_own().empty() || task_.triggers.has_own || task_.triggers.is_target) return false;
  // Only staged rows show that a trigger of the user's changes their key, for example to lower case.
  const bool is_unknown = content_.survey.state.run == 0 && !changes_.is_created;
  if (is_unknown && std::ranges::any_of(key_, [](auto* column) { return column->rules.type == Type::text; }))
    return false;
  const auto was_filled = [this](const TargetColumn& column) {
    return has_name(content_.survey.state.columns, column.name);
  };
  if (content_.survey.rows == 0) return true;
  const bool may_be_equal = content_.rows->size() == content_.survey.rows;
  return key_.empty() && !may_be_equal && std::ranges::all_of(table_.columns, was_filled);
}

Result<void> TableMerge::load() {
  if (is_skipped_) {
    FLEXI_TRY(const auto rows, content_.rows->wait());
    changes_.inserted = table_.exists() ? 0 : rows;
    return core::ok();
  }
  is_in_place_ = can_load_in_place();
  return is_in_place_ ? load_in_place() : stage();
}

/// Other runs may bring far fewer rows than the table has.
bool TableMerge::can_skip_unchanged() const {
  if (!deletes_rows() || attempt_.stages_all || task_.search.error() || !ignored_.empty()) return false;
  return content_.survey.rows > 0 && !key_.empty() && has_primary_key() && !partition().is_set();
}

void TableMerge::look_for_unchanged_rows() {
  auto stored = session_.dialect.open_stored_rows(options_.table, staging(), content_.survey);
  unchanged_ = stored ? std::make_unique<UnchangedRows>(std::move(stored), content_.survey.state.columns) : nullptr;
}

/// A row that has been found to be refused goes to the table itself, so that the server's words name that table.
Result<std::unique_ptr<TargetTable>> TableMerge::open_writer() {
  if (task_.search.is_done() && std::ranges::none_of(table_.columns, &TargetColumn::is_generated))
    return session_.store.open(options_.table, nullptr);
  return session_.dialect.open_staging(options_.table, staging());
}

Result<void> TableMerge::stage() {
  for (bool is_staged = false; !is_staged;) {
    FLEXI_TRY(const auto writer, open_writer());
    if (can_skip_unchanged()) look_for_unchanged_rows();
    if (const auto loaded = load_into(*writer); !loaded) return search_row(loaded.error());
    FLEXI_TRY(is_staged, end_load());
  }
  FLEXI_TRY(key_.empty() ? core::ok() : session_.dialect.index_staging(staging()));
  if (unchanged_ && !unchanged_->has_skipped_rows()) unchanged_.reset();
  FLEXI_TRY(check_unique(staging().name));
  FLEXI_TRY(check_partition());
  auto* listed = content_.source_keys ? content_.source_keys : content_.filtered_keys;
  return listed ? stage_keys(*listed) : core::ok();
}

Result<void> TableMerge::stage_keys(rows::RowSpool& listed) {
  FLEXI_TRY(const auto writer, session_.dialect.open_staging(options_.table, key_staging()));
  RowLoader loader(session_.store, options_, *writer, {.key = changes_.key}, nullptr, nullptr);
  FLEXI_TRY(writer->set_roles({}));
  FLEXI_TRY(listed.replay([&](std::span<const rows::Row> keys) -> Result<void> {
    for (const auto& key : keys) {
      FLEXI_TRY(loader.add(key));
    }
    FLEXI_TRY(session_.keep_alive(writer.get()));
    return context_.may_continue();
  }));
  FLEXI_TRY(writer->flush());
  FLEXI_TRY(session_.store.finish_writes());
  FLEXI_TRY(const bool is_staged, end_load());
  if (!is_staged) return again(Retry::fit_first);
  return session_.dialect.index_staging(key_staging());
}

Result<bool> TableMerge::end_load() {
  const auto outcome = session_.dialect.end_load();
  if (outcome == LoadOutcome::begin_again) return again(Retry::widen);
  return outcome == LoadOutcome::complete;
}

/// Otherwise the next run would not find these rows.
Result<void> TableMerge::check_partition() {
  const auto* column = column_of(partition().column);
  if (!column || has_name(ignored_, column->name)) return core::ok();
  FLEXI_TRY(const auto count, session_.count(own_rows_of(staging().name, is_in_partition())));
  if (count != comparison_.new_rows) return partition().respelled_value();
  return core::ok();
}

Result<void> TableMerge::load_in_place() {
  constexpr std::int64_t kRowsWorthLaterKey = 10'000;
  const bool stays_empty = content_.rows->size() == 0 && content_.survey.rows == 0 && !attempt_.locks_first;
  FLEXI_TRY(stays_empty ? core::ok() : lock_rows());
  FLEXI_TRY(count_old_rows());
  if (comparison_.old_rows > 0 && stays_empty) return again(Retry::lock_first);
  if (comparison_.old_rows > 0 && !key_.empty()) return again(Retry::stage_all);
  if (comparison_.old_rows > 0) {
    FLEXI_TRY(session_.replacing.watch_keys(options_.table, /*loses_keys=*/true));
    FLEXI_TRY(session_.replacing.delete_all_rows(sql_name()));
  }
  std::string add_key;
  if (changes_.is_created && !key_.empty() && content_.rows->size() >= kRowsWorthLaterKey) {
    FLEXI_TRY(add_key, session_.dialect.defer_key(options_.table));
  }
  FLEXI_TRY(const auto writer, session_.store.open(options_.table, nullptr));
  auto loaded = load_into(*writer);
  if (loaded && !add_key.empty()) loaded = session_.execute(add_key);
  if (!loaded && !key_.empty() && is_refusal_of_row(loaded.error())) return again(Retry::stage_all);
  if (!loaded) return search_row(loaded.error());
  FLEXI_TRY(end_load());
  changes_.inserted = comparison_.new_rows;
  return has_primary_key() ? core::ok() : check_unique(sql_name());
}

/// Null: the table will not be altered.
Result<std::unique_ptr<RowsCheck>> TableMerge::begin_check(const rows::Row& first) {
  if (!options_.create || attempt_.fits_first) return std::unique_ptr<RowsCheck>();
  auto check = begin_rows_check(session_.store, options_, {}, first);
  if (!check || !check.value()) return again(Retry::fit_first);
  return check;
}

/// A source without rows may still name its columns, in a sample row.
Result<void> TableMerge::follow_empty_source() {
  filled_.clear();
  return content_.rows->visit_first([this](std::span<const rows::Row> sample) -> Result<void> {
    FLEXI_TRY(begin_check(sample.front()));
    rows::RowParser parser;
    if (!parser.parse(sample.front())) return core::ok();
    for (const auto& field : parser.members())
      if (const auto* column = column_of(std::string(field.name))) filled_.push_back(column->name);
    return core::ok();
  });
}

Result<void> TableMerge::load_into(TargetTable& writer) {
  UnmatchedRows unmatched;
  std::unique_ptr<RowsCheck> check;
  std::optional<RowLoader> loader;
  const auto begin = [&](const rows::Row& first) -> Result<void> {
    FLEXI_TRY(check, begin_check(first));
    loader.emplace(session_.store, options_, writer, RowLoader::Columns{changes_.key, ignored_}, check.get(),
                   unchanged_.get());
    return writer.set_roles({});
  };
  SourcePace pace;
  const auto load_batch = [&](std::span<const rows::Row> records) -> Result<void> {
    if (pace.end_wait(!records.empty()) && !attempt_.waits_for_rows) return again(Retry::wait);
    FLEXI_TRY(loader || records.empty() ? core::ok() : begin(records.front()));
    for (const auto& input : records) {
      if (task_.search.skips(input.number)) continue;
      last_row_ = input.number;
      auto fits = loader->add(input);
      if (!fits) return at_row(*content_.rows, std::move(fits).error(), last_row_);
      if (!fits.value()) return again(Retry::fit_first);
      if (loader->has_withheld_rows() && !unchanged_->is_matched()) unmatched.add(input);
      if (!task_.search.ends_statement(last_row_)) continue;
      FLEXI_TRY(writer.flush());
      FLEXI_TRY(session_.store.finish_writes());
      task_.search.accept_through(last_row_);
    }
    FLEXI_TRY(unchanged_ && unchanged_->keeps_alive() ? core::ok() : session_.keep_alive(&writer));
    pace.end_work();
    return context_.may_continue();
  };
  FLEXI_TRY(content_.rows->replay(load_batch));
  FLEXI_TRY(comparison_.new_rows, content_.rows->wait());
  if (!loader) return content_.is_partial ? core::ok() : follow_empty_source();
  filled_ = loader->filled_columns();
  const auto keeps_numbers = [](auto* column) {
    return column->rules.type == Type::integer || column->rules.type == Type::uuid;
  };
  may_repeat_key_ =
      loader->may_repeat_key() && !(content_.has_unique_numbers && std::ranges::all_of(key_, keeps_numbers));
  FLEXI_TRY(loader->has_withheld_rows() ? load_changed_rows(unmatched, *loader, writer) : core::ok());
  FLEXI_TRY(writer.flush());
  FLEXI_TRY(session_.store.finish_writes());
  if (const auto& refusal = task_.search.error()) return core::with_code({}, *refusal);  // it depends on other rows
  return core::ok();
}

Result<void> TableMerge::load_changed_rows(UnmatchedRows& unmatched, RowLoader& loader, TargetTable& writer) {
  FLEXI_TRY(const auto is_changed, unchanged_->find_changed());
  if (std::find(is_changed.begin(), is_changed.end(), true) == is_changed.end()) return core::ok();
  return unmatched.replay(*content_.rows, [&](std::span<const rows::Row> records) -> Result<void> {
    for (const auto& input : records) {
      if (!is_changed[input.number]) continue;
      last_row_ = input.number;
      if (auto written = loader.write_changed(input); !written)
        return at_row(*content_.rows, std::move(written).error(), last_row_);
    }
    FLEXI_TRY(session_.keep_alive(&writer));
    return context_.may_continue();
  });
}

/// A store can explain only the first row of a transaction.
core::Error TableMerge::explain_refusal(core::Error error) {
  const auto is_in_group = [](auto& each) { return each.parent && each.child && each.parent != each.child; };
  if (std::ranges::none_of(task_.references, is_in_group) && session_.store.roll_back())
    error = session_.store.explain_refusal(error);
  return core::with_code({}, std::move(error));
}

core::Error TableMerge::search_row(core::Error error) {
  if (error.code != kUnknownRow || !is_refusal_of_row(error)) return error;
  if (task_.search.is_done()) return at_row(*content_.rows, explain_refusal(std::move(error)), last_row_);
  task_.search.suspect_through(last_row_, error);
  return again(Retry::search);
}

Result<void> TableMerge::check_unique(const std::string& loaded) {
  if (key_.empty() || !may_repeat_key_) return core::ok();
  FLEXI_TRY(const auto repeated, session_.find_repeated_key(loaded, key_));
  if (!repeated) return core::ok();
  const bool is_enforced = !changes_.is_created && has_primary_key();
  return repeated_key_error(changes_.key, *repeated, is_enforced);
}

}  // namespace flexi::tables
