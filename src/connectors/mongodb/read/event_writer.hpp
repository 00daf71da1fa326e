// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mongodb/address.hpp"
#include "connectors/mongodb/document.hpp"
#include "connectors/mongodb/read/position.hpp"
#include "core/source.hpp"
#include "drivers/changes/debezium/documents.hpp"
#include "drivers/changes/event_format.hpp"
#include "tables/control_event.hpp"

namespace flexi::connectors::mongodb {

struct DocumentEvent {
  char op = 'r';
  std::string_view collection{};
  Element id{};
  View before{}, after{}, update{};
  bool is_looked_up = false;  ///< `after` was read later, and may show later changes too
  std::uint64_t cluster_time = 0;
};

/// Adds records to an intake, and counts them in a position.
/// Lifetime/threads: the source's thread; the intake and the position outlive it
class EventWriter {
 public:
  /// @param payload_field if set, a record is this field of each new document, and other events are left out
  EventWriter(core::Intake& intake, Position& position, const Address& address, std::string payload_field,
              const drivers::changes::WrittenFormat& format);

  bool wants_updates() const { return payload_field_.empty(); }
  /// @return as Intake::add()
  bool add(const DocumentEvent& event);
  bool sends_control_events() const { return wants_updates() && intake_.needs_control_events(); }
  void add_control(const tables::ControlEvent& event);
  /// Does nothing unless that event is due.
  void add_settled();
  /// Pushes the records with the position, and reports each collection's progress.
  /// @return as Intake::push()
  bool push();
  void set_estimate(const std::string& collection, std::uint64_t documents) {
    progress_[collection].estimated_rows = documents;
  }

 private:
  /// A delete and its tombstone join the same batch, so they are committed together.
  bool add_debezium(char op);
  bool add_payload(View document);
  bool add_record(const core::Record& record, std::string_view defect, std::string_view topic = {});

  core::Intake& intake_;
  Position& position_;
  const std::string payload_field_, source_;
  const bool is_debezium_;
  drivers::changes::DebeziumDocuments debezium_;
  std::string value_, key_, dedup_key_, headers_;
  std::map<std::string, core::TableProgress, std::less<>> progress_;
};

}  // namespace flexi::connectors::mongodb
