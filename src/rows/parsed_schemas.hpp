// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "rows/schema.hpp"

namespace flexi::rows {

/// NativeObject::kind in the schema of a row whose field of that name is the JSON value null, rather than NULL.
inline constexpr std::string_view kJsonNullKind = "json null";

inline bool is_json_null(const Schema& row_schema, std::string_view field) {
  const auto marks_field = [field](const auto& object) { return object.kind == kJsonNullKind && object.name == field; };
  return std::ranges::any_of(row_schema.objects, marks_field);
}

/// Parses the schema that many records share only once.
class ParsedSchemas {
 public:
  /// @return valid until the next call; null if the text is empty
  core::Result<const Schema*> get(std::string_view text) {
    if (text.empty()) return static_cast<const Schema*>(nullptr);
    if (const auto found = schemas_.find(text); found != schemas_.end()) return &found->second;
    if (schemas_.size() == kMaxSchemas) schemas_.clear();
    FLEXI_TRY(auto schema, Schema::parse(text));
    return &schemas_.emplace(text, std::move(schema)).first->second;
  }

 private:
  static constexpr std::size_t kMaxSchemas = 64;
  std::map<std::string, const Schema, std::less<>> schemas_;
};

}  // namespace flexi::rows
