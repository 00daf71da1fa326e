// SPDX-License-Identifier: Apache-2.0
#include "transports/rpc/go/gob_types.hpp"

namespace flexi::transports::rpc::go {

std::string GobTypes::add(std::int64_t id, GobType type, std::size_t bytes) {
  if (id < gob::kFirstUserType || types_.contains(id)) return "gob: duplicate type received";
  if (order_.size() >= limits_.max_types)
    return "gob: more than " + std::to_string(limits_.max_types) + " types on one connection";
  if (bytes_ + bytes > limits_.max_type_bytes)
    return "gob: type definitions of more than " + std::to_string(limits_.max_type_bytes) + " bytes";
  types_.emplace(id, std::move(type));
  order_.push_back({id, bytes});
  bytes_ += bytes;
  return {};
}

GobType* GobTypes::find(std::int64_t id) {
  const auto found = types_.find(id);
  return found == types_.end() ? nullptr : &found->second;
}

std::string GobTypes::name_of(std::int64_t id) {
  constexpr const char* kBuiltIn[] = {"", "bool", "int", "uint", "float", "bytes", "string", "complex", "interface"};
  if (id > 0 && id <= gob::kInterface) return kBuiltIn[id];
  const auto* type = find(id);
  return type ? type->name : "unknown type";
}

void GobTypes::forget_after(std::size_t mark) {
  for (; order_.size() > mark; order_.pop_back()) {
    types_.erase(order_.back().id);
    bytes_ -= order_.back().bytes;
  }
}

}  // namespace flexi::transports::rpc::go
