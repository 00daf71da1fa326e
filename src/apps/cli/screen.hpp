// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>

namespace flexi::apps::cli {

/// The terminal of a command that redraws it. Keys are read without echo while this object lives.
/// Lifetime/threads: one at a time, because signal handlers restore the terminal
class Screen {
 public:
  struct Size {
    std::size_t columns = 80, rows = 24;
  };

  Screen();
  ~Screen();
  Screen(const Screen&) = delete;
  Screen& operator=(const Screen&) = delete;

  static Size size();
  /// Ends early when a key is pressed or the window is resized.
  /// @return false: the user has pressed q
  bool wait(std::chrono::milliseconds time) const;

 private:
  bool reads_keys_ = false;
};

}  // namespace flexi::apps::cli
