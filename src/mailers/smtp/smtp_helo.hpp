// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "mailers/smtp/smtp_mailer.hpp"

namespace flexi::mailers::smtp {

/// How this host introduces itself: options.helo_name, else the machine's full name, else the address in brackets by
/// which it reaches the server. Relays refuse "localhost" and names without a dot. May ask the name server.
/// Source: RFC 5321 sections 2.3.5, 4.1.3 and 4.1.1.1
std::string helo_name(const SmtpOptions& options);

}  // namespace flexi::mailers::smtp
