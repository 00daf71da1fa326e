// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/write/mirror_catalog.hpp"

#include "connectors/postgres/migrations/table_registry.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// A catalog row's xmin changes with it. A table whose definition depends on other relations gets no fingerprint.
const std::string kSelectFingerprints = R"(
SELECT c.oid::bigint,
  CASE WHEN relkind = 'r' AND NOT relhassubclass AND NOT has_records THEN md5(concat_ws(' ', c.oid, c.xmin, columns,
    ARRAY(SELECT xmin::text FROM pg_index WHERE indrelid = c.oid ORDER BY indexrelid),
    ARRAY(SELECT xmin::text FROM pg_trigger WHERE tgrelid = c.oid ORDER BY tgname),
    ARRAY(SELECT xmin::text FROM pg_rewrite WHERE ev_class = c.oid ORDER BY rulename),
    (SELECT sum(xmin::text::bigint) FROM pg_enum), has_table_privilege(c.oid, 'SELECT'), )" +
                                        std::string(kOutputSettings) + R"()) END
FROM unnest($1::text[]) WITH ORDINALITY AS given(name, place) LEFT JOIN pg_class c ON c.oid = to_regclass(name),
LATERAL (SELECT array_agg(ROW(xmin, atttypid::regtype)::text ORDER BY attnum), bool_or((
    SELECT t.typtype = 'c' OR (SELECT e.typtype IN ('c', 'd') OR e.typcategory = 'A' FROM pg_type e
                               WHERE e.oid = greatest(t.typelem, t.typbasetype))
    FROM pg_type t WHERE t.oid = atttypid)) IS TRUE
  FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0) a(columns, has_records)
ORDER BY place)";

}  // namespace

void MirrorCatalog::begin_transaction() {
  constexpr std::chrono::seconds kLifetime{1};
  if (std::chrono::steady_clock::now() > expired_at_ + kLifetime) expire();
}

void MirrorCatalog::expire() {
  expired_at_ = std::chrono::steady_clock::now();
  for (auto& [name, entry] : entries_) entry.is_current = false;
}

Result<const Mirror*> MirrorCatalog::find(const std::string& name) {
  FLEXI_TRY(load({&name, 1}));
  return entries_.at(name).mirror.get();
}

const Mirror* MirrorCatalog::known(const std::string& name) const {
  const auto found = entries_.find(name);
  const auto* mirror = found == entries_.end() ? nullptr : found->second.mirror.get();
  return mirror && mirror->definition.oid != 0 ? mirror : nullptr;
}

Result<void> MirrorCatalog::load(std::span<const std::string> names) {
  std::vector<std::string> expired;
  for (const auto& name : names)
    if (!entries_[name].is_current) expired.push_back(name);
  if (expired.empty()) return core::ok();
  FLEXI_TRY(const auto outdated, find_outdated(expired));
  return outdated.empty() ? core::ok() : describe(outdated);
}

Result<std::vector<MirrorCatalog::Outdated>> MirrorCatalog::find_outdated(const std::vector<std::string>& names) {
  const auto explain = [this](core::Error error) {
    return Table::describe_error({}, session_.connection(), std::move(error));
  };
  FLEXI_TRY(const auto rows, session_.ask({kSelectFingerprints, {pg::text_array(names)}}, explain));
  std::vector<Outdated> outdated;
  for (int row = 0; const auto& name : names) {
    auto& entry = entries_[name];
    entry.is_current = !entry.fingerprint.empty() && entry.fingerprint == rows.text(row, 1);
    if (!entry.is_current)
      outdated.push_back({.name = name, .fingerprint = std::string(rows.text(row, 1)), .oid = rows.integer(row, 0)});
    ++row;
  }
  return outdated;
}

Result<void> MirrorCatalog::describe(const std::vector<Outdated>& tables) {
  std::string registry;
  if (options_.create) {
    FLEXI_TRY(registry, find_registry(session_.connection()));
  }
  std::vector<pg::BoundStatement> statements;
  for (const auto& table : tables) {
    for (auto& statement : Mirror::statements(table.name, table.oid, registry))
      statements.push_back(std::move(statement));
    statements.push_back(triggers_.firing_statement(table.oid));
  }
  const auto count = statements.size() / tables.size();
  FLEXI_TRY(const auto answers, session_.ask_all(std::move(statements)));
  for (std::size_t i = 0; i < tables.size(); ++i) {
    const auto own = std::span(answers).subspan(i * count, count);
    auto mirror = std::make_unique<Mirror>();
    FLEXI_TRY(mirror->read(tables[i].name, own.first(count - 1), session_.connection()));
    mirror->firing = own.back();
    // Where triggers fire, they may have moved the table's rows to its children.
    if (mirror->definition.has_children && options_.table.empty() && !triggers_.fires_all())
      mirror->scope.insert(0, "ONLY ");
    entries_[tables[i].name] = {.mirror = std::move(mirror), .fingerprint = tables[i].fingerprint, .is_current = true};
  }
  return core::ok();
}

}  // namespace flexi::connectors::postgres
