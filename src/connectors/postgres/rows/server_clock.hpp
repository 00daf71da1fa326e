// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "connectors/postgres/table.hpp"
#include "tables/read/commit_horizon.hpp"

namespace flexi::connectors::postgres {

class PostgresClock final : public tables::ServerTime {
 public:
  /// With text results.
  using Run = std::function<core::Result<pg::Rows>(const std::string& sql)>;

  /// Outside a transaction.
  /// @param table the only one that is read, as SQL; or empty
  /// @return none on a standby, which does not show the transactions of its primary
  static core::Result<std::optional<PostgresClock>> open(Run run, const std::string& table = {});

  core::Result<tables::ServerClock> read_clock() override;
  core::Result<std::vector<std::chrono::seconds>> utc_offsets(std::span<const tables::CursorTime> times) override;

 private:
  PostgresClock(Run run, std::string zone, bool is_subscriber)
      : run_(std::move(run)), zone_(std::move(zone)), is_subscriber_(is_subscriber) {}

  Run run_;
  std::string zone_;
  bool is_subscriber_;
};

/// Of a cell that has seconds with a fraction, or an infinity. None: it is NULL.
std::optional<tables::CursorTime> time_of_epoch(const pg::Rows& rows, int row, int column);

}  // namespace flexi::connectors::postgres
