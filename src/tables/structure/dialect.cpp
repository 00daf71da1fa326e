// SPDX-License-Identifier: Apache-2.0
#include "tables/structure/dialect.hpp"

#include <algorithm>

namespace flexi::tables {

namespace {

constexpr IntendedType kMysqlIntentions[] = {
    {"tinyint(1)*", rows::Type::integer, rows::Kind::boolean},
    {"time*", rows::Type::other, rows::Kind::time},
};

/// Its families follow the values, so an empty column may have none.
constexpr IntendedType kSqliteIntentions[] = {
    {"tinyint(1)", rows::Type::integer, rows::Kind::boolean},
    {"*int*", rows::Type::other, rows::Kind::int64},
    {"time", rows::Type::text, rows::Kind::time},
    {"time(*", rows::Type::text, rows::Kind::time},
    {"uuid", rows::Type::text, rows::Kind::uuid},
    {"json", rows::Type::text, rows::Kind::json},
    {"json", rows::Type::other, rows::Kind::json},
    {"jsonb", rows::Type::text, rows::Kind::json},
    {"jsonb", rows::Type::other, rows::Kind::json},
};

constexpr Dialect kDialects[] = {
    {.name = "postgresql",
     .is_strict = true,
     .has_native_objects = true,
     .varying_text = "character varying",
     .like_ignoring_case = "ILIKE",
     .boolean_as_number = "::integer",
     .as_widest_integer = "::bigint",
     .in_byte_order = " COLLATE \"C\"",
     .bytes_prefix = "E'\\\\x",
     .random_uuid = "gen_random_uuid()",
     .fixed_text = "character(",
     .has_sequences = true,
     .prints_zoned_clock = true,
     .local_clock = {"CURRENT_TIMESTAMP", "(CURRENT_DATE)", "(LOCALTIME)",
                     "to_char(CURRENT_TIMESTAMP, 'YYYY-MM-DD HH24:MI:SS')"},
     .utc_clock = {"(CURRENT_TIMESTAMP AT TIME ZONE 'UTC')", "(CURRENT_TIMESTAMP AT TIME ZONE 'UTC')::date",
                   "date_trunc('second', CURRENT_TIMESTAMP AT TIME ZONE 'UTC')::time",
                   "to_char((CURRENT_TIMESTAMP AT TIME ZONE 'UTC'), 'YYYY-MM-DD HH24:MI:SS')"}},
    {.name = "mysql",
     .has_backslash_escapes = true,
     .has_executable_comments = true,
     .has_inline_indexes = true,
     .has_checked_types = true,
     .loses_wide_characters = true,
     .intended_types = kMysqlIntentions,
     .varying_text = "varchar",
     .has_index_prefixes = true,
     .has_global_constraint_names = true,
     .has_deferred_keys = false,
     .has_set_default = false,
     .length_counts_bytes = true,
     .random_uuid = "(uuid())",
     .fixed_text = "char(",
     .has_inherited_collations = true,
     .local_clock = {"CURRENT_TIMESTAMP(6)", "(CURRENT_DATE)", "(CURRENT_TIME)", "(CURRENT_TIMESTAMP)"},
     .utc_clock = {"(UTC_TIMESTAMP(6))", "(UTC_DATE())", "(UTC_TIME())", "(UTC_TIMESTAMP())"},
     .instant_clock = "(CURRENT_TIMESTAMP(6))",
     .name_quote = '`',
     .utc_suffix = "",
     .has_zero_dates = true},
    {.name = "sqlite",
     .has_bracketed_names = true,
     .takes_names_for_strings = true,
     .has_row_id_keys = true,
     .intended_types = kSqliteIntentions,
     .char_length = "length",
     .octet_length = "",
     .like_ignoring_case = "LIKE",
     .has_exact_decimals = false,
     .has_ascii_case = true,
     .has_byte_order = true,
     .has_utc_clock = true,
     .local_clock = {"(strftime('%Y-%m-%dT%H:%M:%f', 'now', 'localtime'))", "(date('now', 'localtime'))",
                     "(time('now', 'localtime'))", "(datetime('now', 'localtime'))"},
     .utc_clock = {"(strftime('%Y-%m-%dT%H:%M:%f', 'now'))", "(CURRENT_DATE)", "(CURRENT_TIME)", "CURRENT_TIMESTAMP"},
     .instant_clock = "(strftime('%Y-%m-%dT%H:%M:%fZ', 'now'))",
     .utc_suffix = "",
     .comparable_time = "julianday"},
};

}  // namespace

const Dialect& dialect_of(std::string_view engine) {
  static constexpr Dialect kStandard;
  const auto* dialect = std::ranges::find(kDialects, engine, &Dialect::name);
  return dialect == std::end(kDialects) ? kStandard : *dialect;
}

}  // namespace flexi::tables
