// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace flexi::runtime {

/// How "user:password@" of a URL is read, by this program and by the drivers that it is handed to. A password with an
/// unescaped '@' or '/' ends too soon, and its rest is taken for a host, a port or a name, which are shown and looked
/// up.
struct UrlLogin {
  enum class Reading {
    certain,
    doubtful,  ///< an '@' stands in the path, where it may belong
    wrong,
  };
  Reading reading = Reading::certain;
  /// What user and password lack: "%40 for @, %2F for /"; empty: nothing.
  std::string escapes{};
};
UrlLogin read_login(std::string_view url);

/// "in user and password write %40 for @", where `login` lacks escapes; else empty.
std::string advice(const UrlLogin& login);

/// Views into a URL whose password may have unescaped delimiters, so that its login ends at the last '@'.
struct LoginSplit {
  std::string_view prefix{};  ///< "amqp://"; empty: it is no URL
  bool has_login = false;
  std::string_view user{}, password{};
  std::string_view rest{};  ///< from the host on
};
LoginSplit split_at_login(std::string_view url);

/// The URL as messages may show it: *** stands for all that may be user and password.
std::string without_login(std::string_view url);

}  // namespace flexi::runtime
