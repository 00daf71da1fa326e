// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/adbc/catalog.hpp"
#include "core/scan_request.hpp"
#include "rows/row.hpp"

namespace flexi::connectors::adbc {

/// A table, view or query, and how its columns are selected so that the driver keeps their meaning.
/// Lifetime/threads: the session outlives it
class Relation {
 public:
  struct Selection {
    std::string condition = core::kAllRows;  ///< of tables::ChangedRows
    std::size_t limit = 0;                   ///< a hint; 0: none
    rows::RowEncoding encoding = rows::RowEncoding::json;
    bool omits_nulls = false;  ///< only JSON can
  };
  /// @return whether to continue
  using VisitRow = std::function<bool(const rows::Row&)>;

  static core::Result<Relation> of_table(Session& session, const CatalogTable& table);
  static core::Result<Relation> of_query(Session& session, const std::string& query);

  const rows::Schema& schema() const { return schema_; }
  core::Result<void> read(const Selection& selection, const VisitRow& visit) const;

 private:
  Relation(Session& session, std::string from) : session_(&session), from_(std::move(from) + " q") {}

  core::Result<void> describe(const CatalogTable& table);
  core::Result<std::vector<ArrowField>> selected_fields() const;
  void choose_readings(const std::vector<ArrowField>& fields);
  std::string statement(const Selection& selection) const;
  std::string in_own_dialect(std::string condition) const;

  Session* session_;
  std::string from_, query_, columns_ = "*";
  std::vector<std::optional<Kind>> kinds_;  ///< Reading::kind of each column
  rows::Schema schema_;
};

}  // namespace flexi::connectors::adbc
