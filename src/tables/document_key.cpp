// SPDX-License-Identifier: Apache-2.0
#include "tables/document_key.hpp"

#include <string_view>

#include "runtime/text/json.hpp"

namespace flexi::tables {

std::string document_key(const runtime::JsonMember& id) {
  constexpr std::size_t kObjectIdDigits = 24;
  const auto text = id.text;
  if (id.kind == runtime::JsonMember::Kind::null) return "null";
  if (id.kind == runtime::JsonMember::Kind::string) {
    const bool is_like_object_id =
        text.size() == kObjectIdDigits && text.find_first_not_of("0123456789abcdef") == text.npos;
    const bool needs_quotes = is_like_object_id || text.contains('\0') || runtime::is_json(text);
    return needs_quotes ? runtime::JsonWriter().value(text).take() : std::string(text);
  }
  // MongoDB treats numbers of equal value as one id, whatever their types.
  for (const std::string_view prefix : {R"({"$oid":")", R"({"$numberLong":")"})
    if (text.starts_with(prefix))
      return std::string(text.substr(prefix.size(), text.find('"', prefix.size()) - prefix.size()));
  return std::string(text);
}

}  // namespace flexi::tables
