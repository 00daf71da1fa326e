// SPDX-License-Identifier: Apache-2.0
#include "apps/server/letter_rules.hpp"

#include "apps/server/services.hpp"
#include "drivers/wire/json_codec.hpp"

namespace flexi::apps {

using core::Result;
using services::broker::GivenPayload;

namespace {

Result<void> check(std::string_view action, const core::Payload& payload) {
  const auto* owner = owner_of(action);
  return owner && owner->check ? owner->check(payload) : core::ok();
}

/// Of a request that never became a message, its whole body is what an operator sees and mends.
Result<GivenPayload> read_given_request(const core::DeadLetter& letter, std::string_view json) {
  FLEXI_TRY(auto body, drivers::wire::read_handle_body(json));
  const auto& action = body.request.action;
  if (body.id) return core::invalid_argument("id must be omitted: a dead letter keeps its id");
  if (!letter.action.empty() && action != letter.action) return core::invalid_argument("action must stay " + letter.action);
  if (!core::may_wait(action) || core::is_administrative(action)) return core::invalid_argument("action " + action + " can't be replayed");
  FLEXI_TRY(check(action, body.request.payload));
  return GivenPayload{std::move(body.request.payload), std::string(json)};
}

}  // namespace

Result<GivenPayload> read_given_payload(const core::DeadLetter& letter, std::string_view json) {
  if (letter.is_request) return read_given_request(letter, json);
  FLEXI_TRY(auto payload, drivers::wire::payload_from_json(letter.action, json));
  FLEXI_TRY(check(letter.action, payload));
  if (payload.get_if<core::Json>()) payload.edit<core::Json>().compared_by_value = true;  // it came inside a request's body
  auto text = drivers::wire::payload_to_json(payload);
  return GivenPayload{std::move(payload), std::move(text)};
}

}  // namespace flexi::apps
