// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/range_plan.hpp"

#include <algorithm>
#include <utility>

#include "core/bytes.hpp"

namespace flexi::pipeline {

void RangePlan::add(core::Offset offset, Object object) {
  if (runs_.empty() || runs_.back().object != object) runs_.push_back({.object = object});
  runs_.back().end = offset + 1;
}

void RangePlan::remove(std::span<const core::Offset> offsets) {
  auto offset = offsets.begin();
  for (const auto& run : std::exchange(runs_, {})) {
    for (; offset != offsets.end() && *offset < run.end; ++offset) {
      if (end() < *offset) add(*offset - 1, run.object);
      add(*offset, std::nullopt);
    }
    if (end() < run.end) add(run.end - 1, run.object);
  }
}

RangePlan::Object RangePlan::object_of(core::Offset offset) const {
  if (offset >= end()) return std::nullopt;
  return std::ranges::upper_bound(runs_, offset, {}, &Run::end)->object;
}

std::string RangePlan::encode() const {
  std::string out;
  core::append_sized(out, manifest);
  if (omits_partition_fields) out.append(2, '\0');
  for (core::Offset first = 0; const auto& run : runs_) {
    core::append_varint(out, run.end - std::exchange(first, run.end));
    core::append_varint(out, run.object ? *run.object + 1 : 0);
  }
  return out;
}

RangePlan RangePlan::decode(std::string_view bytes) {
  core::ByteReader reader(bytes);
  RangePlan plan;
  plan.manifest = reader.sized();
  while (reader.remaining() > 0) {
    const auto end = plan.end() + reader.varint();
    const auto number = reader.varint();
    if (end == 0) plan.omits_partition_fields = true;
    else plan.runs_.push_back({.end = end, .object = number == 0 ? Object() : Object(number - 1)});
  }
  return plan;
}

}  // namespace flexi::pipeline
