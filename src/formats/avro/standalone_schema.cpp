// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/standalone_schema.hpp"

#include <set>
#include <string_view>

#include "runtime/text/json.hpp"

namespace flexi::formats::avro {

namespace {

class SchemaInliner {
 public:
  std::string text_of(const Type& root) {
    write(root, 0);
    auto text = json_.take();
    if (is_too_deep_ || text.size() > kMaxSchemaBytes) text.clear();
    return text;
  }

 private:
  void write(const Type& type, int depth) {
    constexpr int kMaxTypeLevels = 80;  // each has up to three levels of JSON
    if (depth > kMaxTypeLevels) {
      is_too_deep_ = true;
    } else if (defined_.contains(&type)) {
      json_.value(type.name);
    } else if (type.kind == Kind::choice) {
      json_.begin_array();
      for (const auto* branch : type.branches) write(*branch, depth + 1);
      json_.end_array();
    } else if (type.items || !type.name.empty()) {
      define(type, depth + 1);
    } else {
      json_.raw(type.definition->json);
    }
  }

  void define(const Type& type, int depth) {
    json_.begin_object();
    if (const std::string_view name = type.name; !name.empty()) {
      // Otherwise it would inherit the namespace of its new place.
      const auto dot = name.rfind('.');
      json_.field("name", name.substr(dot + 1));
      if (dot != name.npos || !defined_.empty()) json_.field("namespace", name.substr(0, dot == name.npos ? 0 : dot));
      defined_.insert(&type);
    }
    const std::string_view parts = type.kind == Kind::array ? "items" : type.items ? "values" : "fields";
    for (const auto& member : *type.definition)
      if (member.name != "name" && member.name != "namespace" && member.name != parts)
        json_.key(member.name).raw(member.json);
    if (type.items || type.kind == Kind::record) json_.key(parts);
    if (type.items) write(*type.items, depth);
    if (type.kind == Kind::record) write_fields(type, depth);
    json_.end_object();
  }

  void write_fields(const Type& record, int depth) {
    json_.begin_array();
    for (const auto& field : record.fields) {
      json_.begin_object();
      for (const auto& member : *field.definition)
        if (member.name != "type") json_.key(member.name).raw(member.json);
      json_.key("type");
      write(*field.type, depth);
      json_.end_object();
    }
    json_.end_array();
  }

  runtime::JsonWriter json_;
  std::set<const Type*> defined_;
  bool is_too_deep_ = false;
};

}  // namespace

std::string standalone_text(const Schema& schema) {
  return schema.has_references() ? SchemaInliner().text_of(schema.root()) : std::string(schema.text());
}

}  // namespace flexi::formats::avro
