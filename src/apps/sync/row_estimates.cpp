// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/row_estimates.hpp"

#include <algorithm>
#include <chrono>

#include "connectors/file/open_file.hpp"
#include "formats/file_format.hpp"
#include "tables/database.hpp"
#include "tables/schema.hpp"

namespace flexi::apps {

namespace {

/// Of a file with a row in each line, by the length of the first ones.
std::int64_t estimate_lines(const std::string& path) {
  constexpr std::int64_t kSampleBytes = 64 << 10;
  const auto format = formats::format_of_path(path);
  if (!formats::is_table(format) && format != formats::Format::jsonl) return 0;
  const auto status = connectors::file::status_of(path);
  if (!status || !status->is_regular || formats::compression_of_path(path) != formats::Compression::none) return 0;
  const auto file = connectors::file::open_to_read(path);
  const auto size = static_cast<std::size_t>(std::min(status->size, kSampleBytes));
  const auto sample = file ? connectors::file::bytes_at(file, 0, size) : "";
  return sample.empty() ? 0 : status->size * std::ranges::count(sample, '\n') / std::ssize(sample);
}

}  // namespace

std::vector<std::int64_t> estimate_rows(const SourceParts& source, const std::vector<tables::SyncState>& states) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  const auto estimate = [&](const SourcePart& part) -> std::int64_t {
    const auto has_position = [&part](const tables::SyncState& state) {
      return state.origin.is_same(part.input.origin) && !state.position.empty();
    };
    if (std::chrono::steady_clock::now() > deadline) return 0;
    if (!part.input.cursor.empty() && std::ranges::any_of(states, has_position)) return 0;
    if (!source.database) return estimate_lines(part.input.local_path);
    const auto table = std::ranges::find(source.catalog, part.input.name, [](auto& each) {
      return tables::display_name(each.schema, each.table);
    });
    if (table == source.catalog.end()) return 0;
    const auto size = source.database->size_of(*table);
    return size ? static_cast<std::int64_t>(size.value().rows) : 0;
  };
  std::vector<std::int64_t> rows;
  for (const auto& part : source.parts) rows.push_back(estimate(part));
  return rows;
}

}  // namespace flexi::apps
