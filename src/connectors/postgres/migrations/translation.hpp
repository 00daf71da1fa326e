// SPDX-License-Identifier: Apache-2.0
// A source's definition in PostgreSQL's terms.
//
// Format: that of a table from MySQL or SQLite has the original in the object "source". Each column with a nearest type
// has an object "provisional", whose definition is its widest type.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "connectors/postgres/migrations/table_registry.hpp"
#include "tables/structure/mirror_options.hpp"
#include "tables/structure/table_plan.hpp"

namespace flexi::connectors::postgres {

inline constexpr const char* kSourceKind = "source";
inline constexpr const char* kProvisionalKind = "provisional";
/// Until set_planned_objects().
inline constexpr const char* kUnplannedKind = "unplanned";

/// The last part of a quoted name.
std::string plain_name(std::string_view quoted);
/// @param table as MirroredTable::name
bool is_in_schema(std::string_view table, std::string_view schema);
/// Whether a UUID of this column is written without hyphens.
bool has_compact_uuids(const rows::Column& source);

/// @param is_renamed a table with a name of its own gets none of the source's named objects, which may collide or refer
/// to other tables
core::Result<rows::Schema> translate(const rows::Schema& source, const std::pair<std::string, std::string>& name,
                                     bool is_renamed, const tables::TableStyle& style);
/// Gives these columns of an adopted table's definition the types that they would have in a created one.
core::Result<void> choose_nearest_types(rows::Schema& definition, const std::vector<std::string>& columns);
/// Without columns if it is not stored.
core::Result<rows::Schema> original_of(const rows::Schema& definition);
/// Also for a table that an earlier release has registered.
tables::TableStyle style_of(const MirroredTable& table);

/// Whether set_planned_objects() has made it, as opposed to translate().
bool is_planned(const rows::NativeObject& object);
/// @param actual the table as it is
/// @return what it cannot have
core::Result<tables::Omissions> set_planned_objects(DdlSession& session, rows::Schema& definition,
                                                    const std::string& table, const rows::Schema& actual,
                                                    tables::Neighbours& neighbours);

}  // namespace flexi::connectors::postgres
