// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "connectors/postgres/changes/catalog.hpp"

namespace flexi::connectors::postgres {

/// How Debezium writes a column's values.
struct DebeziumType {
  std::string schema;  ///< its members, without "optional" and "field"
  /// From PostgreSQL's text to JSON. None: the schema cannot hold that value exactly.
  std::function<std::optional<std::string>(std::string_view)> encode;
  std::string unavailable{};  ///< the JSON for a large value that is unchanged; empty: the type has none
  /// Without the labels of an enum, since a new label would move rows to other Kafka partitions.
  std::string key_schema = schema;

  static core::Result<DebeziumType> of(Catalog& catalog, std::uint32_t oid, std::int32_t modifier);
  /// PostgreSQL's text, which holds any value.
  static DebeziumType text(std::string_view logical_name = {}, std::string_view parameters = {});
};

}  // namespace flexi::connectors::postgres
