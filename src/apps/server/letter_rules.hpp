// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "services/broker/checked_letters.hpp"

namespace flexi::apps {

/// Reads what an operator gives a dead letter for its payload.
/// @return invalid_argument that names the field
core::Result<services::broker::GivenPayload> read_given_payload(const core::DeadLetter& letter, std::string_view json);

}  // namespace flexi::apps
