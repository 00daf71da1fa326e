// SPDX-License-Identifier: Apache-2.0
#pragma once

// The events of binary log format 4, reduced to what a change source needs. libmariadb's own decoder misreads several
// types.
//
// Invariant: an unknown event is an error, unless the server marks it as ignorable.

#include <functional>
#include <string>
#include <string_view>

#include "connectors/mysql/changes/binlog/gtid.hpp"
#include "connectors/mysql/changes/binlog/wire.hpp"
#include "core/result.hpp"

namespace flexi::connectors::mysql::binlog {

struct Event {
  enum class Kind { begin, statement, commit, xa_prepare, table_map, insert, update, partial_update, remove, incident };

  Kind kind = Kind::begin;
  std::string_view body{};     ///< a statement's text, an XA id in SQL, or the input of TableMap::parse() or RowReader
  std::uint64_t table_id = 0;  ///< of a table map or rows
  bool checks_foreign_keys = true;
  bool logs_cascades = false;  ///< since MySQL 9.6: the rows that foreign keys change have their own events

  // Of `begin`.
  Gtid gtid{};
  std::uint64_t commit_micros = 0;
  bool is_standalone = false;  ///< its first statement ends it, unless that opens a transaction
  bool is_xa = false;          ///< only on MariaDB; MySQL logs XA START

  // Of `statement`.
  std::string_view database{};
  std::uint64_t sql_mode = 0, collation = 0;
};

/// Lifetime/threads: one stream, one thread
class EventDecoder {
 public:
  /// The event's views are valid during the call.
  using Handler = std::function<core::Result<void>(const Event&)>;

  explicit EventDecoder(Handler handle) : handle_(std::move(handle)) {}
  /// Takes one event as the server sends it. That of a compressed transaction holds many.
  core::Result<void> decode(std::string_view bytes);

 private:
  core::Result<void> decode_plain(std::string_view bytes);
  core::Result<void> decode_compressed_transaction(WireReader in);
  core::Result<void> decode_statement(WireReader in, std::uint64_t type);
  core::Result<void> decode_rows(WireReader in, std::uint64_t type, Event::Kind kind);

  const Handler handle_;
  bool has_checksums_ = false;
};

}  // namespace flexi::connectors::mysql::binlog
