// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/safe_documents.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>

#include "connectors/mongodb/write/document_id.hpp"

namespace flexi::connectors::mongodb {

namespace {

constexpr std::size_t kMaxSafeDocumentBytes = 1 << 20;
constexpr std::size_t kMaxSafeKeyBytes = 900;  ///< featureCompatibilityVersion 4.0 refuses 1,024
constexpr std::int32_t kConflictQueryMillis = 250;

bool has_safe_fields(View document);

/// JsonConverter has limited the depth.
bool is_safe_value(const Element& value) {
  constexpr bson_type_t kScalars[] = {BSON_TYPE_UTF8,       BSON_TYPE_INT32,    BSON_TYPE_INT64, BSON_TYPE_DOUBLE,
                                      BSON_TYPE_NULL,       BSON_TYPE_BOOL,     BSON_TYPE_OID,   BSON_TYPE_DATE_TIME,
                                      BSON_TYPE_DECIMAL128, BSON_TYPE_TIMESTAMP};
  if (value.view()) return has_safe_fields(value.view());
  if (value.type() != BSON_TYPE_BINARY) return std::ranges::count(kScalars, value.type()) > 0;
  bson_subtype_t subtype{};
  std::uint32_t size = 0;
  const std::uint8_t* data = nullptr;
  bson_iter_binary(value.get(), &subtype, &size, &data);
  return subtype == BSON_SUBTYPE_BINARY || subtype == BSON_SUBTYPE_UUID || subtype == BSON_SUBTYPE_UUID_DEPRECATED;
}

bool has_safe_fields(View document) {
  for (auto field = document.first(); field; field.next())
    if (field.name().starts_with('$') || !is_safe_value(field)) return false;
  return true;
}

/// The value at the path, or the first array on the way.
Element indexed_value(View document, std::string_view path) {
  const auto dot = path.find('.');
  const auto value = document[std::string(path.substr(0, dot)).c_str()];
  if (dot == path.npos || value.type() == BSON_TYPE_ARRAY) return value;
  return indexed_value(value.view(), path.substr(dot + 1));
}

bool fits_index(View document, View index) {
  std::size_t arrays = 0, bytes = 0;
  for (auto field = index["key"].view().first(); field; field.next()) {
    const auto path = field.name();
    // Geospatial, text, hashed and wildcard indexes.
    if (field.type() == BSON_TYPE_UTF8 || path.contains('$')) return false;
    const auto value = indexed_value(document, path);
    bytes += id_bytes(value).size();
    if (value.type() != BSON_TYPE_ARRAY) continue;
    // A number in the path could be both a position and a name.
    if (path.find_first_of("0123456789", path.find('.')) != path.npos) return false;
    ++arrays;
  }
  return arrays <= 1 && bytes <= kMaxSafeKeyBytes;
}

/// The document's key, if it equals another such key only when their bytes do. Empty: the index omits the document.
std::optional<Document> comparable_key(View document, View index) {
  constexpr bson_type_t kExact[] = {BSON_TYPE_UTF8, BSON_TYPE_OID, BSON_TYPE_BINARY, BSON_TYPE_BOOL,
                                    BSON_TYPE_DATE_TIME};
  Document key;
  bool lacks_field = false;
  for (auto field = index["key"].view().first(); field; field.next()) {
    const auto value = indexed_value(document, field.name());
    const auto type = value.type();
    if (!value) lacks_field = true;
    else if (type == BSON_TYPE_INT32 || type == BSON_TYPE_INT64) key.int64(field.name(), value.integer());
    else if (std::ranges::count(kExact, type) > 0 && is_safe_value(value)) key.copy(field.name(), value);
    else return std::nullopt;
  }
  const bool is_omitted = index["sparse"].integer() != 0 && !key.view().first();
  if ((lacks_field && !is_omitted) || key.view().bytes.size() > kMaxSafeKeyBytes) return std::nullopt;
  return key;
}

}  // namespace

bool is_safe_id(const Element& id) {
  return id.type() != BSON_TYPE_ARRAY && is_safe_value(id) && id_bytes(id).size() <= kMaxSafeKeyBytes;
}

bool is_safe_document(View document, std::span<const View> indexes) {
  if (document.bytes.size() > kMaxSafeDocumentBytes || !has_safe_fields(document)) return false;
  return std::ranges::all_of(indexes, [document](View index) { return fits_index(document, index); });
}

bool is_unique_index(View index) {
  // Old servers keep any value that the index was created with.
  const auto is_set = [](const Element& option) { return option && bson_iter_as_bool(option.get()); };
  return is_set(index["unique"]) || is_set(index["prepareUnique"]);
}

std::optional<Document> conflict_query(const std::string& collection, View index, std::span<const View> upserts) {
  if (index["collation"]) return std::nullopt;
  std::map<std::string, std::string> owners;
  Document conflicts;
  for (const auto entry : upserts) {
    const auto id = id_of_entry(entry);
    if (is_pipeline_entry(entry) || !is_safe_id(id)) return std::nullopt;
    const auto key = comparable_key(entry["u"].view(), index);
    if (!key) return std::nullopt;
    if (!key->view().first()) continue;
    const auto [owner, is_new] = owners.try_emplace(std::string(key->view().bytes), id_bytes(id));
    if (owner->second != id_bytes(id)) return std::nullopt;
    if (!is_new) continue;
    Document terms;
    terms.document("0", *key).document("1", Document().document("_id", Document().copy("$ne", id)));
    terms.copy("2", index["partialFilterExpression"]);
    conflicts.document(conflicts.next_index(), Document().array("$and", terms));
  }
  Document query;
  query.text("find", collection).document("projection", Document().int32("_id", 1));
  if (conflicts.count() == 0) query.document("filter", empty_match());
  else query.document("filter", Document().array("$or", conflicts)).copy("hint", index["name"]);
  query.int32("limit", 1).boolean("singleBatch", true).int32("maxTimeMS", kConflictQueryMillis);
  return query;
}

}  // namespace flexi::connectors::mongodb
