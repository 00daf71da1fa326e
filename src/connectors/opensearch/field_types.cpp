// SPDX-License-Identifier: Apache-2.0
#include "connectors/opensearch/field_types.hpp"

#include <string_view>
#include <utility>

#include "rows/decimal_text.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::connectors::opensearch {

using core::Result;
using drivers::changes::JsonNode;
using rows::Type;

namespace {

constexpr std::chrono::seconds kMappingLifetime{10};
constexpr std::size_t kMaxCachedMappings = 256, kMaxNewFields = 1000;

void visit_scalars(JsonNode& node, const std::string& path, const auto& visit) {
  if (node.kind == JsonNode::Kind::string || node.kind == JsonNode::Kind::scalar) visit(node, path);
  for (auto& child : node.children)
    visit_scalars(child, node.kind == JsonNode::Kind::array ? path : path + "." + child.name, visit);
}

/// One name that the server refuses would keep all others from being mapped.
bool is_mappable(std::string_view path) {
  return !path.empty() && path.find_first_of("_. ") != 0 && !path.ends_with('.') && !path.contains("..");
}

/// What searches and aggregations make of a value that the server accepts. Empty: they see the value itself.
std::string_view indexing_loss(const IndexMapping::Field& field, std::string_view text) {
  constexpr std::string_view kMalformed = "is not indexed", kExactIntegers = "9007199254740992";
  if (field.common == Type::boolean || text.empty()) return "";
  if (field.common == Type::timestamptz)
    return field.ignores_malformed && text.find_first_not_of("0123456789-+:.TZ") != text.npos ? kMalformed : "";
  if (!rows::looks_numeric(text)) return field.ignores_malformed ? kMalformed : "";
  if (field.common == Type::integer) {
    const auto number = rows::without_exponent(text);
    return number.find_first_not_of(".0 ", number.find('.')) == number.npos ? "" : "loses its fraction";
  }
  const auto digits = text.substr(text.starts_with('-') ? 1 : 0);
  const bool is_large = std::pair(digits.size(), digits) > std::pair(kExactIntegers.size(), kExactIntegers);
  return is_large && digits.find_first_of(".eE") == digits.npos ? "is rounded" : "";
}

}  // namespace

Result<void> FieldTypes::prepare(const std::string& index, std::span<const Document> documents,
                                 const core::Diagnostics& diagnostics) {
  if (indexes_.size() > kMaxCachedMappings) indexes_.clear();
  auto& cached = indexes_[index];
  if (const auto extended = extend(index, documents, cached); !extended) {
    const auto& error = extended.error();
    if (error.status == 0 || error.status == 401 || error.status == 429 || error.status >= 502) return error;
    diagnostics.report("mapping-unavailable"_code,
                       "the server guesses the types of new fields in " + index + ": " + error.message,
                       "let the login read and extend the mapping, or add mapping=server");
    if (!cached.mapping) cached.mapping = IndexMapping();
    cached.mapping->stop_guessing();
    cached.expires_at = std::chrono::steady_clock::now() + kMappingLifetime;
  }
  if (!cached.mapping) return core::ok();
  for (const auto& document : documents) fit(document, *cached.mapping, diagnostics);
  return core::ok();
}

Result<void> FieldTypes::load(const std::string& index, Cached& cached) {
  cached = {};
  const auto body = server_.get(runtime::percent_encode(index) + "/_mapping");
  if (!body && body.error().code == kIndexNotFound) return core::ok();
  if (!body) return body.error();
  cached.mapping = IndexMapping::parse(body.value());
  const bool may_roll_over = cached.mapping->index() != index;
  if (!may_roll_over || !cached.mapping->is_guessing())
    cached.expires_at = std::chrono::steady_clock::now() + kMappingLifetime;
  return core::ok();
}

Result<void> FieldTypes::extend(const std::string& index, std::span<const Document> documents, Cached& cached) {
  constexpr int kMaxAttempts = 3;  // another writer may map a field first
  if (cached.expires_at <= std::chrono::steady_clock::now()) {
    FLEXI_TRY(load(index, cached));
  }
  if (new_properties(documents, cached).empty()) return core::ok();
  FLEXI_TRY(load(index, cached));
  if (!cached.mapping) {
    FLEXI_TRY(server_.auto_create(index));
    FLEXI_TRY(load(index, cached));
  }
  for (int attempt = 1; cached.mapping; ++attempt) {
    const auto properties = new_properties(documents, cached);
    if (properties.empty()) break;
    const auto* scope = cached.mapping->index() == index ? "" : "?write_index_only=true";
    const auto put =
        server_.put(runtime::percent_encode(index) + "/_mapping" + scope, R"({"properties":{)" + properties + "}}");
    if (!put && (put.error().status != 400 || attempt == kMaxAttempts)) return put.error();
    FLEXI_TRY(load(index, cached));
    if (put) break;
  }
  return core::ok();
}

std::string FieldTypes::new_properties(std::span<const Document> documents, const Cached& cached) {
  if (cached.mapping && !cached.mapping->is_guessing()) return {};
  std::map<std::string, FieldProfile, std::less<>> profiles;
  const auto observe = [&](const FieldValue& value, Node&) {
    const auto path = value.member.name;
    if ((cached.mapping && !cached.mapping->would_guess(path)) || !is_mappable(path)) return;
    if (profiles.size() < kMaxNewFields || profiles.contains(path)) profiles[std::string(path)].add(value);
  };
  for (const auto& document : documents) visit_values(document, observe);

  std::string properties;
  for (const auto& [path, profile] : profiles) {
    const auto member = profiles.lower_bound(path + ".");
    const bool is_also_object = member != profiles.end() && member->first.starts_with(path + ".");
    const auto mapping = profile.mapping();
    if (mapping.empty() || is_also_object) continue;
    properties.append(properties.empty() ? "" : ",")
        .append(drivers::changes::json_quoted(path))
        .append(":")
        .append(mapping);
  }
  return properties;
}

void FieldTypes::fit(const Document& document, const IndexMapping& mapping, const core::Diagnostics& diagnostics) {
  bool is_changed = false;
  const auto root = visit_values(document, [&](const FieldValue& value, Node& node) {
    const auto path = value.member.name;
    const auto* field = mapping.find(path);
    if (value.cells && value.declared != Type::text && mapping.would_guess(path) &&
        (node.text.empty() || value.cells->is_null(node.text)))
      is_changed |= respell(node, Type::other);  // as a string, it would make the field text
    if (!field || field->common == Type::other) return;
    if (value.cells) is_changed |= respell(node, field->common);
    const auto loss = indexing_loss(*field, node.text);
    if (loss.empty()) return;
    diagnostics.about(std::string(document.operation->index).append("/").append(path))
        .report("index-value-inexact"_code,
                runtime::cell_problem(path, node.text, loss) + " in a field of the type " + field->type +
                    ", though the document keeps it",
                "create an index with another type for that field");
  });
  if (is_changed) document.operation->document = arena_.keep(root.str());
}

/// A cell stays a string, which the server reads as its field's type. It also decides on one that does not fit.
bool FieldTypes::respell(Node& cell, Type type) {
  const tables::ColumnRules rules{
      .type = type, .typing = tables::Typing::dynamic, .null_if = tables::NullIf::blank_cell};
  const auto value = converter_.convert({.name = cell.name, .kind = cell.kind, .text = cell.text}, rules);
  if (!value) return false;
  std::string text(value.value().text);
  if (type == Type::timestamptz && text.size() > 10 && text[10] == ' ') text[10] = 'T';
  if (value.value().kind == tables::Value::Kind::null) cell.kind = Node::Kind::null;
  else if (text == cell.text) return false;
  cell.text = std::move(text);
  return true;
}

JsonNode FieldTypes::visit_values(const Document& document, const Visit& visit) {
  auto root = Node::parse(document.operation->document).value_or(Node());
  const bool has_schema = converter_.begin_row(rows::Row::of(*document.outgoing)) && converter_.source();
  for (auto& member : root.children) {
    const auto* column = has_schema ? converter_.source()->find(member.name) : nullptr;
    const bool is_cell = document.outgoing->is_csv_row && member.kind == Node::Kind::string;
    visit_scalars(member, member.name, [&](Node& node, const std::string& path) {
      visit({.member = {.name = path, .kind = node.kind, .text = node.text},
             .declared = column ? column->type : Type::other,
             .cells = is_cell ? &converter_.cells() : nullptr},
            node);
    });
  }
  return root;
}

}  // namespace flexi::connectors::opensearch
