// SPDX-License-Identifier: Apache-2.0
#pragma once

// What operators ask about retained messages, and what they are told.

#include <optional>
#include <string>
#include <vector>

#include "core/journal.hpp"
#include "core/receipt.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/text/field_condition.hpp"

namespace flexi::pipeline {

/// At one destination. `requeued`: it was replayed or reassigned, and continues as a later copy.
enum class MessageState { waiting, delayed, delivered, filtered, dead, discarded, expired, requeued };

/// A message matches if it meets all conditions. An empty field is no condition.
struct MessageQuery {
  std::string action{}, destination{};  ///< the latter a label; `state` then refers to it
  std::string text{};                   ///< words that all occur in the value, key or headers, in any case of A to Z
  std::string key{}, id{};
  std::vector<runtime::FieldCondition> fields{};  ///< named by their paths: "customer.id"
  core::Timestamp since{}, until = core::Timestamp::max();
  std::optional<MessageState> state{};
};

struct Message {
  std::string action, id;
  drivers::wire::Content content{};
  std::size_t bytes = 0;  ///< of the whole value
  core::Timestamp at{};   ///< when it entered the journal; of a delayed message, when it was accepted
  bool is_copy = false;
  std::string hops{}, file{};
  std::uint64_t line = 0;
  std::string input_id{};
};

/// Replaces the entry's views by copies.
/// @param max_bytes of the value, which is cut between characters
Message copy_message(std::string action, const core::Entry& entry, std::size_t max_bytes);

struct SearchRange {
  std::size_t limit = 50;
  std::string cursor{};  ///< SearchPage::next; older messages follow, newest first
  std::string after{};   ///< SearchPage::tail; instead, the messages that have arrived since, oldest first
};

struct SearchPage {
  static constexpr std::size_t kMaxValueBytes = 2048;
  struct Row {
    Message message;
    std::vector<std::pair<std::string, MessageState>> destinations;
  };
  std::vector<Row> rows{};
  std::string next{}, tail{};
};

struct MessageDetails {
  struct Destination {
    core::Receipt receipt;
    std::vector<core::AttemptRow> attempts{};
    std::optional<std::string> payload{};  ///< only if it differs from that of `message`
  };
  std::string action;
  std::optional<Message> message{};  ///< none: retention has deleted it
  std::vector<Destination> destinations{};
  std::string entry{};  ///< `message` as it is stored, with its context
};

struct ReplayOrder {
  std::string to;  ///< a label
  bool new_ids = false, count_only = false;
  std::string cursor{};  ///< ReplayProgress::cursor or start
};

struct ReplayProgress {
  std::uint64_t messages = 0;
  std::string cursor{};  ///< where the next call continues; empty: it is complete
  /// The cursor that covers the same range from its beginning, without messages that have arrived since.
  std::string start{};
  bool is_full = false;  ///< it stopped at the action's quota: continue later
};

}  // namespace flexi::pipeline
