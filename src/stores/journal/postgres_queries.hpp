// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "stores/journal/postgres_pool.hpp"

namespace flexi::stores::journal {

/// The part of the shared journal that reads its history.
class PostgresQueries : public core::SharedJournal {
 public:
  PostgresQueries(pg::Conninfo info, const JournalOptions& options, core::Journal* former)
      : pool_(std::move(info), options), former_(former) {}

  core::Result<std::optional<core::BatchRow>> read(core::RowId flow, core::Offset offset) final;
  core::Result<std::vector<core::BatchRow>> list_batches(core::RowId flow, core::Offset offset,
                                                         std::size_t limit) final;
  core::Result<void> scan(const Scan& range, const Visitor& visit) final;
  core::Result<std::vector<core::AttemptRow>> find_attempts(std::string_view id) final;
  core::Result<std::vector<core::SpanRow>> find_spans(std::uint64_t position) final;
  core::Result<std::vector<core::KeyRow>> find_keys(core::RowId flow, std::span<const std::string_view> ids) final;
  core::Result<std::vector<core::HeldRow>> find_held(std::string_view id) final;
  core::Result<std::vector<core::HeldRow>> list_held(const HeldQuery& query) final;
  core::Result<std::optional<core::DeliveryRow>> find_delivery(core::RowId flow, core::RowId cursor,
                                                               core::Offset offset) final;
  core::Result<std::vector<core::SeenRow>> load_seen(core::RowId source) final;
  core::Result<std::vector<core::SeenRow>> load_seen_from(core::RowId source,
                                                          std::span<const std::int64_t> first_serials) final;
  core::Result<std::optional<FormerSource>> find_former_source(std::string_view action, std::string_view display) final;
  core::Result<core::Offset> purge(const core::Transaction::Range& range, core::Timestamp before,
                                   core::Offset below) final;

 protected:
  ConnectionPool& pool() { return pool_; }
  const ConnectionPool& pool() const { return pool_; }

 private:
  template <class Read>
  core::Result<std::vector<std::invoke_result_t<Read, Fields&>>> select(const std::string& sql,
                                                                        const Parameters& parameters, Read read_row) {
    FLEXI_TRY(const auto rows, pool_.ask(sql, parameters));
    return read_rows(rows, read_row);
  }

  ConnectionPool pool_;
  core::Journal* const former_;
};

}  // namespace flexi::stores::journal
