// SPDX-License-Identifier: Apache-2.0
#include "mailers/smtp/smtp_failure.hpp"

#include <algorithm>

#include "core/mail_deferral.hpp"

namespace flexi::mailers::smtp {

namespace {

constexpr std::int64_t kTlsPort = 465;

/// What most likely is wrong with port and encryption where the two sides did not understand each other. Source: RFC
/// 8314 section 3
std::string hint(CURLcode code, const Dialogue& dialogue, const SmtpOptions& options) {
  const std::string port = std::to_string(options.port);
  const bool implicit_tls = options.effective_encryption() == "ssl";
  if (implicit_tls && code == CURLE_SSL_CONNECT_ERROR)
    return ": port " + port +
           " does not use implicit TLS; smtp.encryption (MAIL_ENCRYPTION) ssl is for port 465, tls (STARTTLS) for 587";
  if (!implicit_tls && options.port == kTlsPort && !dialogue.welcomed())
    return ": port 465 uses implicit TLS; set smtp.encryption (MAIL_ENCRYPTION) to ssl, or use port 587 with tls";
  if (code == CURLE_USE_SSL_FAILED)
    return ": it offers no STARTTLS at port " + port +
           "; smtp.encryption (MAIL_ENCRYPTION) tls is for port 587, ssl for 465, none for a server of your own "
           "network";
  if (code == CURLE_PEER_FAILED_VERIFICATION)
    return ": its certificate is not trusted, or is another host's; see smtp.host and smtp.ca_file";
  if (dialogue.code() == 530 && dialogue.words().contains("STARTTLS"))
    return "; set smtp.encryption (MAIL_ENCRYPTION) to tls";
  return {};
}

/// "a@example.com: 550 no such user; b@…"; of one alone the server's words, for everybody knows who it is.
std::string refusals_of(const Dialogue& dialogue) {
  constexpr std::size_t kMost = 10;
  const auto& all = dialogue.refusals();
  if (all.size() == 1) return all.front().answer;
  std::string text;
  for (std::size_t i = 0; i < std::min(all.size(), kMost); ++i)
    text.append(i ? "; " : "").append(all[i].address).append(": ").append(all[i].answer);
  if (all.size() > kMost) text.append("; and ").append(std::to_string(all.size() - kMost)).append(" more");
  return text;
}

/// The server has said no to this very mail, or to all of its recipients.
core::Error refusal(const Dialogue& dialogue, const SmtpOptions& options, std::string detail) {
  const auto& recipients = dialogue.refusals();
  const bool by_recipient = dialogue.stage() == Dialogue::Stage::recipient && !recipients.empty();
  const bool for_good =
      by_recipient ? std::none_of(recipients.begin(), recipients.end(), [](auto& one) { return one.waiting; })
                   : dialogue.code() >= 500;
  const auto words = by_recipient ? refusals_of(dialogue) : dialogue.words();
  if (for_good) return core::invalid_argument("the SMTP server refused the mail: " + words, std::move(detail));
  auto error = core::unavailable(std::string(core::kMailDeferred) + words, std::move(detail));
  error.retry_after = options.deferred_retry;
  error.sent = core::Sent::maybe;  // the server is well and speaks of this mail, so this is no outage
  return error;
}

core::Error silence(const Dialogue& dialogue, std::string detail) {
  auto error = core::unavailable("the SMTP server did not answer in time", std::move(detail));
  error.sent = dialogue.undecided() ? core::Sent::maybe : core::Sent::no;
  return error;
}

}  // namespace

core::Error failure(CURLcode code, const Dialogue& dialogue, std::string_view curl_words, const SmtpOptions& options) {
  if (code == CURLE_WRITE_ERROR && dialogue.needs_utf8() && dialogue.takes_utf8() == false)
    return core::invalid_argument(
        "the SMTP server does not accept non-ASCII characters before the @ (it has no SMTPUTF8)");
  std::string detail = curl_easy_strerror(code);
  if (!curl_words.empty()) detail.append(": ").append(curl_words);
  if (code == CURLE_LOGIN_DENIED)
    return core::unavailable("the SMTP server refused the login", dialogue.words() + "; " + detail);
  const auto advice = hint(code, dialogue, options);
  // 530 asks for a login or for TLS, and 421 says goodbye: neither is about the mail.
  if (dialogue.refused() && dialogue.stage() != Dialogue::Stage::opening && dialogue.code() != 530 &&
      !dialogue.closing())
    return refusal(dialogue, options, std::move(detail));
  if (dialogue.refused()) {
    const auto opening = dialogue.code() < 500 ? core::kMailDeferred : "the SMTP server refused the session: ";
    auto error = core::unavailable(std::string(opening) + dialogue.words() + advice, std::move(detail));
    error.retry_after = options.deferred_retry;
    return error;
  }
  if (code == CURLE_OPERATION_TIMEDOUT || code == CURLE_ABORTED_BY_CALLBACK) {
    auto error = silence(dialogue, std::move(detail));
    error.message += advice;
    return error;
  }
  const bool never_there = code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_HOST;
  auto error = core::unavailable((never_there ? "the SMTP server can't be reached"
                                              : "the connection to the SMTP server failed") +
                                     advice,
                                 std::move(detail));
  error.sent = dialogue.undecided() ? core::Sent::maybe : core::Sent::no;
  return error;
}

}  // namespace flexi::mailers::smtp
