// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "services/alerts/alert_board.hpp"

namespace flexi::services::alerts {

/// What an alert looks like to who gets it.
enum class Form { slack, teams, discord, ntfy, text, json };

/// @param name "auto", "slack", …: one of AlertOptions::form
/// @param url  says it for "auto"
Form form_of(std::string_view name, std::string_view url);

/// "flexiconnect on host: mongodb: … (since 09:30)" in one line.
std::string sentence_of(const Alert& alert, std::string_view host);
/// The whole as JSON; the payload of an action, as docs/guides/alerts.md has it.
std::string to_json(const Alert& alert, std::string_view host);
std::string payload_of(const Alert& alert, std::string_view host, Form form);

}  // namespace flexi::services::alerts
