// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/ip/address.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/wire/admission.hpp"
#include "transports/driver_names.hpp"
#include "transports/http/head.hpp"
#include "transports/http/response.hpp"

namespace flexi::transports::http {

/// Headers by which a caller says what stands in Claims.
inline constexpr Names kNames{.key = "Idempotency-Key",
                              .peer_id = "X-Flexi-Id",
                              .via = "X-Flexi-Via",
                              .ack = "X-Flexi-Ack",
                              .accepted_at = "X-Flexi-Accepted-At",
                              .message = "the body",
                              .token = "the header Authorization: Bearer <administrator's token>",
                              .deliver_at = "X-Flexi-Deliver-At"};

/// What is known of who asks.
struct Asker {
  boost::asio::ip::address peer;
  std::string_view host;            ///< Host header
  std::string_view origin;          ///< Origin header, empty: none
  std::string_view fetch_site;      ///< Sec-Fetch-Site
  std::string_view fetch_mode;      ///< Sec-Fetch-Mode
  std::string_view authorization;
  bool forwarded = false;           ///< came through a proxy (Forwarded, Via, X-Real-IP, X-Forwarded-…): the peer is not the asker
};

/// Which pages and names administration is open to.
struct AdminRules {
  std::string own_host;  ///< the address that the server listens on
  std::vector<std::string> allowed_origins;
};

/// From where is administration asked for? A page of a browser must be of the same or of a configured origin; this machine is reached under a name
/// of its own (a rebound DNS name is not).
/// @return permission_denied, or unauthenticated where a token would help
core::Result<From> judge(const AdminRules& rules, const House& house, const Asker& asker);

/// From where is any other action called? A proxy, a rebound DNS name and the page of a foreign origin are elsewhere; a page on loopback is not.
From judge_call(const AdminRules& rules, const Asker& asker);

/// Whether contract calls may answer this origin: any http or https one.
bool is_web_origin(std::string_view origin);
/// Whether administration may answer this origin.
bool may_administer_from(const AdminRules& rules, std::string_view origin, std::string_view host);

/// Header lines that let the asking page read what `target` answers; empty where there is none, or where it may not.
std::string cors_headers(const AdminRules& rules, Target target, const Head& head);
/// Answers `OPTIONS`, also as a browser asks it before a call of another site's page.
/// @param allowed methods of the path, as allowed_methods() gives them
Answer options_answer(const AdminRules& rules, const Head& head, std::string_view allowed);

}  // namespace flexi::transports::http
