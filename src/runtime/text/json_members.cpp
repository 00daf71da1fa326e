// SPDX-License-Identifier: Apache-2.0
#include "runtime/text/json_members.hpp"

#include <simdjson.h>

#include "runtime/config/typed_values.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::runtime {

namespace {

bool read_member(simdjson::ondemand::value value, JsonMember& member) {
  using Type = simdjson::ondemand::json_type;
  using Kind = JsonMember::Kind;
  Type type{};
  if (value.type().get(type)) return false;
  if (type == Type::string) {
    member.kind = Kind::string;
    return !value.get_string().get(member.text);
  }
  if (type != Type::object && type != Type::array) {
    member.kind = type == Type::null ? Kind::null : Kind::scalar;
    member.text = trimmed(value.raw_json_token());
    return member.text == "null" || member.text == "true" || member.text == "false" || is_json_number(member.text);
  }
  member.kind = type == Type::object ? Kind::object : Kind::array;
  if (simdjson::to_json_string(value).get(member.text)) return false;
  member.text = trimmed(member.text);
  return is_json(member.text);  // skipping a value does not validate it
}

}  // namespace

struct JsonMembers::Impl {
  simdjson::ondemand::parser parser;
  std::string padded;
};

JsonMembers::JsonMembers() : impl_(std::make_unique<Impl>()) {}
JsonMembers::~JsonMembers() = default;

bool JsonMembers::parse(std::string_view json) {
  auto& [parser, padded] = *impl_;
  members_.clear();
  padded.reserve(json.size() + simdjson::SIMDJSON_PADDING);
  padded.assign(json);
  simdjson::ondemand::document document;
  if (parser.iterate(padded.data(), padded.size(), padded.capacity()).get(document)) return false;
  simdjson::ondemand::object object;
  if (document.get_object().get(object)) return false;
  for (auto field : object) {
    auto& member = members_.emplace_back();
    simdjson::ondemand::value value;
    if (field.unescaped_key().get(member.name) || field.value().get(value) || !read_member(value, member)) return false;
  }
  return document.current_location().error() == simdjson::OUT_OF_BOUNDS;  // nothing follows it
}

}  // namespace flexi::runtime
