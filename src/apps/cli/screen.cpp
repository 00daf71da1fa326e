// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/screen.hpp"

#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <csignal>
#include <initializer_list>

namespace flexi::apps::cli {

namespace {

termios& original_terminal_mode() {
  static termios mode{};
  return mode;
}

void read_single_keys(int /*signal*/ = 0) {
  auto mode = original_terminal_mode();
  mode.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  mode.c_cc[VMIN] = 1;
  ::tcsetattr(STDIN_FILENO, TCSANOW, &mode);
}

void restore_terminal_and_end(int signal) {
  ::tcsetattr(STDIN_FILENO, TCSANOW, &original_terminal_mode());
  (void)std::signal(signal, SIG_DFL);
  (void)std::raise(signal);
}

}  // namespace

Screen::Screen() {
  (void)std::signal(SIGWINCH, [](int) {});
  const auto foreground = ::tcgetpgrp(STDIN_FILENO);  // a background process that changed the mode would be stopped
  reads_keys_ =
      (foreground <= 0 || foreground == ::getpgrp()) && ::tcgetattr(STDIN_FILENO, &original_terminal_mode()) == 0;
  if (!reads_keys_) return;
  for (const int signal : {SIGINT, SIGTERM, SIGQUIT}) (void)std::signal(signal, restore_terminal_and_end);
  (void)std::signal(SIGCONT, read_single_keys);
  read_single_keys();
}

Screen::~Screen() {
  (void)std::signal(SIGCONT, SIG_DFL);
  if (reads_keys_) ::tcsetattr(STDIN_FILENO, TCSANOW, &original_terminal_mode());
}

Screen::Size Screen::size() {
  winsize window{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) != 0 || window.ws_col == 0 || window.ws_row == 0) return {};
  return {.columns = window.ws_col, .rows = window.ws_row};
}

bool Screen::wait(std::chrono::milliseconds time) const {
  pollfd input{.fd = reads_keys_ ? STDIN_FILENO : -1, .events = POLLIN, .revents = 0};
  if (::poll(&input, 1, static_cast<int>(time.count())) <= 0) return true;
  char key = 0;
  return ::read(STDIN_FILENO, &key, 1) == 1 && key != 'q' && key != 'Q';
}

}  // namespace flexi::apps::cli
