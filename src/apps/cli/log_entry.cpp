// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/log_entry.hpp"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <utility>

#include "apps/cli/raw_json.hpp"
#include "apps/client/exchange.hpp"
#include "core/request.hpp"

namespace flexi::apps::cli {

namespace json = boost::json;

namespace {

/// @param name as the logger stores it, with dots for nested members
bool has_field(const json::value& parent, std::string_view name, const json::value& value) {
  if (!parent.is_object()) return false;
  if (const auto* member = parent.as_object().if_contains(name)) return *member == value;
  const auto dot = name.find('.');
  const auto* child = parent.as_object().if_contains(name.substr(0, dot));
  return child && has_field(*child, name.substr(dot + 1), value);
}

/// A JSON line without a message is stored whole as the data, and its members also as the fields.
bool repeats_data(const json::value& fields, const std::string& data) {
  boost::system::error_code error;
  const auto parsed = json::parse(data, error);
  if (error || !fields.is_object()) return false;
  return std::ranges::all_of(fields.as_object(), [&](const auto& field) {
    return has_field(parsed, field.key(), field.value());
  });
}

}  // namespace

std::optional<ListedEntry> ListedEntry::parse(std::string_view json) {
  boost::system::error_code error;
  auto parsed = json::parse(json, error);
  if (error || !parsed.is_object()) return std::nullopt;
  return ListedEntry{.members = std::move(parsed.as_object()), .original = without_whitespace(json)};
}

std::string ListedEntry::id() const { return text(members, "id"); }

std::string ListedEntry::created_at() const { return text(members, "created_at"); }

std::string ListedEntry::line() const {
  auto shown = created_at() + "  " + text(members, "name") + "  ";
  for (const auto& field : core::kLogTexts) {
    const std::string name(field.name);
    if (core::is_label(field) && members.contains(name)) shown += name + "=" + text(members, name.c_str()) + "  ";
  }
  const auto data = text(members, "data");
  shown += data;
  const auto* fields = members.if_contains("fields");
  if (fields && !repeats_data(*fields, data)) shown += "  " + raw_member(original, "fields");
  return printable(shown);
}

}  // namespace flexi::apps::cli
