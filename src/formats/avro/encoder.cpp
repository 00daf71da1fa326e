// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/encoder.hpp"

#include <algorithm>
#include <span>

#include "formats/avro/binary.hpp"
#include "formats/avro/table_schema.hpp"
#include "runtime/text/json.hpp"

namespace flexi::formats::avro {

namespace {

constexpr JsonValue kNullValue{.json = "null", .text = "null"};

bool is_container_for(const Type& type, const JsonValue& value) {
  if (value.kind == JsonValue::Kind::array) return type.kind == Kind::array;
  return value.kind == JsonValue::Kind::object && (type.kind == Kind::map || type.kind == Kind::record);
}

std::string_view expected_form(const Type& type) {
  switch (type.logical) {
    case Logical::date: return ", such as 2026-04-03";
    case Logical::timestamp: return ", which requires a zone and no finer fraction, as in 2026-04-03T15:30:00Z";
    case Logical::local_timestamp: return ", which has no zone and no finer fraction, as in 2026-04-03T15:30:00";
    case Logical::none: return type.kind == Kind::bytes || type.kind == Kind::fixed ? R"(, such as "\\x00ff")" : "";
    default: return "";
  }
}

}  // namespace

void Encoder::reset(const JsonValue& value, std::string& out) {
  out_ = &out;
  max_size_ = out.size() + kMaxRecordBytes;
  steps_left_ = 100'000 + 1'024 * static_cast<std::int64_t>(value.extent);
}

core::Result<void> Encoder::encode(const Schema& schema, const Row& row, std::string& out) {
  const auto start = out.size();
  reset(*row.value, out);
  const auto place = schema.is_derived() ? Place{.cells = row.cells}
                                         : Place{.fit = Fit::counts, .cells = row.cells, .converter = row.converter};
  if (put(schema.root(), *row.value, place) && out.size() <= max_size_) return core::ok();
  auto error = core::invalid_argument(problem());
  out.resize(start);
  return error;
}

bool Encoder::encode(const Type& type, const JsonValue& value, Fit fit, const runtime::CellOptions* cells,
                     std::string& out) {
  reset(value, out);
  return cells && value.kind == JsonValue::Kind::string
             ? put_cell(type, value, {.fit = fit, .cells = cells})
             : put(type, value, {.fit = fit});
}

std::string Encoder::problem() const {
  if (steps_left_ < 0 || out_->size() > max_size_)
    return "the message has more than 16 MiB or 100 levels in Avro, or its unions are too ambiguous";
  std::string path, text = path_.empty() ? "the message" : "field ";
  for (auto name = path_.rbegin(); name != path_.rend(); ++name)
    path.append(path.empty() ? "" : ".").append(name->substr(0, 100));
  if (!path_.empty()) runtime::append_json_string(text, path);
  if (!wanted_) return text.append(" ").append(found_);
  return text.append(": ")
      .append(found_.size() > 80 ? "its value" : found_)
      .append(" does not fit the Avro type ")
      .append(wanted_->str())
      .append(expected_form(wanted_->without_null()));
}

bool Encoder::mismatch(const Type& type, const JsonValue& value) {
  wanted_ = &type;
  found_ = value.json;
  path_.clear();
  return false;
}

bool Encoder::fail(std::string_view problem, std::string_view field) {
  wanted_ = nullptr;
  found_ = problem;
  path_.assign(1, field);
  return false;
}

bool Encoder::put(const Type& type, const JsonValue& value, Place place) {
  if (place.depth > kMaxDepth || out_->size() > max_size_) steps_left_ = 0;
  if (--steps_left_ < 0) return false;
  if (type.kind == Kind::choice) return put_union(type, value, place);
  if (!is_container_for(type, value)) return encode_scalar(type, value, place.fit, *out_) || mismatch(type, value);
  ++place.depth;
  if (type.kind != Kind::record) return put_items(type, value, {.fit = place.fit, .depth = place.depth});
  const auto open_members = members_.size();
  const bool fits = put_record(type, value, place);
  members_.resize(open_members);
  return fits;
}

bool Encoder::put_union(const Type& type, const JsonValue& value, Place place) {
  const auto start = out_->size();
  int containers = 0;
  for (const bool wants_natural : {true, false}) {
    if (wants_natural && place.fit == Fit::schema) continue;
    std::int64_t index = 0;
    for (const auto* branch : type.branches) {
      append_long(*out_, index++);
      if (!is_container_for(*branch, value)) {
        if (encode_scalar(*branch, value, wants_natural ? Fit::natural : place.fit, *out_)) return true;
      } else if (const bool is_natural = branch->kind != Kind::record || branch->fields.size() == value.size;
                 is_natural == wants_natural || place.fit == Fit::schema) {
        if (put(*branch, value, place))
          return check_unambiguous(type, static_cast<std::size_t>(index - 1), value, place);
        ++containers;
      }
      out_->resize(start);
    }
  }
  return containers != 1 && mismatch(type, value);  // the failure inside the only candidate says more
}

bool Encoder::check_unambiguous(const Type& type, std::size_t chosen, const JsonValue& value, Place place) {
  const auto& first = *type.branches[chosen];
  if (first.kind != Kind::record || place.fit == Fit::schema) return true;
  const auto end = out_->size();
  for (const auto* other : std::span(type.branches).subspan(chosen + 1)) {
    const bool fits =
        other->kind == Kind::record && other->fields.size() == first.fields.size() && put(*other, value, place);
    out_->resize(end);
    if (!fits) continue;
    wanted_ = nullptr;
    found_ = "fits several records of its Avro union: add a field that distinguishes them";
    path_.clear();
    return false;
  }
  return true;
}

bool Encoder::put_items(const Type& type, const JsonValue& value, Place place) {
  if (value.size > 0) append_long(*out_, static_cast<std::int64_t>(value.size));
  for (const auto& item : value) {
    if (type.kind == Kind::map) append_bytes(*out_, item.name);
    if (put(*type.items, item, place)) continue;
    if (type.kind == Kind::map) path_.push_back(item.name);
    return false;
  }
  append_long(*out_, 0);
  return true;
}

bool Encoder::put_record(const Type& type, const JsonValue& value, Place place) {
  auto slot = members_.size();
  members_.resize(slot + type.fields.size());
  std::size_t position = 0;
  for (const auto& member : value) {
    if (position == type.fields.size() || type.fields[position].json_name != member.name) {
      const auto found = type.positions.find(member.name);
      if (found == type.positions.end())
        return fail("is not in the Avro schema: add it there, or remove it with a step", member.name);
      position = found->second;
    }
    if (members_[slot + position]) return fail("occurs twice", member.name);
    members_[slot + position++] = &member;
  }
  for (const auto& field : type.fields) {
    const auto* member = members_[slot++];
    if (!member && !field.default_value && !field.type->is_nullable())
      return fail("is missing, and the Avro schema has no default for it", field.json_name);
    if (put_field(field, member, place)) continue;
    path_.push_back(field.json_name);
    return false;
  }
  return true;
}

bool Encoder::put_field(const Field& field, const JsonValue* value, Place place) {
  if (!value)
    return put(*field.type, field.default_value ? *field.default_value : kNullValue,
               {.fit = Fit::schema, .depth = place.depth});
  if (place.cells && value->kind == JsonValue::Kind::string) return put_cell(*field.type, *value, place);
  return put(*field.type, *value, {.fit = place.fit, .depth = place.depth});
}

bool Encoder::put_cell(const Type& type, const JsonValue& cell, Place place) {
  if (put_converted(type, type.without_null(), cell, place)) return true;
  const Cell meaning(cell, *place.cells);
  auto typed = meaning.value();
  // A date keeps its spelling.
  const bool stays_text = typed.kind == JsonValue::Kind::string && type.without_null().kind == Kind::string;
  if ((!stays_text && put(type, typed, place)) || put(type, cell, place)) return true;
  return std::ranges::any_of(type.branches, [&](auto* branch) { return put_converted(type, *branch, cell, place); });
}

bool Encoder::put_converted(const Type& type, const Type& branch, const JsonValue& cell, Place place) {
  using Converted = tables::Value::Kind;
  if (!place.converter) return false;
  const auto common = common_type_of(branch);
  if (tables::usual_null_rule(common) != tables::NullIf::blank_cell) return false;  // no number, date or boolean
  const auto value = place.converter->convert({cell.name, runtime::JsonMember::Kind::string, cell.text},
                                              {.type = common, .null_if = tables::NullIf::blank_cell});
  if (!value) return false;
  auto typed = cell;
  typed.text = value.value().text;
  if (value.value().kind == Converted::null) typed.kind = JsonValue::Kind::null;
  if (value.value().kind == Converted::boolean) typed.kind = JsonValue::Kind::boolean;
  if (value.value().kind == Converted::number) typed.kind = JsonValue::Kind::number;
  return put(type, typed, place);
}

}  // namespace flexi::formats::avro
