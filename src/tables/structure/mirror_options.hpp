// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/endpoint/endpoint.hpp"
#include "rows/data_type.hpp"
#include "runtime/config/options.hpp"
#include "tables/schema.hpp"

namespace flexi::tables {

/// TABLE.COLUMN=TYPE, in which * stands for any characters, or SOURCE_TYPE=TYPE.
struct Cast {
  std::string subject, type;

  /// @param list separated by commas
  static core::Result<std::vector<Cast>> parse(std::string_view list);
  bool names_column() const { return subject.contains('.'); }
  /// 0: it does not apply. The cast with the highest rank wins.
  int rank(const Schema& table, const Column& column) const;
  /// Likewise, for a field of rows. They have one table, so the field's name is enough.
  /// @param table the destination's, which TABLE may name instead of the source's
  /// @param source null: the rows have no schema
  int rank_in_rows(std::string_view table, const Schema* source, std::string_view field) const;
};

/// Empty: no cast applies.
std::string cast_type(const std::vector<Cast>& casts, const Schema& table, const Column& column);
/// The type of a cast that uses the names of DataType. None: it is native, as are the names that SQL has itself.
std::optional<rows::DataType> portable_type(std::string_view cast_type);

/// How `create=yes` makes a mirror's tables. Casts also apply to rows.
struct MirrorOptions {
  std::string cast{};
  bool lower_case = false;
  std::int64_t jobs = 4;

  bool has_enum_types = false;  ///< not an option: the connector sets it

  void describe(runtime::OptionVisitor& v);
  enum class Creates { nothing, table, mirror };
  core::Result<void> validate(const drivers::Endpoint& to, Creates creates) const;
};

/// How one table follows its source. It is decided when a mirror first meets the table, so that neither an upgrade nor
/// a forgotten flag changes it.
/// Format: the objects "whole", "adopted", "lower_case", "cast", "nearest" and "chosen types" of the definition in the
/// registry.
struct TableStyle {
  bool is_whole = false;    ///< it gets defaults, indexes and constraints from another engine
  bool is_adopted = false;  ///< somebody else has created it
  bool lower_case = false;
  std::string cast{};
  bool has_nearest_types = false;  ///< otherwise it keeps the wider types of earlier releases
  bool has_chosen_types = false;  ///< it is adopted, but a migration of its source has since added or redefined columns

  static TableStyle stored_in(const Schema& definition);
  void store(Schema& definition) const;
  /// Renames its columns.
  void apply_case(Schema& definition) const;
};

}  // namespace flexi::tables
