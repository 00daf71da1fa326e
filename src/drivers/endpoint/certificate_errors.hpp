// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "core/error.hpp"

namespace flexi::drivers {

/// Client libraries report that cause only in their own words.
inline bool is_about_certificate(const std::string& words) {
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
  return std::ranges::any_of(kSigns, [&](auto sign) { return words.contains(sign); });
}

/// A failure to connect that explain_certificate_error() understands.
/// @param cause in the library's words
inline core::Error unreachable(const std::string& name, const std::string& cause) {
  return core::unavailable(name + " can't be reached: " + cause, is_about_certificate(cause) ? cause : "");
}

/// Rewords a failure to connect whose cause is a certificate.
/// @param name of the address
inline core::Error explain_certificate_error(const std::string& name, core::Error error) {
  if (is_about_certificate(error.detail))
    error.message = name +
                    " answers, but a TLS certificate is not accepted (check the CA file, the host name, the expiry "
                    "date and any client certificate): " +
                    error.detail;
  return error;
}

}  // namespace flexi::drivers
