// SPDX-License-Identifier: Apache-2.0
#include "mailers/smtp/smtp_dialogue.hpp"

#include <algorithm>
#include <cstring>

namespace flexi::mailers::smtp {

namespace {

constexpr std::size_t kMaxWords = 1024;
// A relay may look for viruses before it says what it thinks of a mail.
constexpr std::chrono::minutes kAnswerTime(5), kVerdictTime(10);
constexpr std::chrono::seconds kPartingTime(1);  // nobody needs the answer to a QUIT

bool is_ascii(std::string_view text) {
  return std::none_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) >= 0x80; });
}

bool same_word(std::string_view text, std::string_view upper) {
  const auto same = [](char a, char b) { return (a >= 'a' && a <= 'z' ? a - 32 : a) == b; };
  return text.size() == upper.size() && std::equal(text.begin(), text.end(), upper.begin(), same);
}

/// Source: RFC 5321 section 4.2.
/// @return 0 where the line begins with no code
int code_of(std::string_view line) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (line.size() < 3 || !std::all_of(line.begin(), line.begin() + 3, is_digit)) return 0;
  return (line[0] - '0') * 100 + (line[1] - '0') * 10 + (line[2] - '0');
}

}  // namespace

Dialogue::Dialogue(const core::RenderedMail* mail, int welcomes) : mail_(mail), welcomes_before_(welcomes) {
  if (!mail) return;
  unsent_ = mail->mime;
  needs_utf8_ = !is_ascii(mail->from) || !std::all_of(mail->to.begin(), mail->to.end(), is_ascii);
}

void Dialogue::said(std::string_view command) {
  last_ = Clock::now();
  if (command.starts_with("QUIT")) parting_ = true;
  if (parting_) return;  // the goodbye is not the answer that counts
  if (command.starts_with("MAIL FROM:")) stage_ = Stage::sender;
  if (command.starts_with("RCPT TO:")) {
    stage_ = Stage::recipient;
    ++recipients_;
  }
  if (command.starts_with("DATA\r")) stage_ = Stage::text;
  code_ = 0;
  words_.clear();
}

bool Dialogue::heard(std::string_view line) {
  last_ = Clock::now();
  while (!line.empty() && (line.back() == '\r' || line.back() == '\n')) line.remove_suffix(1);
  const int code = code_of(line);
  if (code == 0 || parting_) return true;
  if (!hear_greeting(code, line)) return false;
  if (code != code_) words_.clear();  // the verdict on a mail follows the 354 without a command between
  code_ = code;
  closing_ |= code == 421;
  const bool last = line.size() < 4 || line[3] == ' ';
  const auto text = line.substr(std::min<std::size_t>(4, line.size()));
  if (words_.empty()) words_ = std::to_string(code);
  if (words_.size() < kMaxWords) words_.append(" ").append(text.substr(0, kMaxWords - words_.size()));
  if (last && stage_ == Stage::recipient) judge_recipient();
  return true;
}

/// Notes what a server's greeting says of SMTPUTF8. Source: RFC 5321 section 4.1.1.1, RFC 6531 section 3.1
bool Dialogue::hear_greeting(int code, std::string_view line) {
  if (stage_ != Stage::opening) return true;
  const bool last = line.size() < 4 || line[3] == ' ';
  if (code == 220 && last) {
    ++welcomes_;
    takes_utf8_.reset();
  }
  if (code != 250 || welcomes_ < welcomes_before_ || takes_utf8_.value_or(false)) return true;
  if (line.size() > 4 && same_word(line.substr(4), "SMTPUTF8")) takes_utf8_ = true;
  else if (last && !takes_utf8_) takes_utf8_ = false;
  return !(last && needs_utf8_ && !*takes_utf8_);
}

/// libcurl names the recipients in their order, and goes on to the next whatever the answer is.
void Dialogue::judge_recipient() {
  if (code_ / 100 == 2 || recipients_ == 0 || recipients_ > mail_->to.size()) return;
  refusals_.push_back({mail_->to[recipients_ - 1], words(), code_ < 500});
}

std::size_t Dialogue::read(char* buffer, std::size_t size) {
  last_ = Clock::now();
  const auto n = std::min(size, unsent_.size());
  std::memcpy(buffer, unsent_.data(), n);
  unsent_.remove_prefix(n);
  return n;
}

/// A server may say anything; strangers get printable text.
std::string Dialogue::words() const {
  std::string text = words_;
  for (char& c : text)
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = '?';
  return text;
}

bool Dialogue::overdue() const {
  if (parting_) return silence() > kPartingTime;
  return silence() > (undecided() ? kVerdictTime : kAnswerTime);
}

}  // namespace flexi::mailers::smtp
