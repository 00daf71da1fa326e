// SPDX-License-Identifier: Apache-2.0
#include "core/progress.hpp"

#include <algorithm>

#include "core/timestamp.hpp"

namespace flexi::core {

const Progress::Pending* Progress::find(Offset offset) const {
  const auto found =
      std::partition_point(pending.begin(), pending.end(), [offset](auto& record) { return record.offset < offset; });
  return found != pending.end() && found->offset == offset ? &*found : nullptr;
}

std::string Progress::encode() const {
  std::string out;
  append_varint(out, next);
  append_sized(out, checkpoint);
  append_sized(out, checkpoint_address);
  for (const auto number : {crash.crashes, crash.suspects_end, crash.armed_end, crash.armed_records})
    append_varint(out, number);
  std::string_view last_reason;
  for (const auto& [offset, failures] : pending) {
    append_varint(out, next - offset);
    append_varint(out, failures.attempts);
    if (failures.attempts == 0) continue;
    append_varint(out, failures.counted);
    append_varint(out, to_unix_micros(failures.retry_at));
    append_sized(out, failures.reason == last_reason ? "" : failures.reason);  // in an outage, all have the same
    last_reason = failures.reason;
  }
  return out;
}

Progress Progress::decode(std::string_view bytes) {
  ByteReader reader(bytes);
  Progress progress;
  progress.next = reader.varint();
  progress.checkpoint = reader.sized();
  progress.checkpoint_address = reader.sized();
  for (auto* number : {&progress.crash.crashes, &progress.crash.suspects_end, &progress.crash.armed_end,
                       &progress.crash.armed_records})
    *number = reader.varint();
  for (std::string_view last_reason; reader.remaining() > 0;) {
    auto& [offset, failures] = progress.pending.emplace_back();
    offset = progress.next - reader.varint();
    failures.attempts = static_cast<std::int64_t>(reader.varint());
    if (failures.attempts == 0) continue;
    failures.counted = static_cast<std::int64_t>(reader.varint());
    failures.retry_at = from_unix_micros(static_cast<std::int64_t>(reader.varint()));
    if (const auto reason = reader.sized(); !reason.empty()) last_reason = reason;
    failures.reason = last_reason;
  }
  return progress;
}

}  // namespace flexi::core
