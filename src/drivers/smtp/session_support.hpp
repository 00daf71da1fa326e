// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/smtp/session.hpp"

namespace flexi::drivers::smtp {

/// A session whose needs are met at once. The only valid password is "key".
class ScriptedSession {
 public:
  static constexpr std::size_t kMaxMessageBytes = 2000;

  explicit ScriptedSession(const char* client = "127.0.0.1") : session_(rules_, boost::asio::ip::make_address(client)) {
    session_.take_replies();
  }

  /// @return the replies
  std::string send(std::string_view input, std::size_t piece_bytes = std::string_view::npos) {
    while (!input.empty() && !is_closed) {
      auto piece = input.substr(0, piece_bytes);
      input.remove_prefix(piece.size());
      while (serve(session_.read(piece))) {
      }
    }
    return session_.take_replies();
  }

  std::vector<Submission> mails;
  core::Result<void> anonymous = core::ok(), storage = core::ok();
  bool is_closed = false, used_tls = false;

 private:
  static core::Result<std::string> read_address(std::string_view text) {
    if (!text.contains('@')) return core::invalid_argument("no address");
    return std::string(text);
  }

  core::Result<void> authorize(const std::optional<std::string>& password) const {
    if (!password) return anonymous;
    if (password == "key") return core::ok();
    return core::unauthenticated("wrong key");
  }

  /// @return whether the session reads on
  bool serve(Session::Need need) {
    switch (need) {
      case Session::Need::input: return false;
      case Session::Need::authorization: session_.authorized(authorize(session_.client().password)); break;
      case Session::Need::submission:
        mails.push_back(session_.take_submission());
        session_.submitted(storage);
        break;
      case Session::Need::tls:
        used_tls = true;
        session_.secured();
        break;
      case Session::Need::close: is_closed = true; break;
    }
    return !is_closed;
  }

  const SessionRules rules_{"mail.test", kMaxMessageBytes, true, read_address};
  Session session_;
};

/// The message without its first header field, which is our `Received`.
inline std::string content_of(const Submission& mail) {
  constexpr std::string_view kFieldEnd = "+0000\r\n";
  return mail.message.substr(mail.message.find(kFieldEnd) + kFieldEnd.size());
}

/// The code of each reply, with spaces between.
inline std::string codes_of(std::string_view replies) {
  std::string codes;
  for (; !replies.empty(); replies.remove_prefix(replies.find('\n') + 1))
    if (replies[3] == ' ') codes.append(codes.empty() ? "" : " ").append(replies.substr(0, 3));
  return codes;
}

}  // namespace flexi::drivers::smtp
