// SPDX-License-Identifier: Apache-2.0
#pragma once

// Publishes records in order, several at a time.
//
// Consecutive records share a reply subject, because the server caches its subject lookups and a new subject per
// message defeats that cache. Such a group is stored once all its acknowledgements have arrived. A refusal cannot be
// attributed within a group, so that batch is repeated with groups of one.
//
// A stream that refuses one message may accept the next. To keep the order, no more is sent than a stream with
// `discard: new` has room for, and the window restarts at one message after an error.

#include <deque>
#include <optional>
#include <span>
#include <string>

#include "connectors/nats/jetstream.hpp"
#include "core/destination.hpp"

namespace flexi::connectors::nats {

/// Lifetime/threads: one connection, which an error ends
class Publisher {
 public:
  static constexpr std::size_t kMaxCoreBatch = 2048;

  enum class Start { fast, after_error };

  /// @param stream empty: core NATS
  Publisher(Client& client, std::string stream, Start start);

  /// Finishes at least one of the records. Those that are already finished are skipped.
  /// @param info the defaults if unknown; current if the stream can fill up
  core::Result<void> publish(std::span<core::Outgoing> records, const StreamInfo& info, Clock::time_point deadline);
  /// With core NATS, the next call sends one record, and fails if nobody subscribes.
  void require_subscriber() { requires_subscriber_ = true; }
  /// The sequence of the last record that the last call has newly stored, not counting by_id records. 0: there is none.
  std::uint64_t last_new_sequence() const { return last_new_sequence_; }
  /// Whether the stream has stored a record after refusing one that will be sent again.
  bool has_reordered() const { return has_reordered_; }

 private:
  struct Group {
    std::span<core::Outgoing> records{};
    std::size_t sent = 0, acknowledged = 0, bytes = 0;
    bool refused = false;
  };

  core::Result<void> publish_core(Clock::time_point deadline);
  core::Result<void> publish_to_subscriber(Clock::time_point deadline);
  core::Result<void> publish_to_stream(Clock::time_point deadline);
  void fill_window();
  Group write_group(std::string_view reply, std::size_t max_records);
  bool encode(core::Outgoing& outgoing);
  void on_reply(const Frame& frame);

  Client& client_;
  const std::string stream_, subject_suffix_;
  Client::Inbox inbox_;
  std::string headers_, target_suffix_;
  std::size_t window_;
  bool attribute_replies_;  ///< groups of one
  std::deque<Group> groups_;
  std::uint64_t first_group_ = 0;  ///< the last token of the reply subject of groups_.front()
  std::size_t in_flight_ = 0, in_flight_bytes_ = 0;

  // The current call.
  std::span<core::Outgoing> unsent_;
  std::string_view id_suffix_;
  std::span<const std::string> stream_subjects_;  ///< empty: unknown
  std::uint64_t max_message_bytes_ = 0, free_messages_ = 0, free_bytes_ = 0, last_new_sequence_ = 0;
  bool sent_any_ = false, requires_subscriber_ = false;
  std::optional<core::Error> refusal_;
  bool has_gap_ = false, has_reordered_ = false;
};

}  // namespace flexi::connectors::nats
