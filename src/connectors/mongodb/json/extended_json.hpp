// SPDX-License-Identifier: Apache-2.0
#pragma once

// BSON as relaxed Extended JSON, and back, with no value or type changed. libbson alone would turn a small int64 into
// an int32, round long numbers, and read a user's "$regex" or "$type" field as a legacy wrapper, so it converts only
// the wrappers of version 2.

#include <optional>

#include "connectors/mongodb/document.hpp"
#include "core/diagnostics.hpp"
#include "core/result.hpp"
#include "runtime/text/json_members.hpp"

namespace flexi::connectors::mongodb {

/// "$oid" and the like.
bool is_wrapper_name(std::string_view name);

/// A missing document is null.
/// @return false: it would be read back changed, because a string is not UTF-8 or a field is named like a wrapper
bool append_extended_json(std::string& out, View document);
bool append_extended_json(std::string& out, const Element& value);

core::Result<Document> parse_document(std::string_view json);

/// A number becomes the first of int32, int64, double and Decimal128 that holds its digits, or else a string.
/// Lifetime/threads: one thread
class JsonConverter {
 public:
  /// @param decimal_fractions no number becomes a double
  explicit JsonConverter(bool decimal_fractions);
  ~JsonConverter();

  /// @return invalid_argument
  core::Result<void> append(Document& to, std::string_view name, std::string_view json);
  core::Result<void> append(Document& to, std::string_view name, const runtime::JsonMember& value);
  /// About the first date that it has truncated.
  const std::optional<core::Diagnostic>& loss() const;

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace flexi::connectors::mongodb
