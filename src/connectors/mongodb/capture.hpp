// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads a collection: a snapshot in the order of _id, then its change stream.
//
// Invariant: the stream begins right after the cluster time that was taken before the snapshot, so there is no gap. While the server still has
//   that time's data, the snapshot shows exactly it. Otherwise the stream repeats changes that later documents already show.

#include "connectors/mongodb/connection.hpp"
#include "connectors/mongodb/event_writer.hpp"

namespace flexi::connectors::mongodb {

/// The state of one run.
struct Capture {
  core::Intake& intake;
  Connection& connection;
  const Address& address;
  Position& position;
  EventWriter& writer;
  std::int64_t wire_version = 0;
};

/// Takes the cluster time for a new snapshot, and for the stream after it.
core::Result<void> begin_snapshot(Capture& capture);
/// It returns early if the intake is stopping.
core::Result<void> read_snapshot(Capture& capture);
/// Returns when the intake is stopping, the collection was dropped, or another has replaced it.
core::Result<void> read_stream(Capture& capture);

}  // namespace flexi::connectors::mongodb
