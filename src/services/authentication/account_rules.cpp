// SPDX-License-Identifier: Apache-2.0
#include "services/authentication/account_rules.hpp"

#include <simdjson.h>

#include <algorithm>

#include "runtime/text/unicode.hpp"
#include "services/authentication/password_hasher.hpp"

namespace flexi::services::authentication {

namespace {

constexpr std::size_t kMaxEmailBytes = 254;  // Source: RFC 5321 section 4.5.3.1.3, without the angle brackets
constexpr std::size_t kMaxNameBytes = 255;   // the contract's varchar(255)

bool is_control(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }
bool has_control(std::string_view text) { return std::any_of(text.begin(), text.end(), is_control); }
bool is_utf8(std::string_view text) { return simdjson::validate_utf8(text.data(), text.size()); }

core::Error password_too_long() { return core::invalid_argument("password must be at most 72 bytes long"); }

}  // namespace

core::Result<void> check_email(std::string_view email) {
  if (email.size() > kMaxEmailBytes) return core::invalid_argument("email must be at most 254 bytes long");
  const auto at = email.find('@');
  if (at == email.npos || at == 0 || at + 1 == email.size() || email.find('@', at + 1) != email.npos)
    return core::invalid_argument("email must look like name@example.com");
  if (!is_utf8(email) || runtime::has_invisible(email))
    return core::invalid_argument("email must not contain spaces, invisible characters (such as no-break spaces) or invalid UTF-8");
  return core::ok();
}

// Source: RFC 5322 section 3.2.3
core::Result<void> check_plain_email(std::string_view email) {
  FLEXI_TRY(check_email(email));
  if (email.find_first_of(R"(()<>[]:;\,")") != email.npos)
    return core::invalid_argument("email must be one plain address, such as name@example.com");
  const auto at = email.find('@');
  for (const auto part : {email.substr(0, at), email.substr(at + 1)})
    if (part.starts_with('.') || part.ends_with('.') || part.find("..") != part.npos)
      return core::invalid_argument("email has a misplaced dot");
  return core::ok();
}

core::Result<void> check_single_recipient(std::string_view email) {
  constexpr std::size_t kMaxLocalBytes = 64;  // Source: RFC 5321 section 4.5.3.1.1
  FLEXI_TRY(check_plain_email(email));
  if (email.find('@') > kMaxLocalBytes) return core::invalid_argument("email must have at most 64 bytes before the @");
  return core::ok();
}

core::Result<void> check_chosen_email(std::string_view email) {
  constexpr std::size_t kMaxLabelBytes = 63;  // Source: RFC 1123 section 2.1
  constexpr std::string_view kHostCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-";
  FLEXI_TRY(check_single_recipient(email));
  // Some relays route name%other@example.com and other!name@example.com to another host.
  if (email.find_first_of("%!") != email.npos) return core::invalid_argument("email must not contain % or !");
  for (auto domain = email.substr(email.find('@') + 1); !domain.empty();) {
    const auto label = domain.substr(0, domain.find('.'));
    if (label.size() > kMaxLabelBytes || label.starts_with('-') || label.ends_with('-') || label.find_first_not_of(kHostCharacters) != label.npos)
      return core::invalid_argument("email must end in a domain such as example.com; write an international one as xn--…");
    domain.remove_prefix(std::min(label.size() + 1, domain.size()));
  }
  return core::ok();
}

core::Result<void> check_password(std::string_view password) {
  if (password.empty()) return core::invalid_argument("password must not be empty");
  if (password.size() > PasswordHasher::kMaxPasswordBytes) return password_too_long();
  if (password.find('\0') != password.npos || !is_utf8(password)) return core::invalid_argument("password must be UTF-8 without NUL");
  return core::ok();
}

core::Result<void> check_person_name(std::string_view field, std::string_view name) {
  if (name.size() > kMaxNameBytes) return core::invalid_argument(std::string(field) + " must be at most 255 bytes long");
  if (has_control(name) || !is_utf8(name)) return core::invalid_argument(std::string(field) + " must not contain control characters or invalid UTF-8");
  return core::ok();
}

core::Result<void> check_login(std::string_view email, std::string_view password) {
  if (email.find('\0') != email.npos) return core::invalid_argument("email must not contain NUL");
  // Composed it may be one that was set: how many bytes a letter has is up to the system that it is typed on.
  if (password.size() > PasswordHasher::kMaxPasswordBytes && runtime::composed(password).size() > PasswordHasher::kMaxPasswordBytes) return password_too_long();
  // crypt(3) would read it up to there and take it for another password.
  if (password.find('\0') != password.npos) return core::invalid_argument("password must not contain NUL");
  return core::ok();
}

}  // namespace flexi::services::authentication
