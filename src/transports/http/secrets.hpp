// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/result.hpp"

namespace flexi::transports::http {

/// The secrets of webhooks, one a line of a file: two while one is changed for another. The file is read again while
/// the process runs; what can't be used then leaves the old ones in place.
/// Lifetime/threads: any thread
class Secrets {
 public:
  static constexpr std::size_t kMost = 2;
  enum class Form {
    text,     ///< the line is the key
    standard  ///< "whsec_" and the key as base64. Source: Standard Webhooks, "Signature scheme"
  };
  using Keys = std::shared_ptr<const std::vector<std::string>>;

  /// @return why the file can't be used: it begins with its name, and holds nothing of what stands there
  static core::Result<std::shared_ptr<const Secrets>> open(const std::string& file, Form form);
  Keys keys() const;
  /// Reads the file now.
  core::Result<void> reload() const;

 private:
  Secrets(std::string file, Form form) : file_(std::move(file)), form_(form) {}
  core::Result<Keys> read() const;

  const std::string file_;
  const Form form_;
  mutable std::mutex mutex_;
  mutable Keys keys_;
  mutable std::chrono::steady_clock::time_point look_again_{};
};

}  // namespace flexi::transports::http
