// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <span>

#include "connectors/mongodb/json/extended_json.hpp"

namespace flexi::connectors::mongodb {

/// Appends `_id`: the value of a single field, or a document of several.
/// @return invalid_argument if one of them has no value
inline core::Result<void> append_id(Document& to, JsonConverter& converter, std::span<const std::string> names,
                                    std::span<const runtime::JsonMember> fields) {
  Document compound;
  for (const auto& name : names) {
    const auto field = std::ranges::find(fields, name, &runtime::JsonMember::name);
    if (field == fields.end() || (field->kind == runtime::JsonMember::Kind::null && name != "_id"))
      return core::invalid_argument("the key's field \"" + name + "\" has no value");
    FLEXI_TRY(names.size() == 1 ? converter.append(to, "_id", *field) : converter.append(compound, name, *field));
  }
  if (names.size() > 1) to.document("_id", compound);
  return core::ok();
}

/// $eq keeps an id from being read as an operator.
inline Document id_filter(const Document& document) {
  Document filter;
  filter.document("_id", Document().copy("$eq", document.view()["_id"]));
  return filter;
}

/// A filter that no document matches.
inline Document empty_match() { return std::move(Document().document("_id", Document().array("$in", {}))); }

/// Of an entry of an update or delete command.
inline Element id_of_entry(View entry) { return entry["q"]["_id"]["$eq"]; }
inline bool is_pipeline_entry(View entry) { return entry["u"].type() == BSON_TYPE_ARRAY; }

/// An update that sets these fields. Unlike $set, it does not read a dot in a name as a path.
inline Document merge_pipeline(const Document& fields) {
  Document stage;
  stage.document("$replaceWith",
                 Document()
                     .array("$mergeObjects",
                            Document().text("0", "$$ROOT").document("1", Document().document("$literal", fields))));
  return std::move(Document().document("0", stage));
}

inline View merged_fields(View pipeline) {
  return pipeline["0"]["$replaceWith"]["$mergeObjects"]["1"]["$literal"].view();
}

/// Appends all but `_id`.
/// @return invalid_argument also if the document has become too large
inline core::Result<void> append_fields(Document& to, JsonConverter& converter,
                                        std::span<const runtime::JsonMember> fields) {
  for (const auto& field : fields) {
    FLEXI_TRY(field.name == "_id" ? core::ok() : converter.append(to, field.name, field));
  }
  if (to.view().bytes.size() > kMaxDocumentBytes)
    return core::invalid_argument("the document has more than 16 MiB, which is MongoDB's limit");
  return core::ok();
}

}  // namespace flexi::connectors::mongodb
