// SPDX-License-Identifier: Apache-2.0
#include "formats/avro/resolution.hpp"

#include <map>
#include <string_view>

namespace flexi::formats::avro {

namespace {

std::string_view unqualified(std::string_view name) { return name.substr(name.rfind('.') + 1); }

bool names_match(const Type& written, const Type& wanted) {
  if (unqualified(written.name) == unqualified(wanted.name)) return true;
  for (const auto& alias : (*wanted.definition)["aliases"])
    if (unqualified(alias.text) == unqualified(written.name)) return true;
  return false;
}

bool is_promotion(Kind from, Kind to) {
  if (from == Kind::string) return to == Kind::bytes;
  if (from == Kind::bytes) return to == Kind::string;
  return from >= Kind::int32 && from < to && to <= Kind::float64;
}

/// Higher is closer. 0: they do not match.
int closeness(const Type& written, const Type& wanted) {
  if (written.logical != Logical::none && wanted.logical != Logical::none) {
    // The value keeps its meaning, so the reader's type must be able to hold it.
    if (written.logical != wanted.logical || written.per_second > wanted.per_second || written.scale > wanted.scale)
      return 0;
    if (written.precision - written.scale > wanted.precision - wanted.scale) return 0;
  }
  if (written.kind != wanted.kind) return is_promotion(written.kind, wanted.kind) ? 1 : 0;
  if (written.size != wanted.size || !names_match(written, wanted)) return 0;
  return written.name == wanted.name ? 3 : 2;
}

}  // namespace

const Type* resolve_type(const Type& written, const Type& wanted) {
  if (wanted.kind != Kind::choice) return closeness(written, wanted) > 0 ? &wanted : nullptr;
  const Type* closest = nullptr;
  int highest = 0;
  for (const auto* branch : wanted.branches)
    if (const int found = closeness(written, *branch); found > highest) {
      closest = branch;
      highest = found;
    }
  return closest;
}

std::vector<std::optional<std::size_t>> resolve_fields(const Type& written, const Type& wanted) {
  std::map<std::string_view, std::size_t> unmatched;
  for (std::size_t i = 0; i < written.fields.size(); ++i) unmatched.emplace(written.fields[i].name, i);
  std::vector<std::optional<std::size_t>> targets(written.fields.size());
  const auto match = [&](std::string_view name, std::size_t target) {
    const auto found = unmatched.extract(name);
    if (found) targets[found.mapped()] = target;
    return !found.empty();
  };
  std::vector<std::size_t> missing;
  for (std::size_t i = 0; i < wanted.fields.size(); ++i)
    if (!match(wanted.fields[i].name, i)) missing.push_back(i);
  for (const auto i : missing)
    for (const auto& alias : (*wanted.fields[i].definition)["aliases"])
      if (match(alias.text, i)) break;
  return targets;
}

}  // namespace flexi::formats::avro
