// SPDX-License-Identifier: Apache-2.0
#include "apps/copy/upsert_check.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "apps/flows/addresses/table_addresses.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/read_source.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/json_members.hpp"
#include "tables/known_names.hpp"
#include "tables/similar_name.hpp"
#include "tables/write/options.hpp"
#include "tables/write/replacement.hpp"

namespace flexi::apps {

namespace {

/// The fields of the first messages that the destinations will get. Empty: only the run can tell.
std::set<std::string> first_fields(const CopyAddresses& addresses) {
  constexpr std::uint64_t kSampledMessages = 1'000;
  const auto& action = addresses.action;
  if (!addresses.source_path || addresses.reads_pipe || addresses.follows) return {};
  if (!action.steps.empty() || !action.shape.empty() || !action.when.empty()) return {};
  std::set<std::string> fields;
  runtime::JsonMembers parser;
  const auto collect = [&](const core::Record& record, const core::Origin& origin) -> core::Result<void> {
    if (!origin.defect.empty() || !parser.parse(record.value_bytes())) return core::ok();
    for (const auto& field : parser.members()) fields.emplace(field.name);
    return core::ok();
  };
  if (!read_source(action.from.front(), {.visit = collect, .limit = kSampledMessages})) return {};
  return fields;
}

core::Result<void> check_key_of_new_table(const tables::ReplaceableTable& table, const CopyAddresses& addresses) {
  const auto& options = table.write_options();
  if (options.upsert.empty() || options.is_mirror()) return core::ok();
  const auto fields = first_fields(addresses);
  if (fields.empty()) return core::ok();
  for (const auto& name : runtime::parse_list(options.upsert)) {
    if (name == options.id || std::ranges::count(fields, tables::loose_name(name), tables::loose_name) > 0) continue;
    return core::invalid_argument(table.address_name() + ": the option upsert names the field \"" + name +
                                  "\", which the source does not have" + tables::known_columns(name, fields));
  }
  return core::ok();
}

}  // namespace

core::Result<void> check_upsert_keys(const CopyAddresses& addresses) {
  for (const auto& entry : addresses.action.to) {
    FLEXI_TRY(const auto endpoint, drivers::Endpoint::parse(entry.url));
    const bool has_casts = !endpoint.option("cast").empty() && is_database(entry.url) && !addresses.is_mirror;
    if (endpoint.option("upsert").empty() && !has_casts) continue;
    FLEXI_TRY(const auto destination, check_destination(entry.url));
    if (!destination) continue;
    const auto probed = destination->probe();
    if (!probed && probed.error().kind == core::ErrorKind::invalid_argument) return probed.error();
    const auto* table = dynamic_cast<const tables::ReplaceableTable*>(destination.get());
    const bool is_new_table = table && probed && !probed.value().empty();  // an existing one gets no remark
    if (!is_new_table) continue;
    FLEXI_TRY(check_key_of_new_table(*table, addresses));
  }
  return core::ok();
}

}  // namespace flexi::apps
