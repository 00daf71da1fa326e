// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "connectors/adbc/load_columns.hpp"
#include "tables/table_sink.hpp"

namespace flexi::connectors::adbc {

struct StagingTask {
  std::optional<TableName> table{};  ///< none: the rows are only checked
  LoadColumns old_columns{};
  tables::Names key{};  ///< as the user or the source has written it
  std::string cast{};
  bool keeps_rows = false;
  std::function<void(bool exists)> on_table = [](bool) {};  ///< after it has been created or dropped
};

struct StagedRows {
  LoadColumns columns{};  ///< none: there are neither rows nor names, so nothing was created
  tables::Names key{};    ///< as the columns are named
  std::int64_t count = 0;
};

/// Creates the staging table, loads all rows while they are being read, and counts them there. The first rows choose
/// the types. If later ones need others, it begins again, once.
core::Result<StagedRows> stage_rows(Session& session, const StagingTask& task, rows::RowSpool& rows,
                                    const tables::LoadContext& context);

}  // namespace flexi::connectors::adbc
