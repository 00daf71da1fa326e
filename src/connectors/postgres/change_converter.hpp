// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <utility>

#include "connectors/postgres/mirror.hpp"
#include "connectors/postgres/row_converter.hpp"
#include "drivers/changes/change_event.hpp"
#include "drivers/changes/divergence_detector.hpp"
#include "drivers/changes/foreign_values.hpp"
#include "tables/extended_json.hpp"

namespace flexi::connectors::postgres {

/// A change in the terms of its mirror.
struct RowChange {
  Target target{};
  Row row{};                           ///< of a delete, only the key
  std::vector<const Column*> reset{};  ///< columns whose fields a document does not have
};

/// Lifetime/threads: one thread
class ChangeConverter {
 public:
  ChangeConverter(const WriteOptions& options, drivers::changes::DivergenceDetector& divergence)
      : divergence_(divergence), document_option_(options.document), may_round_(options.round) {}

  /// For an upsert or a delete. @return not_found, with the remedy, if the mirror lacks a column or its type is too
  /// narrow; invalid_argument for a wrong value
  core::Result<void> convert(const drivers::changes::ChangeEvent& event, const Mirror& mirror);
  /// Valid until the next call, and while the event is.
  const RowChange& change() const { return change_; }

 private:
  using Cell = std::optional<std::string_view>;

  core::Result<void> add_key(const drivers::changes::ChangeEvent& event, const Mirror& mirror);
  core::Result<void> add_fields(const drivers::changes::ChangeEvent& event, const Mirror& mirror);
  core::Result<void> add_document(const drivers::changes::ChangeEvent& event, const Mirror& mirror);
  core::Result<void> check_limits(const drivers::changes::ChangeEvent& event, const Mirror& mirror);
  core::Result<void> add_cell(const Column& column, Cell cell);
  core::Result<void> add_value(const drivers::changes::ChangeEvent& event, const runtime::JsonMember& field,
                               const Column& column);
  Cell cell_of(const runtime::JsonMember& field, const Column& column);
  std::string_view keep(std::string text) { return texts_.emplace_back(std::move(text)); }

  drivers::changes::DivergenceDetector& divergence_;
  const std::string document_option_;
  std::string_view document_column_;  ///< of the current mirror
  const bool may_round_;
  tables::ExtendedJson extended_json_;
  drivers::changes::ForeignValues foreign_values_;
  std::deque<std::string> texts_;
  RowChange change_;
};

}  // namespace flexi::connectors::postgres
