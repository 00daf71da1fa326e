// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads collections: a snapshot of each in the order of _id, and one change stream for all, which pauses during a
// snapshot.
//
// Invariant: the stream begins right after a cluster time that was taken before the collections were listed. Each
//   snapshot has a later time of its own, and only its collection's events up to that time are skipped, so there is no
//   gap. While the server still has that time's data, the snapshot shows exactly it. Otherwise the stream repeats
//   changes that later documents already show.
// Invariant: a collection that appears later is either filled by events or renamed into place, which causes a snapshot.

#include "connectors/mongodb/connection.hpp"
#include "connectors/mongodb/read/event_writer.hpp"
#include "connectors/mongodb/read/scope.hpp"

namespace flexi::connectors::mongodb {

/// The state of one run.
struct Capture {
  core::Intake& intake;
  Connection& connection;
  const Address& address;
  const Scope& scope;
  Position& position;
  EventWriter& writer;
  ServerInfo server;
  bool is_single_snapshot = false;  ///< for a mirror; all collections are read at Position::snapshot_time
  std::uint64_t overlap_end = 0;    ///< an outbox's snapshot may have shown inserts up to this cluster time
};

/// Reads the next snapshot that is due. It returns early if the intake is stopping.
core::Result<void> read_snapshot(Capture& capture);
/// Returns when the intake is stopping, a snapshot is due, or a drop has ended the stream.
core::Result<void> read_stream(Capture& capture);

/// Sends the `snapshot` control event, if those are needed.
core::Result<void> announce_collection(Capture& capture, const std::string& name);
/// Sends the definitions that are new or have changed, likewise. They are polled, because the stream has them only on
/// newer servers, in another format.
core::Result<void> refresh_definitions(Capture& capture);

}  // namespace flexi::connectors::mongodb
