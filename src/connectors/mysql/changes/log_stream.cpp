// SPDX-License-Identifier: Apache-2.0
#include "connectors/mysql/changes/log_stream.hpp"

#include <random>

#include "connectors/mysql/changes/binlog/event.hpp"

namespace flexi::connectors::mysql::changes {

using core::Result;

Result<LogStream> LogStream::open(const Server& server, const binlog::GtidSet& after, AtEnd at_end) {
  using binlog::append_little;
  constexpr std::uint8_t kDump = 18, kDumpByGtid = 30;
  constexpr std::uint64_t kNonBlocking = 1, kThroughGtid = 4, kFirstOffset = 4;
  const auto flags = at_end == AtEnd::stop ? kNonBlocking : 0;
  const auto replica_id = std::random_device()() | 1U << 31;  // the server disconnects a replica whose id is used again

  std::string session = "SET @master_binlog_checksum = 'CRC32', @source_binlog_checksum = 'CRC32', "
                        "@master_heartbeat_period = 250000000, @source_heartbeat_period = 250000000";
  std::string request;
  if (server.is_mariadb()) {
    session += ", @mariadb_slave_capability = 4, @slave_connect_state = " + literal(after.str());
    append_little(request, kFirstOffset, 4);
    append_little(request, flags, 2);
    append_little(request, replica_id, 4);
  } else {
    const auto encoded = after.encode();
    append_little(request, flags | kThroughGtid, 2);
    append_little(request, replica_id, 4);
    append_little(request, 0, 4);  // no file name
    append_little(request, kFirstOffset, 8);
    append_little(request, encoded.size(), 4);
    request += encoded;
  }
  LogStream stream;
  FLEXI_TRY(stream.connection_, server.connect());
  FLEXI_TRY(stream.connection_->execute(session));
  FLEXI_TRY(stream.connection_->send_command(server.is_mariadb() ? kDump : kDumpByGtid, request));
  return stream;
}

Result<std::string_view> LogStream::next() {
  constexpr unsigned kCannotReadLog = 1236;
  const auto packet = connection_->read_packet(kMaxSilence);
  if (packet) return packet.value().starts_with('\0') ? packet.value().substr(1) : std::string_view();
  if (connection_->error_number() != kCannotReadLog) return packet.error();
  return changes_missed("the binary log was purged or cannot be read (the server says: " + packet.error().message +
                        ")");
}

Result<Landmark> read_landmark(Server& server, const binlog::Gtid& gtid) {
  FLEXI_TRY(auto before, server.executed());
  before.rewind(gtid);
  FLEXI_TRY(auto stream, LogStream::open(server, before, LogStream::AtEnd::stop));
  Landmark found;
  binlog::EventDecoder decoder([&](const binlog::Event& event) {
    if (event.gtid.source == gtid.source && event.gtid.number >= gtid.number)
      found = {.gtid = event.gtid, .commit_micros = event.commit_micros, .server_id = server.id()};
    return core::ok();
  });
  while (found.gtid.number == 0) {
    const auto event = stream.next();
    if (!event && event.error().kind != core::ErrorKind::invalid_argument) return event.error();
    if (!event || event.value().empty()) break;
    FLEXI_TRY(decoder.decode(event.value()));
  }
  return found;
}

}  // namespace flexi::connectors::mysql::changes
