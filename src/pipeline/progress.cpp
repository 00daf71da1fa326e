// SPDX-License-Identifier: Apache-2.0
#include "pipeline/progress.hpp"

#include <algorithm>
#include <utility>

#include "core/timestamp.hpp"

namespace flexi::pipeline {

using core::append_sized;
using core::append_varint;

const Progress::Pending* Progress::find(core::Offset offset) const {
  const auto found = std::partition_point(pending.begin(), pending.end(), [offset](auto& record) { return record.offset < offset; });
  return found != pending.end() && found->offset == offset ? &*found : nullptr;
}

std::string Progress::encode() const {
  std::string out;
  append_varint(out, next);
  append_sized(out, checkpoint);
  append_sized(out, checkpoint_address);
  for (const auto number : {crash.crashes, crash.suspects_end, crash.armed_end, crash.armed_records}) append_varint(out, number);
  std::string_view last_reason;
  for (const auto& [offset, failures] : pending) {
    append_varint(out, next - offset);
    append_varint(out, failures.attempts);
    if (failures.attempts == 0) continue;
    append_varint(out, failures.counted);
    append_varint(out, core::to_unix_micros(failures.retry_at));
    append_sized(out, failures.reason == last_reason ? "" : failures.reason);  // in an outage, all have the same
    last_reason = failures.reason;
  }
  return out;
}

Progress Progress::decode(std::string_view bytes) {
  core::ByteReader reader(bytes);
  Progress progress;
  progress.next = reader.varint();
  progress.checkpoint = reader.sized();
  progress.checkpoint_address = reader.sized();
  for (auto* number : {&progress.crash.crashes, &progress.crash.suspects_end, &progress.crash.armed_end, &progress.crash.armed_records})
    *number = reader.varint();
  for (std::string_view last_reason; reader.remaining() > 0;) {
    auto& [offset, failures] = progress.pending.emplace_back();
    offset = progress.next - reader.varint();
    failures.attempts = static_cast<std::int64_t>(reader.varint());
    if (failures.attempts == 0) continue;
    failures.counted = static_cast<std::int64_t>(reader.varint());
    failures.retry_at = core::from_unix_micros(static_cast<std::int64_t>(reader.varint()));
    if (const auto reason = reader.sized(); !reason.empty()) last_reason = reason;
    failures.reason = last_reason;
  }
  return progress;
}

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

}  // namespace flexi::pipeline
