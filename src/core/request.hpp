// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "core/action.hpp"
#include "core/message_id.hpp"
#include "core/payload.hpp"
#include "core/via.hpp"

namespace flexi::core {

using Timestamp = std::chrono::system_clock::time_point;

/// What an answer means: `accepted` = durably queued, `stored` = the destination has it.
enum class Ack { accepted, stored };
std::string_view to_string(Ack ack);
std::optional<Ack> ack_from(std::string_view name);

struct Request {
  MessageId id;        ///< set at ingress, never empty behind it
  std::string action;  ///< "auth", "log", "mail", an administrative action, or one of a user's configuration
  Payload payload;
  Via via = Via::automatic;
  std::optional<Ack> ack{};   ///< none: the action's default
  bool id_from_caller = false;  ///< an Idempotency-Key was given: the same id with another payload is a conflict
  Timestamp accepted_at{};    ///< when the broker took it; becomes created_at
  Timestamp deliver_at{};     ///< its service gets it no earlier; none: at once
  std::string id_scope{};     ///< for a webhook: the action within which the caller's id is unique; empty: the id is sent as it is
  std::string origin{};       ///< from a hook: Entry::origin, encoded; carried by no transport
  std::string target{};       ///< for a webhook: Outgoing::target
};

}  // namespace flexi::core
