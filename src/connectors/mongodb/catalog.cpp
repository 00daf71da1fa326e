// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/catalog.hpp"

#include <fnmatch.h>

#include <algorithm>

#include "connectors/mongodb/json/extended_json.hpp"
#include "runtime/text/hex.hpp"
#include "tables/schema.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

rows::NativeObject native_object(std::string kind, std::string_view name, const Document& definition) {
  rows::NativeObject object{.kind = std::move(kind), .name = std::string(name), .definition = {}};
  append_extended_json(object.definition, definition.view());
  return object;
}

}  // namespace

bool is_internal_collection(std::string_view name) {
  if (!name.starts_with("tmp")) return name.starts_with("system.");
  constexpr const char* kPatterns[] = {"tmp.agg_out.*", "tmp.mr.*", "tmp?????.rename*", "tmp?????.convertToCapped.*"};
  return std::ranges::any_of(kPatterns, [text = std::string(name)](const char* pattern) {
    return ::fnmatch(pattern, text.c_str(), 0) == 0;
  });
}

Result<Collections> list_collections(Connection& connection, const std::string& name) {
  Collections all;
  Document command;
  command.int32("listCollections", 1);
  if (!name.empty()) command.document("filter", Document().text("name", name));
  bool has_details = true;
  const auto keep = [&](View found) {
    if (name.empty() && is_internal_collection(found["name"].bytes())) return;
    all[std::string(found["name"].bytes())] = {.type = std::string(found["type"].bytes()),
                                               .uuid = runtime::to_hex(found["info"]["uuid"].bytes()),
                                               .options = Document(found["options"].view()),
                                               .has_details = has_details};
  };
  auto listed = read_all(connection, command, keep);
  if (!listed && connection.is_denied() && !name.empty()) {
    has_details = false;
    listed = read_all(connection, command.boolean("nameOnly", true).boolean("authorizedCollections", true), keep);
  }
  FLEXI_TRY(listed);
  return all;
}

Result<std::vector<rows::NativeObject>> list_indexes(Connection& connection, const std::string& collection) {
  std::vector<rows::NativeObject> indexes;
  const auto listed = read_all(connection, Document().text("listIndexes", collection), [&indexes](View index) {
    if (index["name"].bytes() == "_id_" || index["clustered"]) return;
    Document definition;
    for (auto field = index.first(); field; field.next())
      if (field.name() != "v" && field.name() != "ns" && field.name() != "background")
        definition.copy(field.name(), field);
    // It would otherwise inherit the collection's.
    if (!index["collation"]) definition.document("collation", Document().text("locale", "simple"));
    indexes.push_back(native_object("index", index["name"].bytes(), definition));
  });
  if (!listed && connection.code() != codes::kNoCollection) return listed.error();
  std::ranges::sort(indexes, {}, &rows::NativeObject::name);
  return indexes;
}

Result<std::uint64_t> estimate_documents(Connection& connection, const std::string& collection) {
  FLEXI_TRY(const auto reply, connection.run(Document().text("count", collection)));
  return static_cast<std::uint64_t>(reply.view()["n"].integer());
}

rows::Schema collection_schema(const std::string& name) {
  return {.engine = "mongodb",
          .table = name,
          .columns = {{.name = "_id", .type = rows::Type::text, .is_required = true},
                      {.name = "document", .type = rows::Type::json}},
          .key = {"_id"},
          .document = "document"};
}

Result<std::vector<rows::NativeObject>> native_objects(Connection& connection, const std::string& name,
                                                       const CollectionInfo& info) {
  if (!info.has_details)
    return core::unavailable("to copy the options and indexes of " + name +
                             ", the user needs the role `read` on its database");
  FLEXI_TRY(auto objects, list_indexes(connection, name));
  // A capped mirror would evict other documents than its source does, because the snapshot has another order.
  Document options;
  for (const auto* option : {"collation", "clusteredIndex", "expireAfterSeconds", "validator", "validationLevel",
                             "validationAction", "changeStreamPreAndPostImages"})
    options.copy(option, info.options.view()[option]);
  objects.push_back(native_object("options", name, options));
  return objects;
}

std::string mirror_name(const Address& address, const std::string& schema, const std::string& table) {
  return address.collection.empty() ? tables::display_name(schema, table) : address.collection;
}

}  // namespace flexi::connectors::mongodb
