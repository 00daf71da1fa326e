// SPDX-License-Identifier: Apache-2.0
#include "apps/sync/child_tables.hpp"

#include <algorithm>
#include <utility>

#include "apps/flows/endpoints.hpp"
#include "connectors/http/api_source.hpp"
#include "tables/masks/column_patterns.hpp"

namespace flexi::apps {

using connectors::http::ChildOptions;
using core::Result;
using engine::SyncInput;

namespace {

/// The parent's "id" becomes "issues_id". What it has from its own ancestors keeps its name.
tables::Names link_columns(const SyncInput& parent) {
  tables::Names columns;
  for (const auto& field : *parent.key) {
    const bool is_added =
        parent.child && (tables::has_name(parent.child->columns, field) || field == parent.child->index_column);
    columns.push_back(is_added ? field : parent.name.substr(parent.name.rfind('.') + 1) + "_" + field);
  }
  return columns;
}

Result<void> check_child_masks(const SyncInput& child, const SyncInput& parent, const ChildOptions& options) {
  for (const auto& field : options.fields)
    if (tables::find_column_rule(parent.masks, field.segments.front().name))
      return core::invalid_argument("the address of " + child.name + " needs " + field.text + ", which is masked");
  for (const auto& column : child.child->columns)
    if (tables::find_column_rule(child.masks, column))
      return core::invalid_argument(child.name + "." + column + " is its parent's key, so mask it there");
  return core::ok();
}

}  // namespace

Result<ChildTables> ChildTables::take_from(services::broker::CustomActionOptions& action) {
  ChildTables planned;
  const auto from = drivers::Endpoint::parse(action.from.front().url);
  if (!from || !from.value().scheme.starts_with("http")) return planned;
  FLEXI_TRY(const auto opened, open_source(action.from.front(), action.public_only));
  if (const auto* api = dynamic_cast<connectors::http::ApiSource*>(opened.source.get()))
    planned.children_ = api->options().children;
  if (!planned.children_.empty()) planned.table_ = std::exchange(action.job.table, {});
  return planned;
}

Result<void> ChildTables::add_parts(SourceParts& source, const std::string& named_table) const {
  if (children_.empty()) return core::ok();
  auto first = source.parts.front();
  auto& input = first.input;
  if (!table_.empty()) input.name = table_;
  if (input.name.empty() || !named_table.empty())
    return core::invalid_argument(
        "with child tables, name only the database or folder, and the API's own table with --table");
  input.origin.table = input.name;
  input.origin.job = input.origin.digests.front();
  source.parts = {first};
  source.selection.emplace("*", "");
  for (const auto& child : children_) {
    if (child.name == input.name) return core::invalid_argument("the child " + child.name + " has its parent's name");
    const auto parent = std::ranges::find(children_, child.parent, &ChildOptions::name);
    const auto index = parent == children_.end() ? 0 : parent - children_.begin() + 1;
    source.parts.push_back({.url = first.url,
                            .input = {.name = child.name,
                                      .kind = SyncInput::Kind::api,
                                      .child = engine::ChildLink{.parent = static_cast<std::size_t>(index)},
                                      .origin = {.name = input.origin.name + " (" + child.name + ")",
                                                 .digests = {digest_of_text(input.origin.job + "\n" + child.name)},
                                                 .job = input.origin.job,
                                                 .table = child.name}}});
  }
  return core::ok();
}

Result<void> ChildTables::link(SourceParts& source, bool keeps_rows) const {
  for (std::size_t i = 0; i < children_.size(); ++i) {
    auto& child = source.parts[i + 1].input;
    auto& link = *child.child;
    const auto& parent = source.parts[link.parent].input;
    if (!parent.key || parent.key->empty())
      return core::invalid_argument("child tables need the key of " + parent.name + ": add one, such as --key id");
    if (!child.cursor.empty() && child.cursor != source.parts.front().input.cursor)
      return core::invalid_argument(child.name + " is read with its parent, so it takes no --cursor");
    link.parent_key = *parent.key;
    link.columns = link_columns(parent);
    const auto own = child.key.value_or(tables::Names());
    child.key = link.columns;
    for (const auto& field : own)
      if (!tables::has_name(link.columns, field)) child.key->push_back(field);
    FLEXI_TRY(check_child_masks(child, parent, children_[i]));
    if (!own.empty() || children_[i].is_single) continue;
    if (keeps_rows)
      return core::invalid_argument("--keep needs a key: add --key " + child.name +
                                    ":COLUMN, with a field of the child's own, because its place in a list can change");
    link.index_column = child.key->emplace_back(child.name + "_index");
  }
  return core::ok();
}

}  // namespace flexi::apps
