// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <thread>

#include "core/source.hpp"
#include "pipeline/flow.hpp"

namespace flexi::pipeline {

/// Takes the records of batches that were committed without them. It commits nothing.
class RereadIntake : public core::Intake {
 public:
  bool push(std::string_view) override { return !stopping(); }
  std::size_t capacity() const override { return kMaxBatchRecords; }
  std::uint64_t committed_count() const override { return 0; }
  bool wait_committed(std::uint64_t, std::chrono::milliseconds) override { return false; }
  bool flush(std::chrono::milliseconds) override { return true; }
  bool needs_dedup_keys() const override { return false; }
  bool sleep(std::chrono::milliseconds time) override {
    std::this_thread::sleep_for(time);
    return !stopping();
  }
  void report_connected() override {}
  void report_lost(std::uint64_t, std::string_view) override {}
  bool is_draining() const override { return true; }

 protected:
  static core::Entry entry_from(const core::Record& record, const core::Origin& origin, core::PositionId id) {
    return {.record = record,
            .position_id = id,
            .location = origin.location,
            .is_csv_row = origin.is_csv_row,
            .defect = origin.defect,
            .cell_format = origin.cell_format,
            .schema = origin.schema};
  }
};

}  // namespace flexi::pipeline
