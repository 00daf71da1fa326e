// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/go/gob_reader.hpp"

#include <algorithm>

namespace flexi::transports::rpc::go {

namespace {

constexpr std::size_t kLongestUint = 9;
constexpr std::int64_t kLastField = 1'000;  // of a struct: Go's programs stay far below

/// @return bytes that the number at the beginning of `bytes` takes; 0: it is none, or not all of it is there
std::size_t measure_uint(std::string_view bytes) {
  if (bytes.empty()) return 0;
  const auto first = static_cast<unsigned char>(bytes.front());
  const std::size_t size = first < 128 ? 1 : 1 + (256 - first);
  return size <= kLongestUint && size <= bytes.size() ? size : 0;
}

std::uint64_t decode_uint(std::string_view bytes) {
  if (bytes.size() == 1) return static_cast<unsigned char>(bytes.front());
  std::uint64_t value = 0;
  for (const char byte : bytes.substr(1)) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

bool is_no_number(std::string_view bytes) {
  return static_cast<signed char>(bytes.front()) < 0 && 256 - static_cast<unsigned char>(bytes.front()) > 8;
}

/// The type on the wire that a target takes.
std::int64_t type_of(const GobTarget& target) {
  constexpr std::int64_t kTypes[] = {gob::kString, gob::kUint, gob::kInt, gob::kBool, gob::kString};
  return kTypes[target.to.index()];
}

}  // namespace

GobReader::Step GobReader::next(const GobShape& shape) {
  if (state_ == State::bad) return Step::malformed;
  state_ = State::good;
  stream_ = incoming_.view();
  message_ = {};
  problem_.clear();
  const auto mark = types_.mark();
  const auto type = read_type_id(false);
  if (good()) read_value(type, shape);
  if (good() && !message_.empty()) fail("gob: extra data in buffer");
  if (state_ == State::starved) {
    // Begun anew when more has come: what it has defined would be defined twice.
    types_.forget_after(mark);
    problem_.clear();
    if (incoming_.size() <= max_bytes_) return Step::need_more;
    too_large_ = true;
    fail("gob: a value of more than " + std::to_string(max_bytes_) + " bytes");
  }
  if (!good()) return Step::malformed;
  incoming_.drop(incoming_.size() - stream_.size());
  return problem_.empty() ? Step::value : Step::mismatch;
}

void GobReader::fail(std::string problem) {
  if (state_ == State::bad) return;
  state_ = State::bad;
  problem_ = std::move(problem);
  message_ = {};
}

/// A value is one message, or several: it is cut wherever a type is defined within it.
bool GobReader::next_message() {
  const auto size = measure_uint(stream_);
  if (size == 0) {
    if (!stream_.empty() && is_no_number(stream_)) fail("gob: invalid message length");
    else if (good()) state_ = State::starved;
    return false;
  }
  const auto length = decode_uint(stream_.substr(0, size));
  if (length > max_bytes_) {
    too_large_ = true;
    fail("gob: a message of more than " + std::to_string(max_bytes_) + " bytes");
  } else if (length > stream_.size() - size) {
    state_ = State::starved;
  } else {
    message_ = stream_.substr(size, length);
    stream_.remove_prefix(size + length);
  }
  return good();
}

std::uint64_t GobReader::read_uint() {
  if (message_.empty() || static_cast<signed char>(message_.front()) < 0) return read_long_uint();
  const auto value = static_cast<unsigned char>(message_.front());
  message_.remove_prefix(1);
  return value;
}

std::uint64_t GobReader::read_long_uint() {
  const auto size = measure_uint(message_);
  if (size == 0) {
    if (good()) fail("gob: a message that ends within a value");
    return 0;
  }
  const auto value = decode_uint(message_.substr(0, size));
  message_.remove_prefix(size);
  return value;
}

std::int64_t GobReader::read_int() {
  const auto value = read_uint();
  const auto half = static_cast<std::int64_t>(value >> 1);
  return (value & 1) != 0 ? ~half : half;
}

std::string_view GobReader::read_text() {
  const auto size = read_uint();
  if (size > message_.size()) {
    fail("gob: a length that exceeds its message");
    return {};
  }
  const auto text = message_.substr(0, size);
  message_.remove_prefix(size);
  return text;
}

/// The id of the next value's type, behind the definitions that come before it.
std::int64_t GobReader::read_type_id(bool in_interface) {
  while (good()) {
    if (message_.empty() && !next_message()) break;
    const auto id = read_int();
    if (id >= 0) return id;
    if (id == INT64_MIN) fail("gob: a type id out of range");
    else read_definition(-id);
    if (message_.empty()) continue;
    if (in_interface) (void)read_uint();  // the count of what follows, where that is no message of its own
    else fail("gob: extra data in buffer");
  }
  return 0;
}

template <class Each>
void GobReader::each_field(Each each) {
  for (std::int64_t number = 0; good();) {
    const auto delta = read_uint();
    if (delta == 0) return;
    number += delta > kLastField ? kLastField + 1 : static_cast<std::int64_t>(delta);
    if (number > kLastField) return fail("gob: a field number out of range");
    each(number);
  }
}

void GobReader::read_definition(std::int64_t id) {
  const auto before = message_.size();
  auto type = read_wire_type();
  if (!good()) return;
  if (auto problem = types_.add(id, std::move(type), before - message_.size()); !problem.empty())
    fail(std::move(problem));
}

/// Source: encoding/gob/type.go, wireType
GobType GobReader::read_wire_type() {
  using Kind = GobType::Kind;
  constexpr Kind kKinds[] = {Kind::array,  Kind::slice,  Kind::structure, Kind::map,
                             Kind::opaque, Kind::opaque, Kind::opaque};
  GobType type;
  each_field([&](std::int64_t which) {
    if (which > static_cast<std::int64_t>(std::size(kKinds))) return fail("gob: unsupported kind of type");
    type.kind = kKinds[which - 1];
    each_field([&](std::int64_t part) {
      if (part == 1) read_common_type(type);
      else if (type.kind == Kind::structure && part == 2) read_fields(type);
      else if (type.kind == Kind::map && part == 2) type.key = read_int();
      else if (type.kind != Kind::opaque && part <= 3)
        (type.kind == Kind::array && part == 3 ? type.key : type.element) = read_int();
      else fail("gob: a type definition that is not understood");
    });
  });
  if (type.kind == Kind::array) type.key = 0;  // its length, which its values say again
  return type;
}

void GobReader::read_common_type(GobType& type) {
  each_field([&](std::int64_t part) {
    if (part == 1) type.name = read_text();
    else (void)read_int();  // its id once more
  });
}

void GobReader::read_fields(GobType& type) {
  const auto count = read_uint();
  if (count > message_.size()) return fail("gob: a length that exceeds its message");
  for (std::uint64_t i = 0; i < count && good(); ++i) {
    auto& field = type.fields.emplace_back();
    each_field([&](std::int64_t part) {
      if (part == 1) field.name = read_text();
      else field.type = read_int();
    });
  }
}

void GobReader::read_value(std::int64_t id, const GobShape& shape) {
  auto* type = types_.find(id);
  const bool is_struct = type && type->kind == GobType::Kind::structure;
  if (!is_struct && read_uint() != 0) return fail("gob: corrupted data: non-zero delta for singleton");
  if (shape.targets.empty()) return skip(id, 0);
  const auto& first = shape.targets.front();
  if (const bool wants_struct = !first.name.empty();
      is_struct != wants_struct || (!wants_struct && type_of(first) != id)) {
    problem_ =
        "gob: decoding into local type *" + std::string(shape.name) + ", received remote type " + types_.name_of(id);
    return skip(id, 0);
  }
  if (!is_struct) return read_into(first);
  if (type->plan.into != shape.name) type->plan = plan_for(*type, shape);
  if (type->plan.mismatch.empty()) return read_struct(*type, shape);
  problem_ = type->plan.mismatch;
  skip(id, 0);
}

/// Its words, where there is a mismatch, are Go's.
GobType::Plan GobReader::plan_for(const GobType& type, const GobShape& shape) {
  GobType::Plan plan{shape.name};
  bool any = type.fields.empty();
  for (const auto& field : type.fields) {
    const auto target = std::ranges::find(shape.targets, field.name, &GobTarget::name);
    const bool wanted = target != shape.targets.end() && (!target->extra || type_of(*target) == field.type);
    plan.targets.push_back(wanted ? static_cast<std::size_t>(target - shape.targets.begin()) : GobType::Plan::kSkip);
    any |= wanted;
    if (wanted && type_of(*target) != field.type && plan.mismatch.empty())
      plan.mismatch = "gob: wrong type (" + types_.name_of(type_of(*target)) + ") for received field " + type.name +
                      "." + field.name;
  }
  if (!any) plan.mismatch = "gob: type mismatch: no fields matched compiling decoder for " + std::string(shape.name);
  return plan;
}

void GobReader::read_struct(const GobType& type, const GobShape& shape) {
  each_field([&](std::int64_t number) {
    if (number > static_cast<std::int64_t>(type.fields.size())) return fail("gob: a field that its type does not have");
    const auto target = type.plan.targets[number - 1];
    if (target == GobType::Plan::kSkip) skip(type.fields[number - 1].type, 1);
    else read_into(shape.targets[target]);
  });
}

void GobReader::read_into(const GobTarget& target) {
  if (auto* const* text = std::get_if<std::string_view*>(&target.to)) **text = read_text();
  else if (auto* const* own = std::get_if<std::string*>(&target.to)) **own = read_text();
  else if (auto* const* number = std::get_if<std::uint64_t*>(&target.to)) **number = read_uint();
  else if (auto* const* integer = std::get_if<std::int64_t*>(&target.to)) **integer = read_int();
  else *std::get<bool*>(target.to) = read_uint() != 0;
}

void GobReader::skip(std::int64_t id, int depth) {
  if (!good()) return;
  if (depth > types_.limits().max_nesting)
    return fail("gob: values nested more than " + std::to_string(types_.limits().max_nesting) + " deep");
  if (id == gob::kString || id == gob::kBytes) return void(read_text());
  if (id == gob::kInterface) return skip_interface(depth);
  if (id == gob::kComplex) (void)read_uint();
  if (id >= gob::kBool && id <= gob::kComplex) return void(read_uint());
  const auto* type = types_.find(id);
  if (!type) return fail("gob: bad data: undefined type " + std::to_string(id));
  switch (type->kind) {
    case GobType::Kind::opaque: return void(read_text());
    case GobType::Kind::array:
    case GobType::Kind::slice: return skip_list(type->element, 0, depth);
    case GobType::Kind::map: return skip_list(type->element, type->key, depth);
    case GobType::Kind::structure: break;
  }
  each_field([&](std::int64_t number) {
    if (number > static_cast<std::int64_t>(type->fields.size())) fail("gob: a field that its type does not have");
    else skip(type->fields[number - 1].type, depth + 1);
  });
}

void GobReader::skip_list(std::int64_t element, std::int64_t key, int depth) {
  // Each element takes a byte at least, though not always of this message: a type may be defined in between.
  for (auto count = read_uint(); count != 0 && good(); --count) {
    if (key != 0) skip(key, depth + 1);
    skip(element, depth + 1);
  }
}

/// Its name, its type with what is defined for it, a count, the value. Skipped by its type: the count ends where a type
/// within it is defined.
void GobReader::skip_interface(int depth) {
  if (read_text().empty()) return;
  const auto type = read_type_id(true);
  (void)read_uint();
  if (!good()) return;
  const auto* structure = types_.find(type);
  if ((!structure || structure->kind != GobType::Kind::structure) && read_uint() != 0)
    return fail("gob: corrupted data: non-zero delta for singleton");
  skip(type, depth + 1);
}

}  // namespace flexi::transports::rpc::go
