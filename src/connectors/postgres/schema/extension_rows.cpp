// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/schema/extension_rows.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "connectors/postgres/schema/objects.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

constexpr std::chrono::minutes kExtensionCopyTimeout{30};

constexpr const char* kSelectExtensionTables = R"(
SELECT extname::text, c.oid::regclass::text, concat(nullif(nspname, 'public') || '.', relname), relkind = 'S', condition,
  (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
   WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '')
FROM pg_extension, unnest(extconfig, extcondition) config(id, condition)
JOIN pg_class c ON c.oid = id JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'S') ORDER BY c.oid)";

struct ExtensionTable {
  std::string name, columns;
  std::string query;  ///< of the user's rows; a sequence has one once it has been used
  bool is_sequence = false;
};

class ExtensionMove {
 public:
  ExtensionMove(SchemaSession& source, SchemaSession& destination, ExtensionRows mode)
      : source_(source), destination_(destination), mode_(mode) {}

  /// @return the problem of each table that has one
  Result<std::map<std::string, std::string>> run(std::vector<ExtensionTable> waiting) {
    // A table may refer to a later one.
    for (;;) {
      std::map<std::string, std::string> problems;
      for (const auto& table : waiting) {
        FLEXI_TRY(const auto problem, move(table));
        if (!problem.empty()) problems[table.name] = problem;
      }
      if (problems.size() == waiting.size()) return problems;
      std::erase_if(waiting, [&problems](const auto& table) { return !problems.contains(table.name); });
    }
  }

 private:
  Result<std::string> move(const ExtensionTable& table) {
    const auto first_row = fmt::format("SELECT 1 FROM ({}) r LIMIT 1", table.query);
    FLEXI_TRY(auto refusal, source_.attempt(first_row));
    if (!refusal.empty()) return fmt::format("cannot be read in the source ({})", refusal);
    FLEXI_TRY(const auto wanted, source_.ask(first_row));
    if (wanted.size() == 0) return std::string();
    FLEXI_TRY(refusal, destination_.attempt(first_row));
    if (!refusal.empty()) return fmt::format("cannot be read in the mirror ({})", refusal);
    if (table.is_sequence) return advance(table);
    FLEXI_TRY(const auto present, destination_.ask(first_row));
    if (present.size() > 0) return compare(table);
    if (mode_ == ExtensionRows::compare) return std::string("is empty in the mirror");
    const auto plan =
        fmt::format("EXPLAIN INSERT INTO {} ({}) OVERRIDING SYSTEM VALUE {}", table.name, table.columns, table.query);
    FLEXI_TRY(refusal, mode_ == ExtensionRows::forecast ? destination_.attempt(plan) : copy(table));
    return refusal.empty() ? refusal : fmt::format("cannot be filled in the mirror ({})", refusal);
  }

  Result<std::string> compare(const ExtensionTable& table) {
    const auto digest = fmt::format(R"(
SELECT sum(('x' || left(encode(sha256(convert_to(ROW(r.*)::text, 'UTF8')), 'hex'), 15))::bit(60)::bigint)::text FROM ({}) r)",
                                    table.query);
    FLEXI_TRY(const auto wanted, source_.texts(digest));
    FLEXI_TRY(const auto present, destination_.texts(digest));
    return std::string(wanted == present ? "" : "has other rows in the mirror");
  }

  /// @return the refusal
  Result<std::string> copy(const ExtensionTable& table) {
    auto& connection = destination_.connection();
    FLEXI_TRY(destination_.run("SAVEPOINT filling"));
    auto written = destination_.run(fmt::format("COPY {} ({}) FROM STDIN", table.name, table.columns));
    const auto send = [&](std::string_view row) {
      if (written) written = connection.write_stream(row, kExtensionCopyTimeout);
    };
    if (written) {
      FLEXI_TRY(source_.connection().copy_out(fmt::format("COPY ({}) TO STDOUT", table.query), send,
                                              kExtensionCopyTimeout));
      FLEXI_TRY(written);
      if (const auto ended = connection.end_copy(kExtensionCopyTimeout); !ended) written = ended.error();
    }
    if (!written && connection.state().empty()) return written.error();
    const auto refusal = written ? std::string() : connection.error_fields().message;
    FLEXI_TRY(destination_.run(written ? "RELEASE filling" : "ROLLBACK TO filling; RELEASE filling"));
    return refusal;
  }

  /// No rollback undoes setval(), so a trial only asks for the privilege.
  Result<std::string> advance(const ExtensionTable& sequence) {
    FLEXI_TRY(const auto wanted, source_.texts(sequence.query));
    const auto name = quoted_literal(sequence.name);
    FLEXI_TRY(const auto behind, destination_.ask(fmt::format(R"(
SELECT has_sequence_privilege(seqrelid, 'UPDATE') FROM {}, pg_sequence
WHERE seqrelid = {}::regclass AND (NOT is_called OR sign(({})::numeric - last_value) = sign(seqincrement::numeric)))",
                                                              sequence.name, name, wanted.at(0))));
    if (behind.size() == 0) return std::string();
    if (mode_ == ExtensionRows::compare) return std::string("is behind in the mirror");
    if (behind.integer(0, 0) == 0) return std::string("cannot be set in the mirror (the role lacks UPDATE)");
    if (mode_ != ExtensionRows::copy) return std::string();
    return destination_.attempt(fmt::format("SELECT setval({}, {})", name, wanted.at(0)));
  }

  SchemaSession &source_, &destination_;
  const ExtensionRows mode_;
};

/// An extension that the destination lacks has a finding of its own.
Result<std::vector<ExtensionTable>> find_extension_tables(const SchemaMoveOptions& options, SchemaSession& source,
                                                          SchemaSession& destination) {
  FLEXI_TRY(const auto rows, source.ask(kSelectExtensionTables));
  FLEXI_TRY(const auto installed, destination.texts("SELECT extname::text FROM pg_extension"));
  std::vector<ExtensionTable> found;
  for (int row = 0; row < rows.size(); ++row) {
    const auto cell = [&](int column) { return std::string(rows.text(row, column)); };
    if (!std::ranges::contains(installed, cell(0)) || options.tables.contains(cell(2))) continue;
    const bool is_sequence = rows.integer(row, 3) != 0;
    const auto query = is_sequence ? fmt::format("SELECT last_value::text FROM {} WHERE is_called", cell(1))
                                   : fmt::format("SELECT {} FROM ONLY {} {}", cell(5), cell(1), cell(4));
    found.push_back({.name = cell(1), .columns = cell(5), .query = query, .is_sequence = is_sequence});
  }
  return found;
}

}  // namespace

Result<tables::Findings> move_extension_rows(const SchemaMoveOptions& options, SchemaSession& destination,
                                             ExtensionRows mode) {
  tables::Findings findings;
  if (options.is_silenced("extension-rows-differ"_code)) return findings;
  FLEXI_TRY(auto source, SchemaSession::open(options.source, options.is_cancelled));
  FLEXI_TRY(auto waiting, find_extension_tables(options, source, destination));
  if (waiting.empty()) return findings;
  // With row_security off, a query fails instead of leaving rows out.
  FLEXI_TRY(source.run("SET LOCAL row_security = off"));
  FLEXI_TRY(destination.run("SAVEPOINT extensions; SET LOCAL row_security = off; SET CONSTRAINTS ALL IMMEDIATE"));
  FLEXI_TRY(const auto problems, ExtensionMove(source, destination, mode).run(std::move(waiting)));
  FLEXI_TRY(destination.run(mode == ExtensionRows::copy ? "RELEASE extensions" : "ROLLBACK TO extensions"));
  for (const auto& [name, problem] : problems)
    findings.push_back({"extension-rows-differ"_code,
                        fmt::format("{}, which belongs to an extension, {}", comparable_name(name), problem),
                        "A cut-over fills it if it is empty, and both roles may use all its rows. Otherwise copy it "
                        "yourself, as with pg_dump --data-only --table, and accept this"});
  return findings;
}

}  // namespace flexi::connectors::postgres
