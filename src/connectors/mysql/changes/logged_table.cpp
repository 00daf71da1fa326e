// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/logged_table.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "connectors/mysql/changes/binlog/value_text.hpp"
#include "connectors/mysql/lossy_text.hpp"

namespace flexi::connectors::mysql::changes {

using binlog::LoggedColumn;
using core::Result;

namespace {

Column column_without_definition(const LoggedColumn& logged) {
  constexpr std::array kTypeNames{"bigint",   "double",    "decimal", "year", "bit(64)", "date",     "time",
                                  "datetime", "timestamp", "enum",    "set",  "text",    "geometry", "json"};
  if (logged.type == LoggedColumn::Type::real && logged.size == 4) return Column::of(logged.name, "float");
  if (logged.type == LoggedColumn::Type::string && logged.collation == binlog::kBinaryCollation)
    return Column::of(logged.name, "blob");
  return Column::of(logged.name, kTypeNames.at(static_cast<std::size_t>(logged.type)));
}

bool is_logged_as(const Column& defined, Family logged, const Charset& charset) {
  if (defined.data_type == "uuid" || defined.data_type.starts_with("inet")) return logged == Family::bytes;
  if (logged != Family::text) return defined.family == logged;
  return defined.family == Family::json || defined.declared.find(" COLLATE " + charset.name) != std::string::npos;
}

/// Unlike inet_ntop(), MariaDB also abbreviates a single zero group.
std::string address_text(const std::string& bytes) {
  char buffer[INET6_ADDRSTRLEN] = "";
  if (bytes.size() == 4 || bytes.size() == 16)
    ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), buffer, sizeof buffer);
  std::string text = buffer;
  const auto zero = (":" + text + ":").find(":0:");
  if (zero == text.npos || text.contains("::")) return text;
  return text.replace(zero, 1, zero == 0 || zero + 1 == text.size() ? ":" : "");
}

}  // namespace

Result<LoggedTable> LoggedTable::of(Capture& capture, const std::string& name, const binlog::TableMap& map) {
  const auto& definition = capture.position.tables.at(name).definition();
  Table table{.name = name, .key = definition.key};
  std::vector<Field> fields;
  std::size_t matches = 0;
  for (std::size_t i = 0; i < map.columns.size(); ++i) {
    auto logged = map.columns[i];
    const auto* defined = definition.find(logged.name);
    // Parts of indexes.
    if (!defined && (logged.name.starts_with("DB_ROW_HASH_") || logged.name.starts_with("!hidden!"))) continue;
    FLEXI_TRY(const auto* charset, capture.charsets.of_collation(logged.collation));
    auto& column = table.columns.emplace_back(column_without_definition(logged));
    if (auto known = defined ? Column::of(defined->name, defined->native_type) : Column();
        defined && is_logged_as(known, column.family, *charset)) {
      column = std::move(known);
      ++matches;
    }
    for (auto& label : logged.labels) {
      FLEXI_TRY(capture.charsets.to_utf8(*charset, label));
    }
    const bool converts = logged.type == LoggedColumn::Type::string && charset->needs_conversion;
    fields.push_back({.index = i, .logged = std::move(logged), .charset = converts ? charset : nullptr});
  }
  capture.options.zero_dates.apply(table);
  LoggedTable result(RowLayout(capture.server.database(), table));
  result.matches_definition_ = matches == fields.size() && matches == definition.columns.size();
  result.fields_ = std::move(fields);
  return result;
}

bool LoggedTable::is_complete_in(const binlog::RowReader& rows) const {
  return std::ranges::all_of(fields_, [&rows](auto& field) {
    return !field.logged.name.empty() && rows.has_column(field.index);
  });
}

Result<std::span<const Cell>> LoggedTable::convert(Capture& capture, const binlog::RowImage& image, Row& row) const {
  constexpr std::size_t kMaxKeptBytes = 1 << 20;
  row.texts.resize(std::max(row.texts.size(), fields_.size()));
  row.cells.assign(fields_.size(), std::nullopt);
  for (std::size_t i = 0; i < fields_.size(); ++i) {
    const auto& [index, logged, charset] = fields_[i];
    const auto& stored = image[index];
    auto& text = row.texts[i];
    text.clear();
    if (text.capacity() > kMaxKeptBytes) text.shrink_to_fit();
    if (!stored) continue;
    if (!binlog::append_value_text(text, logged, *stored)) return binlog::damaged("value of the column " + logged.name);
    if (charset) {
      const auto question_marks = std::ranges::count(text, '?');
      FLEXI_TRY(capture.charsets.to_utf8(*charset, text));
      if (std::ranges::count(text, '?') > question_marks)
        capture.intake.diagnostics().report(lossy_text(layout_.table_name, logged.name));
    } else if (const auto& column = layout_.columns[i]; column.family == Family::text && logged.padded_size > 0 &&
                                                        logged.collation == binlog::kBinaryCollation) {
      text = column.data_type == "uuid" ? binlog::uuid_text(text) : address_text(text);
    }
    row.cells[i] = text;
  }
  return std::span<const Cell>(row.cells);
}

}  // namespace flexi::connectors::mysql::changes
