// SPDX-License-Identifier: Apache-2.0
#include "services/broker/checked_letters.hpp"

#include "services/broker/payload_digest.hpp"
#include "services/broker/payload_size.hpp"

namespace flexi::services::broker {

using core::Result;

core::awaitable<Result<void>> CheckedLetters::replay(core::DeadLetterKey key, std::optional<std::string> payload, core::CallContext context) {
  if (!payload) co_return co_await letters_.replay(std::move(key), std::nullopt, std::move(context));
  auto letter = co_await letters_.get(key, context);
  if (!letter) co_return letter.error();
  auto given = rules_.read(letter.value(), *payload);
  if (!given) {
    auto error = given.error();
    error.message = "payload: " + error.message;
    co_return error;
  }
  if (auto fits = check_size(given.value().payload, rules_.max_payload_bytes); !fits) co_return fits.error();
  core::Request message;
  message.id = letter.value().id;
  key.action = letter.value().action;
  message.action = key.action.substr(0, key.action.find('@'));  // a caller's key belongs to the action, not to one of its destinations
  message.payload = std::move(given.value().payload);
  auto replayed = co_await letters_.replay(std::move(key), std::move(given.value().text), context);
  if (!replayed || !rules_.idempotency || letter.value().is_request) co_return replayed;
  // Behind the replay, and whatever comes of it: where the key still stands for the old payload, the destinations tell the two apart.
  (void)co_await rules_.idempotency->replace(message.action, message.id, digest_of(message), std::move(context));
  co_return replayed;
}

}  // namespace flexi::services::broker
