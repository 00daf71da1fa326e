// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/write/field_merge.hpp"

#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::mongodb {

namespace {

Element element_at_path(View document, const std::string& path) {
  const auto dot = path.find('.');
  const auto element = document[path.substr(0, dot).c_str()];
  return dot == path.npos ? element : element_at_path(element.view(), path.substr(dot + 1));
}

}  // namespace

core::Result<UpsertMode> UpsertMode::parse(const std::string& option) {
  if (const auto is_on = runtime::parse_switch(option)) return UpsertMode{.replaces = *is_on};
  UpsertMode mode{.merge_fields = runtime::parse_list(option)};
  if (!mode.merges() || option.find_first_of(std::string_view("$\0", 2)) != option.npos)
    return core::invalid_argument("option upsert must be yes, no, or names of fields without $, as in upsert=email");
  return mode;
}

core::Result<Document> UpsertMode::merge_entry(const Document& document) const {
  Document filter, objects, pipeline, entry;
  for (const auto& name : merge_fields) {
    const auto value = element_at_path(document.view(), name);
    // Null would match any document without the field.
    if (!value || value.type() == BSON_TYPE_NULL)
      return core::invalid_argument("the option upsert names the field \"" + name + "\", which has no value");
    filter.document(name, Document().copy("$eq", value));
  }
  // $literal keeps the message from being read as an expression. A new document has no $_id yet.
  objects.text("0", "$$ROOT").document("1", Document().document("$literal", document));
  objects.document("2", Document().text("_id", "$_id"));
  pipeline.document("0", Document().document("$replaceWith", Document().array("$mergeObjects", objects)));
  entry.document("q", filter).array("u", pipeline).boolean("upsert", true);
  return entry;
}

}  // namespace flexi::connectors::mongodb
