// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <string>
#include <unordered_set>
#include <vector>

#include "core/journal.hpp"
#include "drivers/wire/content.hpp"
#include "pipeline/spec.hpp"

namespace flexi::pipeline {

/// The entry as the payload of a request or a dead letter.
core::Json payload_of(const core::Entry& entry);
/// Prefixes the message with the entry's file and line, if it has them: "orders.csv:17: ".
core::Error located(core::Error error, const core::Entry& entry);

/// Owns what records view once they differ from their stored entries.
using Texts = std::deque<std::string>;

/// Replaces a caller's payload by the record in it.
/// @return invalid_argument if that is malformed, or if the entry has a defect
core::Result<void> unwrap(core::Entry& entry, Texts& texts);

/// Turns entries into the records of one Delivery, and owns what these view besides the entries' own bytes.
class OutgoingBatch {
 public:
  /// Empties it, keeping its memory. `action` and `destination` outlive the delivery.
  void reset(std::string_view action, const DestinationSpec& destination, std::size_t capacity);

  enum class Added { yes, filtered, repeated_id };  ///< a repeated id must wait for the next batch
  /// @param entry with its context
  /// @return invalid_argument if its envelope is malformed, or if an expression cannot read it
  core::Result<Added> add(const core::Entry& entry, core::Offset offset);

  /// Calls the destination, unless the batch is empty. An exception, or success without progress, becomes an Error.
  core::Result<void> deliver(std::string_view writer);
  std::span<core::Outgoing> records() { return records_; }

 private:
  std::string_view action_;
  const DestinationSpec* destination_ = nullptr;
  std::vector<core::Outgoing> records_;
  std::string position_ids_;
  Texts texts_;
  std::unordered_set<std::string_view> text_ids_;
};

}  // namespace flexi::pipeline
