// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/sample_reader.hpp"

#include "connectors/postgres/refusal.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::postgres {

drivers::changes::RowSamples::Reader sample_reader(pg::BlockingConnection& connection, const Mirror& mirror,
                                                   SampleKind kind, std::chrono::milliseconds timeout) {
  using Digest = std::optional<std::uint64_t>;
  auto definition = runtime::murmur64(mirror.output_settings, static_cast<std::uint64_t>(kind));
  // A sample from before the table had children lacks ONLY, and would now include their rows.
  if (mirror.scope != mirror.address.table) definition = runtime::murmur64(mirror.scope, definition);
  for (const auto& [name, column] : mirror.definition.columns)
    definition = runtime::murmur64(column.declared_type, runtime::murmur64(name, definition));
  for (const auto& [name, limit] : mirror.limits)
    for (const auto& label : limit.labels) definition = runtime::murmur64(label, definition);
  const auto read = [&connection, &mirror, kind, timeout](const std::string& query) -> core::Result<Digest> {
    // A table that was restored without its indexes is checked once it has a key again.
    if (!mirror.is_readable || (kind == SampleKind::row && mirror.unique_indexes == 0)) return Digest();
    auto rows = connection.ask(query, {}, timeout);
    if (rows) return Digest(rows.value().size() == 0 ? 0 : static_cast<std::uint64_t>(rows.value().integer(0, 0)));
    if (concerns_one_record(connection.state())) rows.error().kind = core::ErrorKind::invalid_argument;
    return rows.error();
  };
  return {.definition = definition, .read = read};
}

}  // namespace flexi::connectors::postgres
