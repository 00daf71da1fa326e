// SPDX-License-Identifier: Apache-2.0
#include "connectors/postgres/changes/pgoutput.hpp"

#include <algorithm>
#include <cinttypes>
#include <cstdio>

#include "core/timestamp.hpp"

namespace flexi::connectors::postgres {

namespace {

constexpr std::int64_t kMicrosUntil2000 = 946'684'800'000'000, kLatestMicros = 7'000'000'000'000'000;

/// Big-endian. After a failure it returns zeros.
class StreamReader {
 public:
  explicit StreamReader(std::string_view bytes) : rest_(bytes) {}

  bool failed() const { return failed_; }
  void fail() {
    failed_ = true;
    rest_ = {};
  }

  std::string_view bytes(std::size_t count) {
    if (count > rest_.size()) {
      fail();
      return rest_;
    }
    const auto taken = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return taken;
  }

  template <class Number>
  Number number() {
    std::uint64_t value = 0;
    for (const unsigned char byte : bytes(sizeof(Number))) value = value << 8 | byte;
    return static_cast<Number>(value);
  }

  std::string_view name() {
    const auto text = bytes(rest_.find('\0'));
    bytes(1);
    return text;
  }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

void read_tuple(StreamReader& in, Tuple& tuple) {
  for (auto count = in.number<std::uint16_t>(); count > 0 && !in.failed(); --count) {
    const auto kind = in.number<char>();
    if (kind != 'n' && kind != 'u' && kind != 't') return in.fail();
    tuple.push_back({static_cast<TupleCell::Kind>(kind),
                     kind == 't' ? in.bytes(in.number<std::uint32_t>()) : std::string_view()});
  }
}

void read_row_change(StreamReader& in, StreamMessage& message) {
  message.relation = in.number<std::uint32_t>();
  message.before.clear();
  message.after.clear();
  auto tag = in.number<char>();
  message.is_before_whole = tag == 'O';
  if (tag == 'K' || tag == 'O') {
    read_tuple(in, message.before);
    if (message.kind == StreamMessage::Kind::remove) return;
    tag = in.number<char>();
  }
  tag == 'N' && message.kind != StreamMessage::Kind::remove ? read_tuple(in, message.after) : in.fail();
}

void read_relation_message(StreamReader& in, StreamMessage& message) {
  message.relation = in.number<std::uint32_t>();
  message.schema = in.name();
  message.table = in.name();
  message.has_full_identity = in.number<char>() == 'f';
  message.columns.clear();
  for (auto count = in.number<std::uint16_t>(); count > 0 && !in.failed(); --count) {
    auto& column = message.columns.emplace_back();
    column.is_identity = (in.number<std::uint8_t>() & 1) != 0;
    column.name = in.name();
    column.type = in.number<std::uint32_t>();
    column.modifier = in.number<std::int32_t>();
  }
}

void read_output(StreamReader& in, StreamMessage& message) {
  using Kind = StreamMessage::Kind;
  switch (message.kind = static_cast<Kind>(in.number<char>())) {
    case Kind::begin:
      message.lsn = in.number<Lsn>();
      message.committed_at =
          core::from_unix_micros(kMicrosUntil2000 +
                                 std::clamp<std::int64_t>(in.number<std::int64_t>(), 0, kLatestMicros));
      message.transaction = in.number<std::uint32_t>();
      break;
    case Kind::commit:
      in.bytes(9);  // flags, and where the record begins
      message.lsn = in.number<Lsn>();
      break;
    case Kind::relation: read_relation_message(in, message); break;
    case Kind::insert:
    case Kind::update:
    case Kind::remove: read_row_change(in, message); break;
    case Kind::truncate: {
      const auto count = in.number<std::uint32_t>();
      in.bytes(1);  // options
      for (message.truncated.clear(); message.truncated.size() < count && !in.failed();)
        message.truncated.push_back(in.number<std::uint32_t>());
      break;
    }
    default: message.kind = Kind::other;
  }
}

}  // namespace

std::string lsn_text(Lsn lsn) {
  char text[24];
  std::snprintf(text, sizeof text, "%" PRIX64 "/%" PRIX64, lsn >> 32, lsn & 0xffff'ffff);
  return text;
}

Lsn parse_lsn(std::string_view text) {
  std::uint32_t high = 0, low = 0;
  return std::sscanf(std::string(text).c_str(), "%" SCNx32 "/%" SCNx32, &high, &low) == 2 ? Lsn{high} << 32 | low : 0;
}

bool StreamMessage::parse(std::string_view bytes) {
  StreamReader in(bytes);
  const auto tag = in.number<char>();
  kind = Kind::other;
  if (tag == 'k') {
    kind = Kind::keepalive;
    lsn = in.number<Lsn>();
    in.bytes(8);  // the server's clock
    wants_reply = in.number<char>() != 0;
  } else if (tag == 'w') {
    in.bytes(24);  // a row's own LSN, which is neither unique nor ascending; the end of the WAL; the clock
    read_output(in, *this);
  }
  return !in.failed();
}

std::string status_update(Lsn confirmed, bool wants_reply) {
  const auto now =
      static_cast<std::uint64_t>(core::to_unix_micros(std::chrono::system_clock::now()) - kMicrosUntil2000);
  std::string message = "r";
  for (const auto number : {confirmed, confirmed, confirmed, now})
    for (int shift = 56; shift >= 0; shift -= 8) message += static_cast<char>(number >> shift);
  return message += static_cast<char>(wants_reply);
}

}  // namespace flexi::connectors::postgres
