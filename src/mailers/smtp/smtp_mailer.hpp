// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/mailer.hpp"
#include "runtime/config/options.hpp"

namespace flexi::mailers::smtp {

struct SmtpOptions {
  std::string host{};
  std::int64_t port = 1025;
  std::string username{};
  std::string password{};
  std::string encryption{};  ///< as written: use effective_encryption()
  std::string ca_file{};
  std::string helo_name{};
  std::chrono::milliseconds connect_timeout{5000};
  std::chrono::milliseconds timeout{0};
  std::chrono::milliseconds deferred_retry{30000};
  std::chrono::milliseconds deferred_for{4 * 86'400'000};
  std::int64_t connections = 4;
  std::int64_t queue_limit = 256;

  bool configured() const { return !host.empty(); }
  /// "none", "ssl" or "tls". Unless `encryption` is written, a password leaves this machine only encrypted.
  std::string_view effective_encryption() const;
  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const;
};

/// Sends each mail's `mime`, without its Bcc fields, to one SMTP server. At least once, as SMTP is: what the server may have taken is not sent again by itself.
/// Certificates and host names are checked.
///   deliver() succeeds where the server took the mail for at least one recipient, and names the others (Delivered::refused). It gives
///   invalid_argument with the server's words where all were refused for good, and where an address needs SMTPUTF8 and the server has none;
///   unavailable for 4xx, a failed login and a connection that can't be had (nothing sent), and for one that broke behind the last byte (maybe sent)
/// The caller's deadline ends the wait for a connection. A transfer that has begun has a time of its own (SmtpOptions::timeout): broken off it would
/// be sent again by whoever tries next, while the server is still busy with the first.
/// Cancellation: the caller leaves; the transfer goes on
/// Lifetime/threads: any thread; the destructor breaks off running transfers
/// Source: RFC 5321, RFC 3207, RFC 4954, RFC 6531
/// @param options validated, with a host
std::unique_ptr<core::Mailer> make_smtp_mailer(SmtpOptions options);

}  // namespace flexi::mailers::smtp
