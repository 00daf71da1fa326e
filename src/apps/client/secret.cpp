// SPDX-License-Identifier: Apache-2.0
#include "apps/client/secret.hpp"

#include <termios.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <iostream>

#include "core/key_store.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::apps::cli {

namespace {

/// Echo off while it lives. What was typed before is dropped: nobody knew what for.
class Quiet {
 public:
  Quiet() {
    ::tcgetattr(STDIN_FILENO, &before_);
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
      struct sigaction action {};
      action.sa_handler = on_signal;
      action.sa_flags = SA_RESTART;
      ::sigaction(kSignals[i], nullptr, &earlier_[i]);
      if (earlier_[i].sa_handler == SIG_DFL) ::sigaction(kSignals[i], &action, nullptr);
    }
    turn_echo_off();
  }
  ~Quiet() {
    for (std::size_t i = 0; i < kSignals.size(); ++i) ::sigaction(kSignals[i], &earlier_[i], nullptr);
    ::tcsetattr(STDIN_FILENO, TCSADRAIN, &before_);
  }
  Quiet(const Quiet&) = delete;
  Quiet& operator=(const Quiet&) = delete;

 private:
  static constexpr std::array kSignals{SIGINT, SIGQUIT, SIGTERM, SIGCONT};

  static void turn_echo_off() {
    termios quiet = before_;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet);
  }

  /// A shell turns echo on while the program is stopped, but not every shell does after it was killed.
  static void on_signal(int number) {
    if (number == SIGCONT) return turn_echo_off();
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
    (void)::signal(number, SIG_DFL);
    (void)::raise(number);
  }

  static inline termios before_{};
  std::array<struct sigaction, kSignals.size()> earlier_{};
};

core::Result<std::string> read_line() {
  std::string line;
  if (!std::getline(std::cin, line)) return core::invalid_argument("no password was given: type it, or pipe it in");
  if (!line.empty() && line.back() == '\r') line.pop_back();
  // From a file that an editor saved: else nobody could type this password.
  if (runtime::start_of_text(line).mark_bytes > 0)
    if (auto text = runtime::decode_text(line)) line = std::move(text.value());
  if (!line.empty() && line.back() == '\r') line.pop_back();
  return line;
}

}  // namespace

core::Result<std::string> read_password(const std::string& prompt) {
  if (!::isatty(STDIN_FILENO)) return read_line();
  Quiet quiet;  // before the question: an answer that comes at once is neither shown nor lost
  std::cerr << prompt << std::flush;
  auto line = read_line();
  std::cerr << "\n";
  return line;
}

core::Result<std::string> read_new_password() {
  FLEXI_TRY(auto password, read_password("New password: "));
  if (!::isatty(STDIN_FILENO)) return password;
  FLEXI_TRY(auto again, read_password("Enter it again: "));
  if (again != password) return core::invalid_argument("the two passwords differ: nothing was changed");
  return password;
}

core::Result<std::string> read_token_file(const std::string& file) {
  if (file.starts_with(core::kKeyPrefix) && ::access(file.c_str(), F_OK) != 0) return core::invalid_argument("--token-file takes the name of a file that contains the key, not the key");
  FLEXI_TRY(const auto text, runtime::read_secret_file(file));
  return std::string(runtime::trimmed(std::string_view(text).substr(0, text.find_first_of("\r\n"))));
}

}  // namespace flexi::apps::cli
