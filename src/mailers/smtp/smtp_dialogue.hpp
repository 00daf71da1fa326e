// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/mailer.hpp"

namespace flexi::mailers::smtp {

/// What is said on a connection for one mail, as libcurl tells it: how far it got, and what became of each recipient.
/// Lifetime/threads: one thread at a time; `mail` outlives it
class Dialogue {
 public:
  using Clock = std::chrono::steady_clock;
  /// By the last command: greeting, EHLO, STARTTLS and login; MAIL; RCPT; DATA and the mail itself.
  enum class Stage { opening, sender, recipient, text };

  /// @param mail     null: the server is only asked how it is
  /// @param welcomes answers 220 before the EHLO that counts: STARTTLS has one of its own
  Dialogue(const core::RenderedMail* mail, int welcomes);

  void said(std::string_view command);
  /// @param line of an answer, as it came
  /// @return false: the server can't take this mail
  bool heard(std::string_view line);
  /// Bytes of the mail for libcurl.
  /// @return how many
  std::size_t read(char* buffer, std::size_t size);

  Stage stage() const { return stage_; }
  int code() const { return code_; }  ///< of the last command's answer; 0: there is none yet
  std::string words() const;          ///< of that answer, printable, at most 1 KiB
  bool refused() const { return code_ >= 400; }
  bool welcomed() const { return welcomes_ > 0; }  ///< by a 220: the connection is new
  bool closing() const { return closing_; }        ///< the server said 421
  /// The whole mail has gone out, and no answer says what became of it.
  bool undecided() const { return stage_ == Stage::text && code_ == 354 && unsent_.empty(); }
  bool needs_utf8() const { return needs_utf8_; }
  std::optional<bool> takes_utf8() const {
    return takes_utf8_;
  }  ///< what the server's EHLO said; none: it was not asked
  const std::vector<core::RefusedRecipient>& refusals() const { return refusals_; }

  /// Whether the server owes something for longer than a server may. Source: RFC 5321 section 4.5.3.2
  bool overdue() const;
  /// How long nothing has happened.
  std::chrono::milliseconds silence() const {
    return std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - last_);
  }

 private:
  bool hear_greeting(int code, std::string_view line);
  void judge_recipient();

  const core::RenderedMail* mail_;
  std::string_view unsent_;
  const int welcomes_before_;
  Stage stage_ = Stage::opening;
  int code_ = 0;
  std::string words_;
  std::size_t recipients_ = 0;  ///< named to the server so far
  std::vector<core::RefusedRecipient> refusals_;
  int welcomes_ = 0;
  bool needs_utf8_ = false, closing_ = false, parting_ = false;
  std::optional<bool> takes_utf8_;
  Clock::time_point last_ = Clock::now();
};

}  // namespace flexi::mailers::smtp
