// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/binlog/event.hpp"

#include <zlib.h>

#include <algorithm>
#include <array>
#include <bit>

#include "connectors/mysql/changes/binlog/inflate.hpp"
#include "formats/compression.hpp"
#include "runtime/text/hex.hpp"

namespace flexi::connectors::mysql::binlog {

using core::Result;

namespace {

constexpr std::size_t kHeaderBytes = 19, kChecksumBytes = 4;

enum EventType : std::uint8_t {
  query = 2,
  rotate = 4,
  format_description = 15,
  xid = 16,
  execute_load_query = 18,
  table_map = 19,
  write_rows_v1 = 23,
  update_rows_v1 = 24,
  delete_rows_v1 = 25,
  incident = 26,
  heartbeat = 27,
  write_rows = 30,
  update_rows = 31,
  delete_rows = 32,
  mysql_gtid = 33,
  anonymous_gtid = 34,
  xa_prepare = 38,
  partial_update_rows = 39,
  transaction_payload = 40,
  heartbeat_v2 = 41,
  tagged_gtid = 42,
  mariadb_gtid = 162,
  compressed_query = 165,
  compressed_write_rows = 166,
  compressed_update_rows = 167,
  compressed_delete_rows = 168,
};

/// A stop, the variables and files of statements, annotations, lists of GTIDs, group membership, checkpoints and
/// encryption.
constexpr std::array<std::uint8_t, 16> kEventsWithoutChanges{3,  5,  9,  11, 13,  14,  17,  28,
                                                             29, 35, 36, 37, 160, 161, 163, 164};

struct EventHeader {
  std::uint64_t seconds, type, server, size, end_offset, flags;

  static EventHeader of(std::string_view event) {
    WireReader in(event);
    return {.seconds = in.little(4),
            .type = in.little(1),
            .server = in.little(4),
            .size = in.little(4),
            .end_offset = in.little(4),
            .flags = in.little(2)};
  }
};

Event read_mysql_gtid(WireReader& in) {
  constexpr std::uint64_t kHasOriginalTime = std::uint64_t{1} << 55;
  in.bytes(1);
  Event event{.gtid = {.source = uuid_text(in.bytes(16)), .number = in.little(8)}, .is_standalone = true};
  in.bytes(17);  // the logical clock
  event.commit_micros = in.little(7);
  if ((event.commit_micros & kHasOriginalTime) != 0) event.commit_micros = in.little(7);
  return event;
}

/// In MySQL's serialization library, the first byte's trailing ones count the further bytes.
std::uint64_t read_variable_integer(WireReader& in) {
  const auto first = in.little(1);
  const auto further = static_cast<std::size_t>(std::countr_one(first));
  return further == 8 ? in.little(8) : (in.little(further) << 8 | first) >> (further + 1);
}

Event read_tagged_gtid(WireReader& in) {
  enum Field { uuid = 1, number = 2, tag = 3, immediate_time = 6, original_time = 7 };
  Event event{.is_standalone = true};
  for (int i = 0; i < 3; ++i) read_variable_integer(in);  // version, size, last required field
  for (auto field = read_variable_integer(in); field <= original_time && !in.failed();
       field = read_variable_integer(in)) {
    if (field == uuid) {
      std::string bytes;
      while (bytes.size() < 16) bytes += static_cast<char>(read_variable_integer(in));
      event.gtid.source = uuid_text(bytes);
      continue;
    }
    const auto value = read_variable_integer(in);
    if (field == number) event.gtid.number = value >> 1;
    if (field == tag && value > 0) event.gtid.source.append(":").append(in.bytes(value));
    if (field >= immediate_time) event.commit_micros = value;
  }
  return event;
}

Event read_mariadb_gtid(WireReader& in, const EventHeader& header) {
  constexpr unsigned kIsStandalone = 1, kIsPreparedXa = 64;
  const auto number = in.little(8), domain = in.little(4), flags = in.little(1);
  return {.gtid = {.source = std::to_string(domain), .number = number, .server = header.server},
          .commit_micros = header.seconds * 1'000'000,
          .is_standalone = (flags & kIsStandalone) != 0,
          .is_xa = (flags & kIsPreparedXa) != 0};
}

/// As the server writes it in XA COMMIT.
std::string read_xa_id(WireReader& in) {
  const auto format = in.little(4), global_size = in.little(4), branch_size = in.little(4);
  const auto global = in.bytes(global_size), branch = in.bytes(branch_size);
  return "X'" + runtime::to_hex(global) + "',X'" + runtime::to_hex(branch) + "'," + std::to_string(format);
}

/// Both servers write these variables first.
void read_session(WireReader in, Event& event) {
  enum Code { flags = 0, sql_mode = 1, auto_increment = 3, charset = 4, catalog = 6 };
  while (in.remaining() > 0) {
    switch (in.little(1)) {
      case flags:
      case auto_increment: in.bytes(4); break;
      case sql_mode: event.sql_mode = in.little(8); break;
      case catalog: in.bytes(in.little(1)); break;
      case charset: event.collation = in.little(2); return;
      default: return;
    }
  }
}

}  // namespace

Result<void> EventDecoder::decode(std::string_view bytes) {
  const auto header = EventHeader::of(bytes);
  if (bytes.size() < kHeaderBytes || header.size != bytes.size()) return damaged("event size");
  if (header.type == format_description) has_checksums_ = bytes[bytes.size() - kChecksumBytes - 1] == 1;
  if (header.type == format_description || header.type == rotate || header.type == heartbeat ||
      header.type == heartbeat_v2)
    return core::ok();
  if (has_checksums_) {
    const auto checksum = WireReader(bytes.substr(bytes.size() - kChecksumBytes)).little(kChecksumBytes);
    bytes.remove_suffix(kChecksumBytes);
    if (bytes.size() < kHeaderBytes ||
        crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()) != checksum)
      return damaged("checksum");
  }
  return header.type == transaction_payload ? decode_compressed_transaction(WireReader(bytes.substr(kHeaderBytes)))
                                            : decode_plain(bytes);
}

Result<void> EventDecoder::decode_plain(std::string_view bytes) {
  using Kind = Event::Kind;
  constexpr unsigned kIsIgnorable = 0x80;
  const auto header = EventHeader::of(bytes);
  WireReader in(bytes.substr(kHeaderBytes));
  const auto emit = [&](const Event& event) {
    return in.failed() ? damaged("event of type " + std::to_string(header.type)) : handle_(event);
  };
  switch (header.type) {
    case mysql_gtid: return emit(read_mysql_gtid(in));
    case tagged_gtid: return emit(read_tagged_gtid(in));
    case mariadb_gtid: return emit(read_mariadb_gtid(in, header));
    case anonymous_gtid:
      return core::invalid_argument(
          "the binary log has a transaction without a GTID: set gtid_mode=ON, and reset the source");
    case xid: return emit({.kind = Kind::commit});
    case xa_prepare: return emit({.kind = in.little(1) != 0 ? Kind::commit : Kind::xa_prepare, .body = read_xa_id(in)});
    case incident: return emit({.kind = Kind::incident});
    case query:
    case execute_load_query:
    case compressed_query: return decode_statement(in, header.type);
    case table_map: return decode_rows(in, header.type, Kind::table_map);
    case write_rows:
    case write_rows_v1:
    case compressed_write_rows: return decode_rows(in, header.type, Kind::insert);
    case update_rows:
    case update_rows_v1:
    case compressed_update_rows: return decode_rows(in, header.type, Kind::update);
    case partial_update_rows: return decode_rows(in, header.type, Kind::partial_update);
    case delete_rows:
    case delete_rows_v1:
    case compressed_delete_rows: return decode_rows(in, header.type, Kind::remove);
    default: break;
  }
  if ((header.flags & kIsIgnorable) != 0 || std::ranges::count(kEventsWithoutChanges, header.type) > 0)
    return core::ok();
  return core::invalid_argument("the binary log has an event of type " + std::to_string(header.type) +
                                ", which this release cannot read");
}

Result<void> EventDecoder::decode_statement(WireReader in, std::uint64_t type) {
  Event event{.kind = Event::Kind::statement};
  in.bytes(8);  // thread and duration
  const auto database_size = in.little(1);
  in.bytes(2);  // error code
  const auto session_size = in.little(2);
  if (type == execute_load_query) in.bytes(13);
  read_session(WireReader(in.bytes(session_size)), event);
  event.database = in.bytes(database_size + 1).substr(0, database_size);
  std::string inflated;
  if (in.failed() || (type == compressed_query && !append_inflated(inflated, in.rest()))) return damaged("statement");
  event.body = type == compressed_query ? inflated : in.rest();
  return handle_(event);
}

Result<void> EventDecoder::decode_rows(WireReader in, std::uint64_t type, Event::Kind kind) {
  constexpr unsigned kNoForeignKeyChecks = 2, kUseSqlForeignKeys = 16;
  Event event{.kind = kind, .table_id = in.little(6)};
  const auto flags = in.little(2);
  event.checks_foreign_keys = (flags & kNoForeignKeyChecks) == 0;
  event.logs_cascades = (flags & kUseSqlForeignKeys) != 0;
  if (type >= write_rows && type <= partial_update_rows) in.bytes(in.little(2) - 2);
  event.body = WireReader(in).rest();
  std::string inflated;
  if (type >= compressed_write_rows) {
    in.bytes((in.packed() + 7) / 8 * (kind == Event::Kind::update ? 2 : 1));
    inflated = event.body.substr(0, event.body.size() - in.remaining());
    if (!append_inflated(inflated, in.rest())) return damaged("compressed event");
    event.body = inflated;
  }
  return in.failed() ? damaged("row event") : handle_(event);
}

Result<void> EventDecoder::decode_compressed_transaction(WireReader in) {
  constexpr std::size_t kChunkBytes = 64 << 10;
  while (in.packed() != 0) in.bytes(in.packed());  // the sizes and the algorithm, which is always Zstandard
  auto input = in.rest();
  const auto decompressor = formats::Decompressor::make(formats::Compression::zstd);
  std::string buffer;
  for (bool has_more = true; has_more;) {
    const auto kept = buffer.size();
    buffer.resize(kept + kChunkBytes);
    FLEXI_TRY(const auto added, decompressor->decompress(input, std::span(buffer).subspan(kept)));
    buffer.resize(kept + added);
    has_more = !input.empty() || (added == kChunkBytes && !decompressor->is_complete());
    std::string_view events = buffer;
    while (events.size() >= kHeaderBytes) {
      const auto size = EventHeader::of(events).size;
      if (size < kHeaderBytes || size > kMaxEventBytes) return damaged("event size");
      if (size > events.size()) break;
      FLEXI_TRY(decode_plain(events.substr(0, size)));
      events.remove_prefix(size);
    }
    buffer.erase(0, buffer.size() - events.size());
  }
  if (!buffer.empty() || !decompressor->is_complete()) return damaged("compressed transaction");
  return core::ok();
}

}  // namespace flexi::connectors::mysql::binlog
