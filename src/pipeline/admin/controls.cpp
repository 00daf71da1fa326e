// SPDX-License-Identifier: Apache-2.0
// The part of Pipeline that pauses, resumes, retries and resets.
#include <algorithm>

#include "core/timestamp.hpp"
#include "pipeline/pipeline_impl.hpp"

namespace flexi::pipeline {

using core::Result;

core::Error Pipeline::Impl::unknown_endpoint(const std::string& name) const {
  std::string labels;
  for (const auto& spec : specs) {
    for (const auto& source : spec.sources) labels += (labels.empty() ? "" : ", ") + source.identity.label;
    for (const auto& destination : spec.destinations)
      labels += (labels.empty() ? "" : ", ") + destination.identity.label;
  }
  return core::not_found(name + " is not a source or destination to which this applies" +
                         (labels.empty() ? "; there are no flows" : "; the labels are " + labels));
}

Result<std::vector<core::CursorRow>> Pipeline::Impl::destinations_named(const std::string& name) const {
  std::vector<core::CursorRow> found;
  for (const auto& spec : specs)
    for (auto& cursor : configured.at(spec.action)->flow.cursors()) {
      if (cursor.parked || (name != spec.action && name != cursor.identity.label)) continue;
      if (spec.write_through)
        return core::conflict("RabbitMQ holds the messages of " + name + ", and this applies only to the journal");
      found.push_back(std::move(cursor));
    }
  return found;
}

Result<void> Pipeline::Impl::change_sources(const std::vector<core::RowId>& ids,
                                            const std::function<Result<core::Transaction>()>& change) {
  for (const auto id : ids) remove_readers(id);
  const auto committed = [&]() -> Result<void> {
    FLEXI_TRY(const auto lock, lock_journal({}));
    FLEXI_TRY(auto transaction, change());
    transaction.revoked = ids;
    return commit_for_parts(std::move(transaction));
  }();
  if (supervisor) {
    supervisor->update();
  } else if (!ids.empty()) {
    FLEXI_TRY(configure(specs, {}));
  }
  return committed;
}

Result<std::vector<core::RowId>> Pipeline::Impl::rows_of(const ConfiguredSource& source) const {
  std::vector<core::RowId> ids{source.id};
  if (source.spec.identity.host.empty()) return ids;
  FLEXI_TRY(const auto stored, environment.journal.load());
  for (const auto& row : stored.sources)
    if (row.id != source.id && !row.retired && row.identity.label == source.spec.identity.label) ids.push_back(row.id);
  return ids;
}

Result<std::vector<std::string>> Pipeline::set_paused(const std::string& name, bool paused) {
  std::lock_guard lock(impl_->administration);
  const std::string reason =
      paused ? "an operator paused it at " +
                   core::to_rfc3339(std::chrono::floor<std::chrono::seconds>(impl_->environment.scheduler.now()))
             : "";
  core::Transaction transaction;
  std::vector<std::string> labels;
  std::vector<core::RowId> sources;
  for (const auto& source : impl_->sources) {
    const auto& label = source.spec.identity.label;
    if (name != label && (paused || name != source.action)) continue;
    FLEXI_TRY(const auto ids, impl_->rows_of(source));
    if ((std::ranges::count(impl_->paused_sources, label, &SourceStatus::label) > 0) != paused) {
      for (const auto id : ids) {
        sources.push_back(id);
        transaction.pauses.push_back({id, reason});
      }
    }
    labels.push_back(label);
  }
  const auto destinations = impl_->destinations_named(name);
  if (!destinations && labels.empty()) return destinations.error();
  for (const auto& cursor : destinations ? destinations.value() : std::vector<core::CursorRow>()) {
    transaction.pauses.push_back({cursor.id, reason});
    if (!paused) transaction.retried.push_back(cursor.id);
    labels.push_back(cursor.identity.label);
  }
  if (labels.empty()) return impl_->unknown_endpoint(name);
  FLEXI_TRY(impl_->change_sources(sources, [&transaction] { return transaction; }));
  for (const auto id : transaction.retried) impl_->retry_locally(id);
  impl_->environment.log.info(paused ? "paused" : "resumed", {{"label", name}});
  return labels;
}

void Pipeline::Impl::retry_locally(core::RowId endpoint) {
  for (const auto& [id, reader] : readers)
    if (id == endpoint || root_of(id) == endpoint) reader->retry_now();
  for (const auto& [id, sender] : senders)
    if (id == endpoint || root_of(id) == endpoint) sender->retry_now();
}

Result<std::vector<std::string>> Pipeline::retry_now(const std::string& name) {
  std::lock_guard lock(impl_->administration);
  std::vector<std::string> labels;
  core::Transaction transaction;
  for (const auto& source : impl_->sources) {
    const auto& label = source.spec.identity.label;
    if ((name != label && name != source.action) ||
        std::ranges::count(impl_->paused_sources, label, &SourceStatus::label) > 0)
      continue;
    FLEXI_TRY(const auto ids, impl_->rows_of(source));
    transaction.retried.insert(transaction.retried.end(), ids.begin(), ids.end());
    labels.push_back(label);
  }
  const auto destinations = impl_->destinations_named(name);
  if (!destinations && labels.empty()) return destinations.error();
  for (const auto& cursor : destinations ? destinations.value() : std::vector<core::CursorRow>()) {
    if (!cursor.paused.empty() && name == cursor.identity.label)
      return core::conflict(name + " is paused: resume it instead");
    transaction.retried.push_back(cursor.id);
    labels.push_back(cursor.identity.label);
  }
  if (labels.empty()) return impl_->unknown_endpoint(name);
  if (impl_->supervisor) {
    FLEXI_TRY(impl_->commit_for_parts(transaction));
  } else {
    for (const auto id : transaction.retried) impl_->retry_locally(id);
  }
  return labels;
}

Result<void> Pipeline::reset_tables(const std::string& label, const std::vector<std::string>& tables) {
  std::lock_guard lock(impl_->administration);
  const auto found = std::ranges::find(impl_->sources, label, [](auto& source) { return source.spec.identity.label; });
  if (found == impl_->sources.end()) return impl_->unknown_endpoint(label);
  const auto source = *found;
  if (!source.spec.reset_table) return core::conflict(label + " cannot read single tables again: reset all of it");
  return impl_->change_sources({source.id}, [&]() -> Result<core::Transaction> {
    FLEXI_TRY(const auto stored, impl_->environment.journal.load());
    core::Transaction transaction{.sources = {*std::ranges::find(stored.sources, source.id, &core::SourceRow::id)}};
    auto& checkpoint = transaction.sources.front().checkpoint;
    for (const auto& table : tables) {
      FLEXI_TRY(checkpoint, source.spec.reset_table(checkpoint, table));
    }
    for (const auto& table : tables)
      impl_->environment.log.info("a table is read again", {{"label", label}, {"table", table}});
    return transaction;
  });
}

Result<bool> Pipeline::reset_source(const std::string& label, bool new_ids) {
  std::lock_guard lock(impl_->administration);
  const auto found = std::ranges::find(impl_->sources, label, [](auto& source) { return source.spec.identity.label; });
  if (found == impl_->sources.end()) return impl_->unknown_endpoint(label);
  const auto source = *found;
  if (source.spec.reset == SourceSpec::Reset::impossible)
    return core::conflict(
        label +
        " cannot be reset: its server keeps no history, or its `group` may be shared (name a new group instead)");
  if (new_ids && !source.spec.id_field.empty())
    return core::conflict(label + " takes its ids from `id=`, so they cannot be new");
  auto& journal = impl_->environment.journal;
  const auto clear_position = [&]() -> Result<core::Transaction> {
    FLEXI_TRY(const auto stored, journal.load());
    core::Transaction transaction{.sources = {*std::ranges::find(stored.sources, source.id, &core::SourceRow::id)}};
    auto& row = transaction.sources.front();
    // One delivery must not hold an id twice.
    for (const auto& cursor : impl_->all_cursors())
      if (!new_ids && root_of(cursor.flow) == row.flow && !cursor.parked && cursor.counts.pending > 0)
        return core::conflict(
            cursor.identity.label +
            " still has a backlog, which would hold messages twice: reset once it has drained, or with new ids");
    const auto generation = std::to_string(core::to_unix_micros(impl_->environment.scheduler.now()) / 1000);
    row.checkpoint = source.spec.reset_checkpoint ? source.spec.reset_checkpoint(row.checkpoint) : "";
    if (source.spec.reset == SourceSpec::Reset::reader)
      row.reader = source.spec.reader(row.first_action) + "-" + generation;
    if (new_ids) {
      row.id_seed += "\n" + generation;
      row.first_display += "~" + generation;
      row.digest_ids_left = 0;
    }
    FLEXI_TRY(transaction.seen, journal.load_seen(row.id));
    for (auto& seen : transaction.seen) seen.ids.clear();
    impl_->environment.log.warning("a source is read again from its beginning",
                                   {{"label", label}, {"new_ids", new_ids}});
    return transaction;
  };
  FLEXI_TRY(impl_->change_sources({source.id}, clear_position));
  return source.spec.reset_table != nullptr;
}

}  // namespace flexi::pipeline
