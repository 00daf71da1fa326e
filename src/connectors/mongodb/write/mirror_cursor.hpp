// SPDX-License-Identifier: Apache-2.0
#pragma once

// How far a mirror has been written, stored both in the mirror and in the destination's checkpoint.
//
// Invariant: the document is written after the changes, and before the checkpoint. If it is behind, the database has
// lost writes.
// Format, in `flexiconnect_cursors`: {_id: Delivery::writer, last_offset, accepted_until, targets}. In the checkpoint:
// "OFFSET WRITER".
// Recovery: changes are applied again. An update or delete without a key would then hit another equal document, so the
//   _id that it has chosen is first stored in `targets`, under its record's offset and the hash of its id.

#include <map>

#include "connectors/mongodb/connection.hpp"
#include "drivers/changes/divergence_detector.hpp"
#include "tables/write/restore_guard.hpp"

namespace flexi::connectors::mongodb {

class MirrorCursor {
 public:
  /// @param is_required otherwise, a user without the privileges for it works without a cursor
  MirrorCursor(const Address& address, bool is_required) : address_(address), is_required_(is_required) {}

  void resume(std::string_view checkpoint);
  std::string checkpoint() const { return writer_.empty() ? "" : std::to_string(offset_) + " " + writer_; }
  /// Of the last delivery.
  const std::string& writer() const { return writer_; }
  bool is_denied() const { return is_denied_; }

  /// Before each delivery, because a dump can be restored while the connection stays open.
  /// @return unavailable, with the remedy, if changes are lost
  core::Result<void> check(Connection& connection, std::string_view writer);
  /// After check(): as tables::RestoreGuard::admit().
  core::Result<std::span<core::Outgoing>> admit(Connection& connection, std::span<core::Outgoing> records);
  /// Waits for the majority, unless there is no cursor.
  core::Result<void> advance(Connection& connection, const core::Outgoing& last);

  using SourceMarks = std::map<std::string, drivers::changes::SourceMark>;  ///< by collection
  /// Before a collection's first change with its mark. That is stored as {_id: mark_name(), source, snapshot}.
  core::Result<void> check_sources(Connection& connection, const SourceMarks& marks,
                                   const drivers::changes::DivergenceDetector& divergence) const;

  /// As of check().
  View targets() const { return stored_.view()["targets"].view(); }
  core::Result<void> save_targets(Connection& connection, const Document& targets);

 private:
  core::Result<Document> set(Connection& connection, const Document& fields);
  core::Result<void> tolerate(const Connection& connection, core::Error error);
  core::Error lost_changes() const;
  static std::string override_command(const std::string& writer);

  const Address& address_;
  const bool is_required_;
  bool is_denied_ = false;
  std::string writer_, next_writer_;
  std::int64_t offset_ = 0;
  Document stored_;
  tables::RestoreGuard restore_guard_{override_command};
};

}  // namespace flexi::connectors::mongodb
