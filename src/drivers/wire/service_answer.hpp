// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "core/reply.hpp"

// The parts of a custom service's answer that the contract's envelope has no field for: Reply::extra and Error::answer.
// Values are copied as they were written. Any thread.

namespace flexi::drivers::wire {

/// In a dead letter; RabbitMQ's headers must fit one frame of 128 KiB.
inline constexpr std::size_t kMaxStoredAnswerBytes = 64 << 10;

/// @return a JSON object with the members that are not `known`; empty if there are none, or `json` is not an object
std::string other_members(std::string_view json, std::initializer_list<std::string_view> known);

/// Reply::extra: the members of an envelope that Reply has no field for.
std::string extra_of(std::string_view envelope);

/// Error::answer of a response body: JSON as it is, other text as a JSON string, and empty if it only repeats
/// `message`.
std::string answer_of(std::string_view body, std::string_view message);

/// @return `answer`, or if it has more than `max_bytes`, {"truncated":true,"bytes":…,"start":"…"}
std::string limited_answer(std::string_view answer, std::size_t max_bytes);

/// Whether the members of this Error::answer join the caller's envelope. Any other answer becomes its `data`.
bool is_envelope(std::string_view answer);

/// The caller's envelope, with all that the service answered.
void append_reply(std::string& out, const core::Reply& reply);
void append_error(std::string& out, const core::Error& error);

/// The id that a response names.
/// @param admitted the id that the ingress gave the request
inline std::string_view response_id(const core::Result<core::Reply>& result, std::string_view admitted) {
  const auto& scoped = result ? result.value().id : result.error().id;
  return scoped.empty() ? admitted : scoped;
}

}  // namespace flexi::drivers::wire
