// SPDX-License-Identifier: Apache-2.0
#include "pipeline/progress.hpp"

#include <utility>

namespace flexi::pipeline {

using core::append_sized;
using core::append_varint;

void OutcomeRuns::close_run() {
  append_varint(encoded_, std::exchange(length_, 0));
  append_varint(encoded_, static_cast<std::uint64_t>(current_.outcome));
  append_varint(encoded_, current_.attempts);
  append_sized(encoded_, current_.reason);
}

std::string OutcomeRuns::take() {
  if (length_ > 0) close_run();
  return std::exchange(encoded_, {});
}

OutcomeRuns::Run OutcomeRuns::at(std::string_view encoded, std::uint64_t index) {
  for (core::ByteReader reader(encoded); reader.remaining() > 0;) {
    const auto length = reader.varint();
    const Run run{static_cast<Outcome>(reader.varint()), static_cast<std::int64_t>(reader.varint()), reader.sized()};
    if (index < length) return run;
    index -= length;
  }
  return {};
}

std::vector<Outcome> OutcomeRuns::expand(std::string_view encoded) {
  std::vector<Outcome> outcomes;
  for (core::ByteReader reader(encoded); reader.remaining() > 0;) {
    const auto length = reader.varint();
    outcomes.insert(outcomes.end(), length, static_cast<Outcome>(reader.varint()));
    reader.varint();  // attempts
    reader.sized();   // reason
  }
  return outcomes;
}

}  // namespace flexi::pipeline
