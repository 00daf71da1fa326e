// SPDX-License-Identifier: Apache-2.0
#pragma once

// Source: Apache Avro 1.12 specification, "Schema Declaration" and "Logical Types"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "formats/avro/json_tree.hpp"

namespace flexi::formats::avro {

inline constexpr std::size_t kMaxSchemaBytes = 4 << 20;
inline constexpr std::int64_t kMaxPrecision = 1'000;

// Files and registries store these marks of the schemas that we derive.
inline constexpr std::string_view kDerivedNamespace = "flexiconnect";
inline constexpr std::string_view kNameProperty = "flexiconnect.name";  ///< of a field whose name Avro does not allow
inline constexpr std::string_view kJsonProperty = "flexiconnect.json";  ///< of a string that holds any JSON value

inline constexpr std::string_view kZonedTimestamp = "io.debezium.time.ZonedTimestamp";

enum class Kind {
  null,
  boolean,
  int32,
  int64,
  float32,
  float64,
  bytes,
  string,
  fixed,
  enumeration,
  array,
  map,
  record,
  choice
};
enum class Logical {
  none,
  decimal,
  big_decimal,
  uuid,
  date,
  time,
  timestamp,
  local_timestamp,
  duration,
  json,
  elapsed
};

struct Type;

struct Field {
  std::string_view name;
  std::string_view json_name;
  std::string key;  ///< `json_name`, quoted and with a colon
  const Type* type = nullptr;
  const JsonValue* default_value = nullptr;
  const JsonValue* definition = nullptr;
};

struct Type {
  Kind kind = Kind::null;
  Logical logical = Logical::none;
  const JsonValue* definition = nullptr;
  std::string name{};  ///< with its namespace
  std::vector<Field> fields{};
  std::vector<std::string_view> symbols{};
  std::map<std::string_view, std::size_t> positions{};  ///< of symbols, or of fields by json_name
  std::vector<const Type*> branches{};                  ///< of a union
  const Type* items = nullptr;                          ///< of an array or a map
  std::int64_t size = 0, precision = 0, scale = 0;
  std::int64_t per_second = 0;       ///< of a time or a timestamp
  std::string_view debezium_name{};  ///< if that gives it its meaning, instead of a logical type

  /// For messages: "long", "decimal(10,2)", "null or string".
  std::string str() const;
  bool is_nullable() const;
  /// The only branch of a union besides null; otherwise the type itself.
  const Type& without_null() const;
};

class Schema;
using SchemaPtr = std::shared_ptr<const Schema>;

/// Immutable. As the specification requires, an unknown or invalid logical type is ignored.
class Schema {
 public:
  /// @param references schemas whose named types it may use, each after those that it uses itself
  /// @param listed how a registry lists the direct ones, as JSON
  /// @return invalid_argument
  static core::Result<SchemaPtr> parse(std::string_view text, std::span<const std::string> references = {},
                                       std::string_view listed = {});

  const Type& root() const { return *root_; }
  std::string_view text() const { return documents_.back().text; }
  bool has_references() const { return documents_.size() > 1; }
  std::string_view listed_references() const { return listed_references_; }
  /// It has our name and our form: each field is optional, and no type is used twice.
  bool is_derived() const { return is_derived_; }
  const std::deque<Type>& types() const { return types_; }

 private:
  struct Document {
    std::string text;
    JsonTree tree;
  };
  core::Result<void> read_document(std::string_view text);
  core::Result<const Type*> read_type(const JsonValue& json, std::string_view space);
  core::Result<void> read_named(Type& type, std::string_view space);
  core::Result<void> read_field(Type& record, const JsonValue& json, std::string_view space);

  std::deque<Document> documents_;
  std::string listed_references_;
  std::deque<Type> types_;
  std::map<std::string_view, const Type*> named_;
  const Type* root_ = nullptr;
  bool is_derived_ = true;
};

}  // namespace flexi::formats::avro
