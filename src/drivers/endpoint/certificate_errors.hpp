// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "core/error.hpp"

namespace flexi::drivers {

/// Rewords a failure to connect whose cause is a certificate. Client libraries report that cause only as text.
/// @param name of the address
inline core::Error explain_certificate_error(const std::string& name, core::Error error) {
  // OpenSSL, then the host name checks of libpq, libmosquitto and libcurl.
  constexpr std::string_view kSigns[] = {
      "certificate verify failed",
      "self-signed certificate",
      "issuer certificate",
      "the first certificate",
      "certificate has expired",
      "certificate is not ",
      "certificate required",
      "bad certificate",
      "unknown ca",
      "alert certificate",
      "certificate file",
      "client certificate",
      "server certificate for",
      "host name verification failed",
      "certificate subject name"};
  const auto is_about_certificate = [&](const std::string& text) {
    return std::ranges::any_of(kSigns, [&](auto sign) { return text.find(sign) != text.npos; });
  };
  constexpr std::string_view kUnreachable = "can't be reached: ";
  auto cause = error.detail;
  if (const auto at = error.message.find(kUnreachable); at != std::string::npos && is_about_certificate(error.message))
    cause = error.message.substr(at + kUnreachable.size());
  if (is_about_certificate(cause))
    error.message = name +
                    " answers, but a TLS certificate is not accepted (check the CA file, the host name, the expiry "
                    "date and any client certificate): " +
                    cause;
  return error;
}

}  // namespace flexi::drivers
