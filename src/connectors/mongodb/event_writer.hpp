// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "connectors/mongodb/address.hpp"
#include "connectors/mongodb/document.hpp"
#include "connectors/mongodb/position.hpp"
#include "core/source.hpp"

namespace flexi::connectors::mongodb {

struct DocumentEvent {
  char op = 'r';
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
  EventWriter(core::Intake& intake, Position& position, const Address& address, std::string payload_field);

  bool wants_updates() const { return payload_field_.empty(); }
  /// @return as Intake::add()
  bool add(const DocumentEvent& event);

 private:
  bool add_payload(View document);
  bool add_record(const core::Record& record, std::string_view defect);

  core::Intake& intake_;
  Position& position_;
  const std::string payload_field_, source_;
  std::string value_, key_, dedup_key_, headers_;
};

}  // namespace flexi::connectors::mongodb
