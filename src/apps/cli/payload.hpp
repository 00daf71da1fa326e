// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "apps/client/client_commands.hpp"
#include "core/result.hpp"

namespace flexi::apps::cli {

/// What is to be sent, as JSON text; what was given as such stays as it is. Asks for a password where one is wanted.
core::Result<std::string> payload_of(SendOptions options);

/// The body of a replay with another payload, the text as it stands in the file ("-": on standard input): parsed and
/// written again it might not be the same.
core::Result<std::string> replay_body(const std::string& file);

}  // namespace flexi::apps::cli
